/**
 * Batches reports to the masters and acknowledgements to execution servers. A batch is sent at most 80 ms after its
 * first item, or 2 ms while clients are waiting for the masters. A journalled change is acknowledged once the masters
 * have answered its report, a read-only one immediately. While all replicas are up, no client reply waits for either.
 *
 * An undecided change is reported again every 500 ms to all masters, since the primary may have changed, and less often
 * once the primary has confirmed the report. Large backlogs are sent in parts, each after the previous one is answered
 * or times out; otherwise the retries alone could overload the masters.
 */
import { type Digest, LIMITS, type ReportMessage, type ServerName, trimOldest } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { Queue } from "../../queue.ts";
import type { Replica, Step } from "../context.ts";
import type { ChangeEntry } from "../storage/change-entry.ts";
import { isHomeMember, startTest } from "./acceptance-tests.ts";
import { sendMemberAnswers } from "./answer-messages.ts";

/**
 * Every batch wakes all masters and members, which at low load costs more than the requests. Batches end when the wall
 * clock is a multiple of this, so that all members' reports share one slot. An acknowledgement takes two batches and
 * must arrive before the execution server resends the change.
 */
const BATCH_MS = 80;
const EXPEDITED_BATCH_MS = 2;
/** How long batches stay expedited after the regulator's last request, or after a settlement with survivors. */
const EXPEDITE_MS = 1_000;
const CHANGES_PER_REPORT_MAX = 256;
const ITEMS_PER_REPORT_MAX = 4_096;
/**
 * A primary that has the report but is late is busy, and immediate repeats would not help. The report is resent the
 * first two times, then every fourth.
 */
const isWorthRepeating = (times: number): boolean => times < 2 || (times + 1) % 4 === 0;
/** Reads and writes resent at a time. The next part follows when the masters answer or time out. */
const REPEATED_ITEMS_MAX = 1_024;
const OWED_MAX = 2 * LIMITS.unlabelledChangesMax;

type Item = ReportMessage["changes"][number];

const weightOf = (summary: { readonly reads: readonly unknown[]; readonly writes: readonly unknown[] }): number =>
  4 + summary.reads.length + summary.writes.length;

/** Splits so that each message stays well within a frame. */
function inMessages(items: readonly Item[]): Item[][] {
  const messages: Item[][] = [];
  let weight = Number.POSITIVE_INFINITY;
  for (const item of items) {
    const current = messages.at(-1);
    if (current && current.length < CHANGES_PER_REPORT_MAX && weight + weightOf(item.summary) <= ITEMS_PER_REPORT_MAX) {
      current.push(item);
      weight += weightOf(item.summary);
    } else {
      messages.push([item]);
      weight = weightOf(item.summary);
    }
  }
  return messages;
}

export class Reports {
  #fresh = new Set<ChangeEntry>();
  #acknowledged = new Map<ServerName, Digest[]>();
  /** Changes whose senders wait for an acknowledgement until the masters have answered the report. */
  readonly #owed = new Map<Digest, ServerName>();
  /** Changes that the masters have acknowledged, and the last master to do so. */
  readonly #known = new Map<Digest, ServerName>();
  #flushAt: number | undefined;
  /** Wall-clock time minus monotonic time, as of the last step. */
  #wallAhead = 0;
  #expeditedUntil = Number.NEGATIVE_INFINITY;
  /** Pending changes, ordered by the time of their next check. */
  readonly #again = new Queue<{ readonly digest: Digest; readonly at: number; readonly times: number }>();
  /** The last resent changes that are still unanswered. */
  readonly #repeated = new Set<Digest>();
  #repeatedAt = Number.NEGATIVE_INFINITY;

  report(entry: ChangeEntry, now: number): void {
    this.#fresh.add(entry);
    this.#flushWithin(now);
  }

