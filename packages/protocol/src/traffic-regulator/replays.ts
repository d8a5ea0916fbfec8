/** Replays a quarantined request for a reviewer, as a dry run. The manager waits for the answer, and retries. */
import type { ReplayRequestMessage, ServerName } from "@redoubt/shared";
import { startDryRun } from "./attribution/index.ts";
import { sendTo } from "./context.ts";
import type { RegulatorState } from "./state.ts";

export function onReplayRequest(regulator: RegulatorState, manager: ServerName, message: ReplayRequestMessage): void {
  const { query, requestId, operation, inputText, principal, applicationVersion } = message;
  // A release runs a held request with its original time and seed, and any other with new ones.
  const hold = regulator.logs.held.get(requestId)?.hold;
  const original = hold && { now: hold.admittedAt, seed: hold.seed };
  const order = { operation, inputText, principal, applicationVersion, ...original, withResult: true, isUrgent: true };
  startDryRun(regulator, order, (outcome) =>
    sendTo(regulator, "configuration-manager", manager, { kind: "replayResult", query, outcome }),
  );
}
