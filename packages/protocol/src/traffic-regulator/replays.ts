/**
 * Replays a quarantined or withheld request for a reviewer, or a past request for a repair, as a dry run. The manager repeats its request
 * until it has an answer.
 */
import type { ReplayRequestMessage, ServerName } from "@redoubt/shared";
import { startDryRun } from "./attribution/index.ts";
import { isPrimary, sendTo } from "./context.ts";
import type { RegulatorState } from "./state.ts";

/** Timeout of a replay, including its wait for an execution server. @limit Quarantine */
const REPLAY_TIMEOUT_MS = 30_000;

export function onReplayRequest(regulator: RegulatorState, manager: ServerName, message: ReplayRequestMessage): void {
  const { query, requestId, operation, principal, applicationVersion } = message;
  const { inputText } = (message.isWithheld && regulator.logs.pending(requestId)?.record) || message;
  const { queue, active } = regulator.attribution.dryRuns;
  if (!isPrimary(regulator) || [...queue, ...active.values()].some(({ order }) => order.group === query)) return;
  // A release runs a held request with its original time and seed, and any other with new ones.
  const hold = regulator.logs.held.get(requestId)?.hold;
  const original = pastOrder(regulator, message) ?? (hold && { now: hold.admittedAt, seed: hold.seed });
  const how = { withResult: true, isUrgent: true, timeoutMs: REPLAY_TIMEOUT_MS, group: query };
  startDryRun(regulator, { operation, inputText, principal, applicationVersion, ...original, ...how }, (outcome) => {
    // After a failover, the new primary answers.
    if (isPrimary(regulator))
      sendTo(regulator, "configuration-manager", manager, { kind: "replayResult", query, outcome });
  });
}

function pastOrder({ leases }: RegulatorState, { requestId, past }: ReplayRequestMessage) {
  if (!past) return undefined;
  const { now, seed, state, isRetry } = past;
  const avoid = leases.servers.live.every(({ server }) => past.avoid.includes(server)) ? [] : past.avoid;
  return { now, seed, avoid, given: { state, requestId }, mayShareWorker: !isRetry };
}
