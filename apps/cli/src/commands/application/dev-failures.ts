/**
 * Prints the requests that fail their acceptance test under `redoubt dev`. The expected and the actual value are stored
 * data, which a client must not get, so they come from a replay, audited and masked like any other.
 */
import { setTimeout as pause } from "node:timers/promises";
import { type Administration, administer } from "../../administration.ts";
import { note } from "../../output.ts";

const POLL_MS = 1_000;
/** For each poll. */
const SHOWN_MAX = 5;

type Item = Awaited<ReturnType<Administration["quarantine"]["list"]["query"]>>["items"][number];

export async function printFailedTests(data: string, interrupted: AbortSignal): Promise<void> {
  const since = new Date().toISOString();
  let seen = new Set<string>();
  while (!interrupted.aborted) {
    await administer(data, async (administration) => {
      const { items } = await administration.quarantine.list.query({ limit: SHOWN_MAX });
      const fresh = items.filter(({ requestId, at }) => at >= since && !seen.has(requestId));
      seen = new Set(items.map(({ requestId }) => requestId));
      for (const item of fresh.reverse()) await printValues(administration, item);
    }).catch(() => {
      // The manager is restarting. The quarantine keeps the requests.
    });
    await pause(POLL_MS, undefined, { ref: false });
  }
}

async function printValues({ quarantine }: Administration, { requestId, operation, check }: Item): Promise<void> {
  const stored = (await quarantine.item.query({ requestId })).difference;
  if (!stored) return;
  const replayed = () =>
    quarantine.replay.mutate({ requestId, reason: "redoubt dev", unmask: false }).catch(() => null);
  const difference = stored.actual === null ? (await replayed())?.difference : stored;
  const values = difference?.actual
    ? `${difference.field}: expected ${difference.expected}, actual ${difference.actual}`
    : `${stored.field}; a replay showed no values`;
  note(`[${operation}] failed (${check}): ${values.replaceAll("\n", " ")}`);
}
