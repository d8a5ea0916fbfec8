/**
 * Prints the requests that fail their acceptance test under `redoubt dev`. The expected and the actual value are stored
 * data, which a client must not get, so they come from a replay, audited and masked like any other.
 */
import { setTimeout as pause } from "node:timers/promises";
import { trimOldest } from "@redoubt/shared";
import { type Administration, administer } from "../../administration.ts";
import { note } from "../../output.ts";

const POLL_MS = 1_000;
/** For each poll. */
const SHOWN_MAX = 5;
const REMEMBERED_MAX = 10_000;

interface Failure {
  readonly requestId: string | null;
  readonly operation: string | null;
  readonly at: string;
}

/** A failure of an unproven operation is withheld: it stays pending, with a reply. Others are quarantined. */
async function recentFailures({ requests, quarantine }: Administration): Promise<Failure[]> {
  const [{ entries }, { items }] = await Promise.all([
    requests.log.query({ log: "L3", limit: SHOWN_MAX }),
    quarantine.list.query({ limit: SHOWN_MAX }),
  ]);
  return [...entries.filter(({ replyStatus }) => replyStatus !== null), ...items].reverse();
}

export async function printFailedTests(data: string, interrupted: AbortSignal): Promise<void> {
  const since = new Date().toISOString();
  const seen = new Map<string, true>();
  while (!interrupted.aborted) {
    await administer(data, async (administration) => {
      for (const { requestId, operation, at } of await recentFailures(administration)) {
        if (requestId === null || at < since || seen.has(requestId)) continue;
        seen.set(requestId, true);
        trimOldest(seen, REMEMBERED_MAX);
        const { check, difference } = await administration.quarantine.replay.mutate({
          requestId,
          reason: "redoubt dev",
          unmask: false,
        });
        if (!difference?.actual) continue;
        const values = `${difference.field}: expected ${difference.expected}, actual ${difference.actual}`;
        note(`[${operation}] failed (${check}): ${values.replaceAll("\n", " ")}`);
      }
    }).catch(() => {
      // The manager is restarting, or the request has run meanwhile. Its client has the failed check anyway.
    });
    await pause(POLL_MS, undefined, { ref: false });
  }
}
