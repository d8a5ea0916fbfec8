/**
 * Sends reports to the masters and acknowledgements to execution servers in rounds. A round is sent at most 80 ms after its
 * first item (160 ms under load), or 2 ms while clients are waiting for the masters. A journalled batch is acknowledged once the masters have
 * answered its report, a read batch immediately. While all replicas are up, no client reply waits for either.
 *
 * An undecided batch is reported again every 500 ms to all masters, since the primary may have changed, and less often
 * once the primary has confirmed the report. Large backlogs are sent in parts, each after the previous one is answered
 * or times out; otherwise the retries alone could overload the masters.
 */
import { type Digest, LIMITS, type ReportMessage, type ServerName, trimOldest } from "@redoubt/shared";
import { changeWeight } from "../../adaptive-timeout.ts";
import { put, send } from "../../core.ts";
import { Queue } from "../../queue.ts";
import type { Replica, Step } from "../context.ts";
import type { StoredBatch } from "../storage/stored-batch.ts";
import { isHomeMember, startTests } from "./acceptance-tests.ts";
import { notPassedIn } from "./answer-messages.ts";
import { sendMemberAnswers } from "./member-answers.ts";

/**
 * Every round wakes all masters and members, which at low load costs more than the requests. Rounds end when the wall
 * clock is a multiple of this, so that all members' reports share one slot. An acknowledgement takes two rounds and
 * must arrive before the execution server resends the change.
 */
const ROUND_MS = 80;
/** After a round with this many typical changes the next is longer. Execution servers then wait longer too (`adaptive-timeout.ts`). */
const BUSY_WEIGHT = 16;
const BUSY_ROUND_MS = 2 * ROUND_MS;
const EXPEDITED_ROUND_MS = 2;
/** How long rounds stay expedited after the regulator's last request, or after a settlement with survivors. */
const EXPEDITE_MS = 1_000;
const CHANGES_PER_REPORT_MAX = 256;
const REPORT_BYTES_MAX = 512 * 1024;
/**
 * A primary that has the report but is late is busy, and immediate repeats would not help. The report is resent the
 * first two times, then every fourth.
 */
const isWorthRepeating = (times: number): boolean => times < 2 || (times + 1) % 4 === 0;
/** Bytes of summaries resent at a time. The next part follows when the masters answer or time out. */
const REPEATED_BYTES_MAX = 64 * 1024;
const OWED_MAX = 2 * LIMITS.unlabelledChangesMax;

type Item = ReportMessage["changes"][number];

/** Splits so that each message stays well within a frame. */
function inMessages(items: readonly Item[]): Item[][] {
  const messages: Item[][] = [];
  let weight = Number.POSITIVE_INFINITY;
  for (const item of items) {
    const current = messages.at(-1);
    if (current && current.length < CHANGES_PER_REPORT_MAX && weight + item.summary.length <= REPORT_BYTES_MAX) {
      current.push(item);
      weight += item.summary.length;
    } else {
      messages.push([item]);
      weight = item.summary.length;
    }
  }
  return messages;
}

export class Reports {
  #fresh = new Set<StoredBatch>();
  #acknowledged = new Map<ServerName, Digest[]>();
  /** Changes whose senders wait for an acknowledgement until the masters have answered the report. */
  readonly #owed = new Map<Digest, ServerName>();
  /** Changes that the masters have acknowledged, and the last master to do so. */
  readonly #known = new Map<Digest, ServerName>();
  #flushAt: number | undefined;
  /** Wall-clock time minus monotonic time, as of the last step. */
  #wallAhead = 0;
  #roundMs = ROUND_MS;
  #expeditedUntil = Number.NEGATIVE_INFINITY;
  /** Pending changes, ordered by the time of their next check. */
  readonly #again = new Queue<{ readonly digest: Digest; readonly at: number; readonly times: number }>();
  /** The last resent changes that are still unanswered. */
  readonly #repeated = new Set<Digest>();
  #repeatedAt = Number.NEGATIVE_INFINITY;