  /** Shortens the batches, because a client is waiting for the masters' decision. */
  expedite(now: number): void {
    this.#expeditedUntil = now + EXPEDITE_MS;
    if (this.#flushAt !== undefined) this.#flushAt = Math.min(this.#flushAt, now + EXPEDITED_BATCH_MS);
  }

  #flushWithin(now: number): void {
    if (now < this.#expeditedUntil) this.#flushAt ??= now + EXPEDITED_BATCH_MS;
    else this.#flushAt ??= now + BATCH_MS - (Math.abs(now + this.#wallAhead) % BATCH_MS);
  }

  /** Acknowledges the change to the execution server as soon as the masters know of it. */
  owe(server: ServerName, digest: Digest, now: number): void {
    if (this.#known.has(digest)) {
      this.acknowledge(server, digest, now);
      return;
    }
    this.#owed.set(digest, server);
    trimOldest(this.#owed, OWED_MAX);
  }

  /** A master has answered a report: it has these changes, or they are decided. */
  known(digests: readonly Digest[], now: number, master: ServerName): void {
    for (const digest of digests) {
      this.#known.set(digest, master);
      this.#answered(digest, now);
    }
    trimOldest(this.#known, OWED_MAX);
  }

  #answered(digest: Digest, now: number): void {
    this.#repeated.delete(digest);
    const server = this.#owed.get(digest);
    if (server === undefined) return;
    this.#owed.delete(digest);
    this.acknowledge(server, digest, now);
  }

  /** A decision implies that the masters know the change. The acknowledgement is sent by the end of this step. */
  decided(digest: Digest): void {
    this.#known.delete(digest);
    this.#answered(digest, -BATCH_MS);
  }

  acknowledge(server: ServerName, digest: Digest, now: number): void {
    const digests = this.#acknowledged.get(server);
    if (digests) digests.push(digest);
    else this.#acknowledged.set(server, [digest]);
    this.#flushWithin(now);
  }

  /** Reports the change until the masters decide it or it is dropped. */
  watch(entry: ChangeEntry, now: number, times = 0): void {
    this.#again.push({ digest: entry.digest, at: now + LIMITS.unlabelledMs, times });
  }

  flush(replica: Replica, step: Step): void {
    this.#wallAhead = step.wall - step.now;
    if (this.#flushAt !== undefined && step.now >= this.#flushAt) {
      this.#flushAt = undefined;
      const { masters } = replica;
      const { primary } = replica.stream;
      sendReports(replica, step, this.#fresh, masters.includes(primary) ? [primary] : masters);
      this.#fresh = new Set();
      for (const [server, digests] of this.#acknowledged)
        put(step, send("execution-server", server, { kind: "acknowledged", digests }));
      this.#acknowledged = new Map();
    }
    this.#reportAgain(replica, step);
  }

  #reportAgain(replica: Replica, step: Step): void {
    // Drop changes decided meanwhile, so that they cause no wake-up.
    for (let next = this.#again.peek(); next && !replica.store.undecidedOf(next.digest); next = this.#again.peek())
      this.#again.shift();
    if (step.now < this.#nextRoundAt) return;
    const due: ChangeEntry[] = [];
    let weight = 0;
    for (let next = this.#again.peek(); next && weight < REPEATED_ITEMS_MAX; next = this.#again.peek()) {
      if (step.now < next.at) break;
      this.#again.shift();
      const entry = replica.store.undecidedOf(next.digest);
      if (!entry) continue;
      this.watch(entry, step.now, next.times + 1);
      const isInHand = this.#known.get(next.digest) === replica.stream.primary;
      if (isInHand && !isWorthRepeating(next.times)) continue;
      due.push(entry);
      weight += weightOf(entry.record);
      sendMemberAnswers(replica, step, entry);
      testAgain(replica, step, entry, next.times);
    }
    if (due.length === 0) return;
    sendReports(replica, step, due, replica.masters);
    this.#repeatedAt = step.now;
    this.#repeated.clear();
    for (const { digest } of due) this.#repeated.add(digest);
  }

  get #nextRoundAt(): number {
    return this.#repeated.size === 0 ? Number.NEGATIVE_INFINITY : this.#repeatedAt + LIMITS.unlabelledMs;
  }

  get wakeAt(): number | undefined {
    const next = this.#again.peek();
    const again = next && Math.max(next.at, this.#nextRoundAt);
    if (this.#flushAt === undefined) return again;
    return again === undefined ? this.#flushAt : Math.min(again, this.#flushAt);
  }
}

/**
 * A verdict can be lost with the process that gave it, even after the reply was released, and then only the members can
 * supply one. The testers retest at once, and the other home members if that does not help. In the basic profile the
 * regulator then designates another acceptance test server.
 */
function testAgain(replica: Replica, step: Step, entry: ChangeEntry, times: number): void {
  const { body } = entry.record.ticket;
  if (body.profile === "basic" && times > 0) {
    const { requestId, attempt } = body;
    put(step, send("traffic-regulator", replica.regulator.server, { kind: "askTester", requestId, attempt }));
  }
  const isTester = body.testers.includes(replica.configuration.self);
  if (body.profile === "optimized" && (isTester || (times > 0 && isHomeMember(replica, entry))))
    startTest(replica, step, entry);
}

export function sendReports(
  replica: Replica,
  step: Step,
  entries: Iterable<ChangeEntry>,
  masters: readonly ServerName[],
): void {
  const items: Item[] = [];
  for (const entry of entries) {
    // Dropped in the meantime: it must not be reported as held.
    if (entry.status !== "undecided") continue;
    const { digest, verdict } = entry;
    const durable = !entry.record.ticket.body.readOnly;
    const summary = replica.store.summaryOf(entry);
    items.push(verdict ? { digest, summary, durable, verdict } : { digest, summary, durable });
  }
  for (const changes of inMessages(items)) {
    for (const master of masters) put(step, send("state-master", master, { kind: "report", changes }));
  }
}
