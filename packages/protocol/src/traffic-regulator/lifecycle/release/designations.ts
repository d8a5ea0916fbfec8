/**
 * Basic profile: asks the replicas to send their votes on an attempt to further acceptance test servers, and expects
 * verdicts from those. In either profile, tells a member that waits for verdicts if its batch is already released.
 */
import { type AskTesterMessage, isRequestId, type ServerName, trimOldest } from "@redoubt/shared";
import { weakQuorum } from "../../../quorum.ts";
import { sendTo } from "../../context.ts";
import { askMember, rotationOf } from "../../leases/index.ts";
import type { Attempt, PendingRequest } from "../../logs/index.ts";
import type { LifecycleContext } from "../state.ts";

export function designate(
  regulator: LifecycleContext,
  { requestId }: PendingRequest,
  attempt: Attempt,
  servers: readonly ServerName[],
): void {
  for (const server of servers) {
    if (!attempt.designated.includes(server)) attempt.designated.push(server);
    for (const member of attempt.homeMembers)
      sendTo(regulator, "state-replica", member, {
        kind: "redesignate",
        requestId,
        attempt: attempt.number,
        acceptanceTestServer: server,
      });
  }
}

/** Each member asks twice a second per pending change. One retest serves them all. */
const RETEST_SPACING_MS = 400;
/**
 * Limit on retests, shared equally among members. Retesting everything would not help while the masters are stalled.
 */
const RETESTS_MAX = 256;

interface Retest {
  readonly at: number;
  /** Number of retests so far. */
  readonly turns: number;
}

/**
 * Retests of changes that the masters have not decided, whether or not their replies were released. A single trusted
 * acceptance test server could pass a change to the regulator and withhold its verdict from the masters. Neither the
 * change nor its successors would then ever be verified (docs/internals/protocol.md §3).
 *
 * A faulty member may ask about anything, so it can fill only its own share, and asking about a nonexistent attempt
 * does not delay the retest of the real one.
 */
export class Retests {
  /** By the member that asked first, and by request and attempt. */
  readonly #recent = new Map<ServerName, Map<string, Retest>>();

  /** Returns the number of earlier retests of the attempt, or undefined if none is due now. */
  next(asker: ServerName, { requestId, attempt }: Asked, members: number, now: number): number | undefined {
    const name = `${requestId}/${attempt}`;
    for (const asked of this.#recent.values()) {
      const known = asked.get(name);
      if (!known) continue;
      if (now < known.at + RETEST_SPACING_MS) return undefined;
      asked.delete(name);
      asked.set(name, { at: now, turns: known.turns + 1 });
      return known.turns;
    }
    const own = this.#recent.get(asker) ?? new Map<string, Retest>();
    this.#recent.set(asker, own);
    if (isFull(own, Math.ceil(RETESTS_MAX / members), now)) return undefined;
    own.set(name, { at: now, turns: 1 });
    return 0;
  }
}

type Asked = Pick<AskTesterMessage, "requestId" | "attempt">;

/** Entries are oldest first, so only the first is checked. It is evicted if members have stopped asking about it. */
function isFull(asked: Map<string, Retest>, share: number, now: number): boolean {
  if (asked.size < share) return false;
  for (const { at } of asked.values()) {
    if (now < at + 4 * RETEST_SPACING_MS) return true;
    trimOldest(asked, share - 1);
    return false;
  }
  return false;
}

/**
 * Redesignates at all members, because a server tests only what t+1 of them name. Each round picks the next server,
 * starting with the first that was not originally asked: the original ones have answered and may be at fault.
 */
export function onTesterAsked(regulator: LifecycleContext, from: ServerName, asked: AskTesterMessage): void {
  const { wanted, logs } = regulator;
  const { retests } = regulator.lifecycle;
  const { requestId, attempt } = asked;
  if (!wanted?.members.includes(from) || !isRequestId(requestId) || !Number.isSafeInteger(attempt)) return;
  // A faulty tester may withhold from the masters a pass that the release needed, while a correct one objects.
  const released = regulator.attribution.fates.batchOf(requestId);
  if (released)
    askMember(regulator, from, { requestId, attempt, test: false, reply: false, escalate: false, released });
  if (wanted.profile !== "basic") return;
  const round = retests.next(from, asked, wanted.members.length, regulator.step.now);
  if (round === undefined) return;
  const askedAtOnce = weakQuorum(wanted.acceptanceFaultsTolerated ?? 0);
  const place = rotationOf(requestId, attempt) + askedAtOnce + round;
  const server = wanted.acceptanceTestServers[place % wanted.acceptanceTestServers.length];
  if (server === undefined) return;
  regulator.traffic.count("retests");
  // The reply is still pending, so this server's verdict must not be treated as unsolicited.
  const current = logs.pending(requestId)?.current;
  if (current?.number === attempt && !current.designated.includes(server)) current.designated.push(server);
  for (const member of wanted.members)
    sendTo(regulator, "state-replica", member, {
      kind: "redesignate",
      requestId,
      attempt,
      acceptanceTestServer: server,
    });
}
