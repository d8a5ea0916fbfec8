/** Logs when a replica that started without a journal has caught up and become a member. */
import type { StateReplica } from "@redoubt/protocol";
import type { Logger } from "pino";
import { inStep } from "../runtime/in-step.ts";

const POLL_MS = 2_000;
const STABLE_POLLS = 2;

/** Runs until the returned function is called. */
export function watchTransfer(core: Pick<StateReplica, "transfer">, log: Pick<Logger, "info">): () => void {
  let logged: number | undefined;
  let previous = core.transfer;
  let stablePolls = 0;
  return inStep(() => {
    const { transfer } = core;
    const { state, changes, bytes, queuedSlots, gatheredInMs } = transfer;
    // While it applies old decisions, the replica passes through its former memberships again.
    const isStable = queuedSlots === 0 && changes === previous.changes && gatheredInMs === previous.gatheredInMs;
    stablePolls = isStable ? stablePolls + 1 : 0;
    previous = transfer;
    if (state !== "member" || gatheredInMs === undefined || gatheredInMs === logged || stablePolls < STABLE_POLLS)
      return;
    logged = gatheredInMs;
    log.info({ changes, bytes, ms: Math.round(gatheredInMs) }, "caught up; this replica is a member again");
  }, POLL_MS);
}
