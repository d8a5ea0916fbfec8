/** The parameters of a world that are fixed before it runs. */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { Hasher } from "@redoubt/protocol";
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
  /** What has taken over the process that runs as this server in this life of it, if anything: one behaviour, or several at once. */
  readonly behavioursOf: (server: ServerName, life: number) => readonly SeededAdversaryFactory[];
  /** Whether those of one process come and go instead of being at work all the time. */
  readonly changing?: boolean;
  /** What starting a worker for one execution takes. */
  readonly disposableStartMs?: number;
  /** While there are faults execution servers wait for processors: what one execution takes, at least and at most. */
  readonly starvedMs?: readonly [number, number];
  /** Whether so many processes lie in shadow runs that an innocent client may be blocked (ADR 0004). */
  readonly mayFrame?: boolean;
  /** Misbehaviours that the health monitor notices: their processes are started again when everything is healed. */
  readonly noticed: ReadonlySet<string>;
  readonly faultyReplicas: ReadonlySet<ServerName>;
  /** Those of them that are in league with the captured execution servers. */
  readonly accomplices?: ReadonlySet<ServerName>;
  readonly hasher: Hasher;
  readonly wrapCore?: WrapCore;
}