  report(batch: StoredBatch, now: number): void {
    this.#fresh.add(batch);
    this.#flushWithin(now);
  }

  /** Shortens the rounds, because a client is waiting for the masters' decision. */
  expedite(now: number): void {
    this.#expeditedUntil = now + EXPEDITE_MS;
    if (this.#flushAt !== undefined) this.#flushAt = Math.min(this.#flushAt, now + EXPEDITED_ROUND_MS);
  }

  #flushWithin(now: number): void {
    if (now < this.#expeditedUntil) this.#flushAt ??= now + EXPEDITED_ROUND_MS;
    else this.#flushAt ??= now + this.#roundMs - (Math.abs(now + this.#wallAhead) % this.#roundMs);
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
    this.#answered(digest, -ROUND_MS);
  }

  acknowledge(server: ServerName, digest: Digest, now: number): void {
    const digests = this.#acknowledged.get(server);
    if (digests) digests.push(digest);
    else this.#acknowledged.set(server, [digest]);
    this.#flushWithin(now);
  }

  /** Reports the change until the masters decide it or it is dropped. */
  watch(batch: StoredBatch, now: number, times = 0): void {
    this.#again.push({ digest: batch.digest, at: now + LIMITS.unlabelledMs, times });
  }

  flush(replica: Replica, step: Step): void {
    this.#wallAhead = step.wall - step.now;
    if (this.#flushAt !== undefined && step.now >= this.#flushAt) {
      this.#flushAt = undefined;
      const { masters } = replica;
      const { primary } = replica.stream;
      sendReports(step, this.#fresh, masters.includes(primary) ? [primary] : masters);
      let weight = 0;
      for (const { records } of this.#fresh) for (const record of records) weight += changeWeight(record);
      this.#roundMs = weight >= BUSY_WEIGHT ? BUSY_ROUND_MS : ROUND_MS;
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
    const due: StoredBatch[] = [];
    let weight = 0;
    for (let next = this.#again.peek(); next && weight < REPEATED_BYTES_MAX; next = this.#again.peek()) {
      if (step.now < next.at) break;
      this.#again.shift();
      const batch = replica.store.undecidedOf(next.digest);
      if (!batch) continue;
      this.watch(batch, step.now, next.times + 1);
      const isInHand = this.#known.get(next.digest) === replica.stream.primary;
      if (isInHand && !isWorthRepeating(next.times)) continue;
      due.push(batch);
      weight += batch.summary.bytes.length;
      sendMemberAnswers(replica, step, batch);
      testAgain(replica, step, batch, next.times);
    }
    if (due.length === 0) return;
    sendReports(step, due, replica.masters);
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
 * regulator then designates another acceptance test server. A member that objects asks it too, in case it has released
 * the batch.
 */
function testAgain(replica: Replica, step: Step, batch: StoredBatch, times: number): void {
  const { profile, testers, requestId, attempt } = batch.records[0].ticket.body;
  const objects = !batch.isReleased && (notPassedIn(batch)?.length ?? 0) > 0;
  if ((profile === "basic" || objects) && times > 0)
    put(step, send("traffic-regulator", replica.regulator.server, { kind: "askTester", requestId, attempt }));
  const isTester = testers.includes(replica.configuration.self);
  if (profile === "optimized" && (isTester || (times > 0 && isHomeMember(replica, batch))))
    startTests(replica, step, batch);
}

export function sendReports(step: Step, batches: Iterable<StoredBatch>, masters: readonly ServerName[]): void {
  const items: Item[] = [];
  for (const batch of batches) {
    // Dropped in the meantime: it must not be reported as held.
    if (batch.status !== "undecided") continue;
    // A released batch must be verified (I3), even if this member's own test objects.
    const notPassed = batch.isReleased ? [] : notPassedIn(batch);
    items.push({ digest: batch.digest, summary: batch.summary.bytes, durable: true, notPassed });
  }
  for (const changes of inMessages(items)) {
    for (const master of masters) put(step, send("state-master", master, { kind: "report", changes }));
  }
}
