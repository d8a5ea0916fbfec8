/** The parameters of a world that are fixed before it runs. */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { AcceptanceTestEffect, Hasher } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { ClientPlan } from "./cluster/clients.ts";
import type { ClusterShape, WrapCore } from "./cluster/cluster.ts";
import type { FaultPlan } from "./faults/faults.ts";

export interface WorldPlan {
  readonly seed: number;
  readonly shape: ClusterShape;
  readonly clients: readonly ClientPlan[];
  readonly faults: FaultPlan | undefined;
  readonly safetyPhaseMs: number;
  /** Virtual time within which everything must be answered after healing. */
  readonly livenessPhaseMs: number;
  /** Whether the faults leave a majority, so that everything must be answered before they heal. */
  readonly isServedBeforeHealing?: boolean;
  /** The behaviours, if any, that compromise this incarnation of this server. */
  readonly behavioursOf: (server: ServerName, life: number) => readonly SeededAdversaryFactory[];
  /** Whether a process's behaviours are intermittent rather than always active. */
  readonly changing?: boolean;
  /** The minimum and maximum duration of an execution. */
  readonly executionMs?: readonly [number, number];
  /** Whether this replica's leak check finds a secret in the change, at this moment. */
  readonly findsSecret?: (replica: ServerName, change: AcceptanceTestEffect) => boolean;
  /** Whether this tester needs slightly more than the time limit for the change. */
  readonly isSlow?: (tester: ServerName, test: AcceptanceTestEffect) => boolean;
  /** Whether this correct tester fails an entry that the others pass or have cleared, as one that has just become a member may. */
  readonly objects?: (tester: ServerName, test: AcceptanceTestEffect) => boolean;
  /** How much longer a test takes if it fails. */
  readonly failingTestMs?: number;
  /** The startup time of a disposable worker. */
  readonly disposableStartMs?: number;
  /** The minimum and maximum duration of an execution under CPU starvation, during the faults. */
  readonly starvedMs?: readonly [number, number];
  /** Whether so many processes lie in shadow runs that an innocent client may be blocked (ADR 0004). */
  readonly mayFrame?: boolean;
  /** A script makes pages of local indexes wrong. */
  readonly damagesIndexes?: boolean;
  /** Misbehaviours that the health monitor notices: their processes are started again when everything is healed. */
  readonly noticed: ReadonlySet<string>;
  readonly faultyReplicas: ReadonlySet<ServerName>;
  /** The Byzantine replicas that collude with the compromised execution servers. */
  readonly accomplices?: ReadonlySet<ServerName>;
  /** How many replies another caller may get while one waits for its next. Not checked if absent. */
  readonly overtakenMax?: number;
  /** Messages for a replica that is down arrive after its restart, as on real links. By default they are lost. */
  readonly queuesForReplicas?: boolean;
  readonly hasher: Hasher;
  readonly wrapCore?: WrapCore;
}

/** Clients `name-1`, `name-2` and so on, with the same plan. */
export const namedClients = (name: string, length: number, operations: number, attacks: ClientPlan["attacks"] = []) =>
  Array.from(
    { length },
    (_, index): ClientPlan => ({ name: `${name}-${index + 1}`, operations, attacks: [...attacks] }),
  );
