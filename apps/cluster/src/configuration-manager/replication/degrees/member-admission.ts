/**
 * Group membership of stateful servers. A new replica becomes a member, and a new master a voter, once it has caught
 * up. A server being removed leaves its group before its process stops. The state masters decide this (ADR 0010, ADR
 * 0011); this file requests the change and polls for the result.
 */
import { keepsState, type ServerComponent } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { ServerProcess } from "../../../runtime/server-process.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { StateLink } from "../../links/state-link.ts";
import type { Membership } from "../../membership/membership.ts";
import type { Registry } from "../../membership/registry.ts";
import type { ServerView } from "../../membership/views.ts";

const are = (servers: readonly ServerName[]): string => `${servers.join(", ")} ${servers.length === 1 ? "is" : "are"}`;

export interface MemberAdmissionParts {
  readonly server: Pick<ServerProcess, "send">;
  readonly membership: Pick<Membership, "of" | "end">;
  readonly registry: Pick<Registry, "of">;
  readonly regulator: Pick<RegulatorLink, "drain" | "endDrain" | "name" | "lagOf">;
  readonly state: Pick<StateLink, "placement">;
}

export class MemberAdmission {
  readonly #parts: MemberAdmissionParts;
  readonly #leaving = new Set<ServerName>();
  /** Regulators that were stopped ahead of their removal. */
  readonly #stopped = new Set<ServerName>();

  constructor(parts: MemberAdmissionParts) {
    this.#parts = parts;
  }

  /** Prepares these servers for stopping: they get no more work and leave their group, if they have one. */
  release(servers: readonly ServerName[]): void {
    for (const server of servers) this.#leaving.add(server);
    this.#parts.regulator.drain(servers);
    this.keepMasters();
  }

  /** To be called when the servers are removed or their removal is cancelled. */
  endRelease(servers: readonly ServerName[]): void {
    for (const server of servers) {
      this.#leaving.delete(server);
      if (this.#stopped.delete(server)) this.#parts.membership.end(server, undefined);
    }
    this.#parts.regulator.endDrain(servers);
  }

  /** Describes what a change of this component is waiting for; undefined once the membership matches the target. */
  async waitsFor(component: ServerComponent): Promise<string | undefined> {
    if (component === "traffic-regulator") return this.#handOverRegulator() ?? this.#regulatorsWaitFor();
    if (!keepsState(component)) return undefined;
    const ofGroup = component === "state-master" ? this.#mastersWaitFor() : await this.#replicasWaitFor();
    return ofGroup ?? this.#readinessWaitsFor(component);
  }

  /** A group has not grown until its servers are ready. Nothing keeps it from shrinking. */
  #readinessWaitsFor(component: ServerComponent): string | undefined {
    const servers = this.#parts.registry.of(component);
    if (servers.some(({ server }) => this.#leaving.has(server))) return undefined;
    const late = servers.find(({ state, unready }) => state === "up" && unready !== undefined);
    return late && `${late.server} is not ready: ${late.unready}`;
  }

  /**
   * Called periodically. Each message moves the masters' leader one step towards the desired set of voters, and lets it
   * settle an epoch without the leaving replicas that are down.
   */
  keepMasters(): void {
    const failedReplicas = this.#parts.registry
      .of("state-replica")
      .flatMap(({ server, state }) => (state === "down" && this.#leaving.has(server) ? server : []));
    if (this.#mastersWaitFor() === undefined && failedReplicas.length === 0) return;
    const message = {
      kind: "changeMasters",
      masters: this.#staying("state-master"),
      ...(failedReplicas.length > 0 && { failedReplicas }),
    } as const;
    for (const { server } of this.#parts.membership.of("state-master")) this.#parts.server.send(server, message);
  }

  /**
   * A primary that is to be removed is stopped while it is still in the directory, so that it can finish its requests and hand
   * over. Standbys that are removed too stop before it, or one of them might take over.
   */
  #handOverRegulator(): string | undefined {
    const { regulator, registry, membership } = this.#parts;
    const primary = regulator.name;
    const leaving = registry.of("traffic-regulator").filter(({ server }) => this.#leaving.has(server));
    if (!leaving.some(({ server }) => server === primary)) return undefined;
    const hasSuccessor = this.#staying("traffic-regulator").some((server) => regulator.lagOf(server) !== undefined);
    const running = leaving.filter(({ report }) => report?.state === "running").map(({ server }) => server);
    const next = running.find((server) => server !== primary) ?? (hasSuccessor ? running[0] : undefined);
    if (next !== undefined && !this.#stopped.has(next)) {
      this.#stopped.add(next);
      membership.end(next, "stopped", "a degree change");
    }
    return `${primary} hands over to a standby`;
  }

  /** A standby without the logs would be slow to take over. */
  #regulatorsWaitFor(): string | undefined {
    const { regulator } = this.#parts;
    const copying = this.#staying("traffic-regulator").filter(
      (server) => server !== regulator.name && regulator.lagOf(server) === undefined,
    );
    return copying.length === 0 ? undefined : `${are(copying)} copying the logs of ${regulator.name}`;
  }

  #staying(component: ServerComponent): ServerName[] {
    const names = this.#parts.membership.of(component).map(({ server }) => server);
    return names.filter((server) => !this.#leaving.has(server));
  }

  #mastersWaitFor(): string | undefined {
    const masters = this.#parts.registry.of("state-master");
    const staying = new Set(this.#staying("state-master"));
    const votes = ({ state, health }: ServerView): boolean => state === "up" && health?.counters.votes === 1;
    const joining = masters.filter((view) => staying.has(view.server) && !votes(view)).map(({ server }) => server);
    if (joining.length > 0) return `${are(joining)} copying the masters' state`;
    const leaving = masters.filter((view) => !staying.has(view.server) && votes(view)).map(({ server }) => server);
    if (leaving.length > 0) return `${are(leaving)} still voting`;
    // A dead master's last report may still call it the primary.
    const primary = masters.find(({ state, health }) => state === "up" && health?.role === "primary");
    if (!primary) return "the masters are electing a primary";
    return primary.health?.counters.seats === staying.size ? undefined : "the masters are changing their membership";
  }

  async #replicasWaitFor(): Promise<string | undefined> {
    const groups = await this.#parts.state.placement();
    if (!groups) return "the masters do not answer";
    const staying = this.#staying("state-replica");
    const opened = groups.filter(({ epoch }) => epoch > 0);
    const joining = staying.filter((server) => opened.some(({ members }) => !members.includes(server)));
    if (joining.length > 0) return `${are(joining)} copying data from the other replicas`;
    const leaving = new Set(opened.flatMap(({ members }) => members.filter((server) => !staying.includes(server))));
    if (leaving.size > 0) return `${are([...leaving])} still in the group`;
    return opened.every(({ epoch, settledEpoch }) => settledEpoch >= epoch)
      ? undefined
      : "the group is settling changes in flight";
  }
}
