/** Stops and starts individual servers. A stopped server keeps its slot, its data and its membership. */
import { join } from "node:path";
import { startedAtOf } from "../../../runtime/incarnation.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { PlacedServer } from "../../membership/orders.ts";
import type { ServerView } from "../../membership/views.ts";
import type { Agents } from "../nodes/agents.ts";
import type { NodeRecords } from "../nodes/node-records.ts";
import type { Rejuvenation } from "../rejuvenation/rejuvenation.ts";
import type { ServerAge } from "../rejuvenation/types.ts";
import { readThrough, tailLog } from "./log-tail.ts";
import type { LogLevel, LogTail } from "./types.ts";

const startOf = ({ report }: ServerView): number | undefined =>
  report?.pid === null ? undefined : startedAtOf(report?.incarnation ?? "");

const timeText = (time: number | undefined): string | null =>
  time === undefined ? null : new Date(time).toISOString();

interface ServersParts extends BaseParts<"server" | "registry" | "membership"> {
  readonly nodes: NodeRecords;
  readonly agents: Agents;
  readonly gate: Pick<DisruptionGate, "obstacleTo" | "settled">;
  readonly rejuvenation: Pick<Rejuvenation, "outlookOf">;
}

export class Servers {
  readonly #parts: ServersParts;

  constructor(parts: ServersParts) {
    this.#parts = parts;
  }

  /** Of every server, then of the agents. */
  async ages(): Promise<ServerAge[]> {
    const { registry } = this.#parts;
    const servers = registry.servers.map((view) => {
      const { server, component, node, state } = view;
      return this.#ageOf({ name: server, component, node, state }, startOf(view));
    });
    const agents = registry.nodes.map(({ name, state, startedAt }) =>
      this.#ageOf({ name, component: "node-agent", node: name, state }, startedAt ?? undefined),
    );
    return [...servers, ...agents];
  }

  #ageOf(
    described: Pick<ServerAge, "name" | "component" | "node" | "state">,
    startedAt: number | undefined,
  ): ServerAge {
    const { dueAt, now } = this.#parts.rejuvenation.outlookOf({ server: described.name, startedAt });
    return { ...described, startedAt: timeText(startedAt), dueAt: timeText(dueAt), renewal: now ?? null };
  }

  /** Ends one server and keeps it ended. Returns once that is ordered; refuses to end more than is tolerated unless forced. */
  async end({ server, kill, force }: { server: string; kill: boolean; force: boolean }, actor: Actor): Promise<void> {
    const { membership, gate } = this.#parts;
    if (!force && this.#placed(server).ended === undefined) await gate.settled(server);
    const { component, ended } = this.#placed(server);
    const wait = ended === undefined ? gate.obstacleTo([server], "stop") : undefined;
    if (wait && component === "configuration-manager")
      throw new AdministrationError(
        "refused",
        "The last configuration manager cannot be stopped: nothing could start it again.",
        "server",
      );
    if (wait && !force) {
      const text = `The cluster cannot spare ${server}: ${wait.detail}. Force the stop to do it anyway.`;
      throw new AdministrationError("refused", text, "server");
    }
    // The data folder's token belongs to no user.
    membership.end(server, kill ? "killed" : "stopped", actor.via === "local" ? "an administrator" : actor.name);
  }

  async start(server: string): Promise<void> {
    this.#placed(server);
    this.#parts.membership.end(server, undefined);
  }

  /** Of a server or a node's agent. Only a known name becomes part of a path. */
  async log({ name, limit, level }: { name: string; limit: number; level: LogLevel }): Promise<LogTail> {
    const { registry, server, nodes, agents } = this.#parts;
    const node = registry.server(name)?.node ?? registry.node(name)?.name;
    if (node === undefined)
      throw new AdministrationError("not-found", `There is no server or node named ${name}.`, "name");
    if (!nodes.isHere(node) && registry.node(node)?.state === "down")
      throw new AdministrationError("unavailable", `The log is on ${node}, which is down.`);
    const lines = nodes.isHere(node)
      ? await tailLog(join(server.layout.logs, `${name}.log`), limit, level)
      : await tailLog(`logs/${name}.log`, limit, level, readThrough(agents, node));
    return { asOf: new Date().toISOString(), lines };
  }

  #placed(server: string): PlacedServer {
    const placed = this.#parts.membership.find(server);
    if (!placed) throw new AdministrationError("not-found", `There is no server named ${server}.`, "server");
    return placed;
  }
}
