/**
 * Restarts the servers that have outdated settings one at a time, standbys first. Each must be ready again before the next
 * is stopped, so a value with which a server cannot start costs only that one server.
 */
import type { ServerName } from "@redoubt/shared";
import { z } from "zod";
import type { PendingServer } from "../../../runtime/configuration/setting-changes.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { Membership } from "../../membership/membership.ts";
import type { PlacedServer } from "../../membership/orders.ts";
import type { Registry } from "../../membership/registry.ts";
import type { Wait } from "../../membership/waits.ts";
import type { RestartCheck } from "../rejuvenation/restart-check.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import { done, type Status } from "../jobs/job.ts";
import type { JobRunner, Jobs } from "../jobs/runner.ts";

export interface RolloutParts {
  readonly memory: MemoryPart<"settings">;
  readonly membership: Pick<Membership, "find" | "replace">;
  readonly registry: Pick<Registry, "server" | "node">;
  readonly gate: Pick<DisruptionGate, "obstacleTo" | "causeOf">;
  readonly jobs: JobRunner;
  readonly restartProblem: RestartCheck;
}

export class Rollout {
  readonly #parts: RolloutParts;
  readonly jobs: Jobs<null>;
  /** Why a server is not restarted, as the last step found. */
  #obstacles = new Map<ServerName, Wait>();

  constructor(parts: RolloutParts) {
    this.#parts = parts;
    this.jobs = parts.jobs.define("settings", {
      schema: z.null(),
      step: () => this.#step().then(() => this.#status),
      isActive: () => this.isRestarting,
      cancel: "the values are stored. Change them back with redoubt config set.",
    });
    this.begin();
  }

  /** Starts a job if servers have outdated settings. A later change joins the one that runs. */
  begin(): void {
    const { awaited = [], changes = {} } = this.#parts.memory.value.settings ?? {};
    const startedBy = Object.values(changes).sort((a, b) => b.at - a.at)[0]?.by ?? "manager";
    if (awaited.length > 0) this.jobs.start({ title: "The rollout of settings", startedBy, data: null });
  }

  get #status(): Status {
    const { pending } = this;
    if (pending.length === 0) return done("every server uses the new values");
    const blocked = pending.find(({ state }) => state === "blocked");
    const state = blocked ? "blocked" : pending.some((each) => each.state === "waiting") ? "working" : "queued";
    const serversWith = (text: string) => pending.flatMap((each) => (each.detail === text ? each.server : []));
    const details = [...new Set(pending.map((each) => each.detail))];
    const detail = details.map((text) => `${serversWith(text).join(", ")}: ${text}`).join(". ");
    const subject = blocked && (this.#obstacles.get(blocked.server)?.subject ?? blocked.server);
    return (!this.isRestarting && this.jobs.obstacle()) || { state, detail, subject };
  }

  get pending(): PendingServer[] {
    return this.#awaited.map((placed) => ({ server: placed.server, ...this.#progressOf(placed) }));
  }

  get isRestarting(): boolean {
    return this.#awaited.some((placed) => !placed.settings && !this.#isAbsent(placed));
  }

  /** A server is restarting, and has not crashed. */
  get isAdvancing(): boolean {
    return this.#hasRestarted("waiting");
  }

  #hasRestarted(state: PendingServer["state"]): boolean {
    return this.#awaited.some((placed) => !placed.settings && this.#progressOf(placed).state === state);
  }

  async #step(): Promise<void> {
    const { memory, membership, registry } = this.#parts;
    const { settings } = memory.value;
    if (!settings || settings.awaited.length === 0) return;
    const awaited = this.#awaited;
    if (awaited.length < settings.awaited.length) memory.changed();
    settings.awaited = awaited.map(({ server }) => server);
    // While a server crashes with the new values, one that fails for another reason comes back with the old ones.
    const isSafe = !this.#hasRestarted("blocked");
    // The new incarnation also keeps a returning host from getting a certificate for a process with the old values.
    for (const placed of awaited)
      if (placed.settings && (this.#isAbsent(placed) || (isSafe && registry.server(placed.server)?.state === "down")))
        membership.replace(placed.server);
    this.#obstacles = this.isRestarting || this.jobs.obstacle() ? new Map() : await this.#restartNext();
  }

  /** Resolves with the obstacles if no server can be restarted. */
  async #restartNext(): Promise<Map<ServerName, Wait>> {
    const { membership, registry, gate, restartProblem } = this.#parts;
    const isPrimary = ({ server }: PlacedServer): number => Number(registry.server(server)?.health?.role === "primary");
    const outdated = this.#awaited.filter((placed) => placed.settings).sort((a, b) => isPrimary(a) - isPrimary(b));
    const obstacles = new Map<ServerName, Wait>();
    for (const { server, component, node } of outdated) {
      const problem = await restartProblem({ name: server, component, node });
      const obstacle: Wait | undefined =
        problem === undefined
          ? gate.obstacleTo([server], "restart")
          : { state: "blocked", detail: `a new process might not start: ${problem}` };
      if (obstacle === undefined) {
        if (!this.jobs.obstacle()) membership.replace(server);
        return new Map();
      }
      obstacles.set(server, obstacle);
    }
    return obstacles;
  }

  get #awaited(): PlacedServer[] {
    const { memory, membership } = this.#parts;
    const awaited = memory.value.settings?.awaited ?? [];
    return awaited.flatMap((server) => membership.find(server) ?? []).filter((placed) => !this.#isDone(placed));
  }

  #isDone({ server, settings }: PlacedServer): boolean {
    return !settings && this.#parts.gate.causeOf(server) === undefined;
  }

  #isAbsent({ node, ended }: PlacedServer): boolean {
    return ended !== undefined || (this.#parts.registry.node(node)?.state ?? "down") === "down";
  }

  #progressOf(placed: PlacedServer): Omit<PendingServer, "server"> {
    const { registry, gate } = this.#parts;
    if (this.#isAbsent(placed)) {
      const cause = placed.ended ? "it is stopped" : `its node ${placed.node} is down`;
      return { state: "absent", detail: `${cause}; its next process gets the new values` };
    }
    if (placed.settings) {
      const { state, detail = "it is waiting for its turn to restart" } = this.#obstacles.get(placed.server) ?? {};
      return { state: state === "blocked" ? state : "waiting", detail };
    }
    const exit = registry.server(placed.server)?.report?.lastExit;
    if (exit?.incarnation.startsWith(`${placed.incarnation}.`) && !exit.isOrdered)
      return { state: "blocked", detail: `its new process has crashed (${exit.cause}); see its log` };
    return { state: "waiting", detail: `it ${gate.causeOf(placed.server)}` };
  }
}
