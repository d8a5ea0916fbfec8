/** The state that lease tracking owns, and the parts of the regulator that it needs. */

import type { AnswerAgainMessage, RequestId, ServerName } from "@redoubt/shared";
import type { BaseContext } from "../context.ts";
import type { RequestLogs } from "../logs/index.ts";
import type { OverloadRules, RegulatorRecord, TrafficRegulatorDependencies } from "../types.ts";
import { EpochChanges } from "./epoch-changes.ts";
import { LeaseMoves } from "./lease-moves.ts";
import { MastersLink } from "./masters-link.ts";
import { PlacementTable } from "./placement.ts";
import { ExecutionServers } from "./servers.ts";
import { TicketKeys } from "./tickets.ts";

export type Ask = AnswerAgainMessage["requests"][number];

export interface LeasesState {
  readonly keys: TicketKeys;
  readonly link: MastersLink;
  readonly servers: ExecutionServers;
  readonly placement: PlacementTable;
  readonly epochChanges: EpochChanges;
  readonly moves: LeaseMoves;
  /** When each member was heard from last. */
  readonly heard: Map<ServerName, number>;
  /** Members that kept a reply waiting and have not been heard from since. */
  readonly silent: Set<ServerName>;
  /** Since when each member has answered without a gap. */
  readonly steadySince: Map<ServerName, number>;
  /** When each member last ended a silence or lacked its ticket key, as one does that has restarted. */
  readonly returnedAt: Map<ServerName, number>;
  readonly probedAt: Map<ServerName, number>;
  readonly keySentAt: Map<ServerName, number>;
  /** A request that every member holds, used for liveness probes. */
  lastReleased: { readonly requestId: RequestId; readonly attempt: number } | undefined;
  lastReleasedAt: number;
  /** Questions of this step, sent together at its end. */
  readonly asks: Map<ServerName, Map<RequestId, Ask>>;
  placementSavedThrough: number;
  /** The size of the summaries in the stream since then. */
  unsavedStreamBytes: number;
  /** The newest `placement` record. */
  savedPlacement: Extract<RegulatorRecord, { kind: "placement" }> | undefined;
}

/** What this folder needs besides its own state. It can look up a pending request, but cannot change the logs. */
export interface LeasesContext
  extends Pick<BaseContext, "step" | "records" | "traffic" | "dependencies" | "wanted" | "epoch" | "demoted"> {
  readonly leases: LeasesState;
  readonly logs: Pick<RequestLogs, "pending" | "allPending">;
}

export const createLeasesState = (
  { makeKey }: TrafficRegulatorDependencies,
  masters: readonly ServerName[],
  overload: OverloadRules | undefined,
): LeasesState => ({
  keys: new TicketKeys(makeKey),
  link: new MastersLink(masters, makeKey()),
  servers: new ExecutionServers(),
  placement: new PlacementTable(),
  epochChanges: new EpochChanges(),
  moves: new LeaseMoves(overload),
  heard: new Map(),
  silent: new Set(),
  steadySince: new Map(),
  returnedAt: new Map(),
  probedAt: new Map(),
  keySentAt: new Map(),
  lastReleased: undefined,
  lastReleasedAt: Number.NEGATIVE_INFINITY,
  asks: new Map(),
  placementSavedThrough: 0,
  unsavedStreamBytes: 0,
  savedPlacement: undefined,
});
