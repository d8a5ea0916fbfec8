/** Cancels a pending request. The result is read from the regulator's logs, so it is what the client was told too. */
import { setTimeout as pause } from "node:timers/promises";
import { GENESIS_OPERATION } from "@redoubt/protocol";
import { isCancellationCause, type RequestId } from "@redoubt/shared";
import { AdministrationError, UnconfirmedOrder } from "../../api/actor.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { Entry } from "./request-records.ts";

type Regulator = Pick<RegulatorLink, "readLog" | "cancel">;

/** Enough for a settlement and a failover. */
const TIMEOUT_MS = 20_000;
const POLL_MS = 200;

/** Resolves only if the request is closed for good without effect. */
export async function cancelRequest(
  regulator: Regulator,
  requestId: RequestId,
  by: string,
  { timeoutMs = TIMEOUT_MS, pollMs = POLL_MS } = {},
): Promise<{ requestId: RequestId; outcome: "cancelled" }> {
  const deadline = performance.now() + timeoutMs;
  let found = await find(regulator, requestId);
  if (found?.log === "L3") checkCancellable(found.entry);
  while (found?.log === "L3") {
    if (performance.now() >= deadline)
      throw new UnconfirmedOrder(
        "The request is still pending: the cluster has not settled its attempt. It may yet take effect or be cancelled; see `redoubt request show`.",
      );
    // Repeated, because a regulator that restarts or takes over does not know of it.
    regulator.cancel(requestId, by);
    await pause(pollMs);
    found = (await find(regulator, requestId).catch(() => undefined)) ?? found;
  }
  if (!found) throw new AdministrationError("not-found", "No pending or recent request has this ID.", "requestId");
  const { log, entry } = found;
  if (log === "L2")
    throw notCancelled(`it had already taken effect, and was answered with status ${String(entry.status)}`);
  if (entry.hold) throw notCancelled("it is held for review. Run it or reject it in the quarantine");
  if (entry.blamed || !isCancellationCause(entry.check)) throw notCancelled("it was rejected, and had no effect");
  return { requestId, outcome: "cancelled" };
}

const notCancelled = (why: string): AdministrationError =>
  new AdministrationError("conflict", `The request was not cancelled: ${why}.`);

function checkCancellable({ operation }: Entry): void {
  if (operation === GENESIS_OPERATION)
    throw new AdministrationError("refused", "This request creates the initial objects, and cannot be cancelled.");
}

/** L3 is read first, so that a request that leaves it meanwhile is not missed. */
async function find(regulator: Regulator, requestId: RequestId): Promise<{ log: string; entry: Entry } | undefined> {
  for (const log of ["L3", "L2", "L1"] as const) {
    const [entry] = (await regulator.readLog(log, 1, requestId)).entries;
    if (entry) return { log, entry };
  }
  return undefined;
}
