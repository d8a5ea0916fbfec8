/**
 * Scrubbing (docs/internals/protocol.md §10). Once per period the replica reads its whole journal from disk, recomputes all C1
 * and C2 checksums, and sends each object's C2 to the masters. Corrupt records are rewritten from other replicas
 * (`repairs.ts`). A replica that is waiting to become a member scrubs continuously, because a complete matching pass
 * admits it.
 *
 * `sweep-reader.ts` does the reading, thousands of records at a time; this file issues its commands and handles the
 * results. With many objects, a pass consists of several sweeps, each over a share of them.
 */
import type { Batch } from "@redoubt/shared";
import { put, type RecordNumber, send } from "../../core.ts";
import { summarize } from "../../digests.ts";
import { isIntactBatch } from "../../well-formed.ts";
import type { Replica, Step } from "../context.ts";
import { skipRanges } from "../storage/snapshot.ts";
import type { StateReplicaConfiguration } from "../types.ts";
import { Repairs } from "./repairs.ts";
import { sourcesOf } from "./sources.ts";
import type { SweepEvent, SweepOrder, SweepPlan } from "./sweep-reader.ts";

/** A sweep ends near the end of the journal, or after following this much growth. */
const GROWTH_FACTOR = 1.25;
const GROWTH_RECORDS = 8_192;
const TAIL_RECORDS = 1_024;
const REPORT_PAUSE_MS = 2;
/** A reader that is silent for this long (a hung disk) is abandoned. */
const READER_TIMEOUT_MS = 10 * 60_000;
export const SCRUB_BYTES_PER_SECOND = 4 * 1024 * 1024;
/** Scrub rate of a replica that is not a member yet, and its pause between passes. */
const CATCH_UP_BYTES_PER_SECOND = 64 * 1024 * 1024;
const CATCH_UP_PAUSE_MS = 300;
/** No pass for this long (or half a period) after a start, while others are waiting for the replica. */
const SETTLING_MS = 10 * 60_000;
const SPREAD_STEPS = 8;
const SUSPECT_PAUSE_MS = 100;
/** After a pass that left corrupt or unread records, the next starts after this delay or multiple of its duration. */
const RETRY_MS = 5 * 60_000;
const RETRY_PASSES = 10;

interface Pass {
  readonly number: number;
  readonly since: number;
  readonly startedAt: number;
  /** Something is waiting for the pass's findings or its completion. */
  readonly isExpedited: boolean;
  share: number;
  readonly shares: number;
  /** Identifies the current sweep in commands and results. */
  sweep: number;
  /** The sweep follows the journal's growth as far as this. */
  limit: RecordNumber;
  heardAt: number;
  bytes: number;
  /** Corrupt records in the current range for which a repair from memory has not been tried. */
  untried: RecordNumber[];
  isRepaired: boolean;
  reportAt: number;
  sent: number;
}

export interface ScrubView {
  readonly passes: number;
  readonly lastPassMs: number;
  readonly lastPassBytes: number;
  readonly found: number;
  readonly repaired: number;
}

export class Scrub {
  readonly repairs = new Repairs();
  #pass: Pass | undefined;
  #passes = 0;
  #sweeps = 0;
  #dueAt = Number.POSITIVE_INFINITY;
  #isExpedited = false;
  /** The last pass ended at a corrupt snapshot. */
  #isInterrupted = false;
  #lastPassMs = 0;
  #lastPassBytes = 0;
  #shares = 1;
  #found: Batch | undefined;

  start(replica: Replica, { now, wall }: Step): void {
    const { scrubPeriodMs } = replica.configuration;
    if (scrubPeriodMs === undefined) return;
    if (replica.store.clusters.isWanted()) this.#dueAt = now + Math.min(CATCH_UP_PAUSE_MS, scrubPeriodMs);
    else
      this.#dueAt =
        now + Math.max(untilNext(replica.configuration, scrubPeriodMs, wall), Math.min(SETTLING_MS, scrubPeriodMs / 2));
  }

  /** After an epoch is installed: a replica that is wanted as a member scrubs without waiting for the period. */
  expedite(replica: Replica, step: Step): void {
    if (replica.configuration.scrubPeriodMs === undefined || !replica.store.clusters.isWanted()) return;
    // A background pass may take days. One begins while a rebuilt replica replays an earlier membership of its own.
    if (this.#pass && !this.#pass.isExpedited) this.#end(replica, step);
    this.#dueAt = Math.min(this.#dueAt, step.now + CATCH_UP_PAUSE_MS);
  }

  /** A needed record was unreadable, so scrub soon instead of waiting for the next period. */
  suspect(replica: Replica, step: Step, number: RecordNumber): void {
    if (replica.configuration.scrubPeriodMs === undefined || this.repairs.knows(number)) return;
    this.#isExpedited = true;
    // A pass that nobody waits for may take days.
    if (this.#pass && !this.#pass.isExpedited) this.#end(replica, step);
    this.#dueAt = Math.min(this.#dueAt, step.now + SUSPECT_PAUSE_MS);
  }

  /** True during a pass that something is waiting for. */
  get isExpedited(): boolean {
    return this.#pass?.isExpedited ?? false;
  }

  /**
   * The snapshot has been replaced or repaired. A running pass starts over at full speed: the horizon may move several
   * times within a period, and a background pass would never end.
   */
  restart(replica: Replica, step: Step): void {
    const { abandoned } = sourcesOf(replica);
    const hadDamage = this.repairs.hasDamage;
    this.repairs.replaced(replica, step, (number) => skipRanges(abandoned, number) !== number);
    if (!this.#pass && !hadDamage && !this.#isInterrupted) return;
    this.#isInterrupted = false;
    this.#isExpedited = true;
    this.#end(replica, step);
  }

  view({ damage }: Replica): ScrubView {
    return {
      passes: this.#passes,
      lastPassMs: this.#lastPassMs,
      lastPassBytes: this.#lastPassBytes,
      found: damage.found,
      repaired: damage.repaired,
    };
  }

  get wakeAt(): number {
    const pass = this.#pass;
    return pass ? Math.min(pass.heardAt + READER_TIMEOUT_MS, this.repairs.wakeAt, pass.reportAt) : this.#dueAt;
  }

  run(replica: Replica, step: Step): void {
    if (!this.#pass && step.now >= this.#dueAt) this.#begin(replica, step);
    const pass = this.#pass;
    if (!pass) return;
    this.repairs.run(replica, step);
    if (this.repairs.hasGivenUp || step.now >= pass.heardAt + READER_TIMEOUT_MS) this.#end(replica, step, true);
    else if (step.now >= pass.reportAt) {
      pass.reportAt = Number.POSITIVE_INFINITY;
      this.#order(step, pass, { kind: "report" });
    }
  }

  #begin(replica: Replica, step: Step): void {
    const isWanted = replica.store.clusters.isWanted();
    if ((replica.stream.slots.size > 0 && isWanted) || replica.horizon.isAhead(replica)) {
      // Still catching up, and missing data cannot be compared.
      this.#dueAt = step.now + CATCH_UP_PAUSE_MS;
      return;
    }
    this.#passes += 1;
    this.#pass = {
      number: this.#passes,
      since: replica.stream.appliedThrough,
      startedAt: step.now,
      isExpedited: this.#isExpedited || isWanted,
      share: 0,
      shares: this.#shares,
      sweep: 0,
      limit: 0,
      heardAt: step.now,
      bytes: 0,
      untried: [],
      isRepaired: false,
      reportAt: Number.POSITIVE_INFINITY,
      sent: 0,
    };
    this.#isExpedited = false;
    this.#beginSweep(replica, step, this.#pass);
  }

  #beginSweep(replica: Replica, step: Step, pass: Pass): void {
    pass.sweep = ++this.#sweeps;
    pass.limit = Math.floor(replica.journal.next * GROWTH_FACTOR) + GROWTH_RECORDS;
    this.#order(step, pass, { kind: "begin", plan: planOf(replica, pass) });
  }

  #order(step: Step, { sweep }: Pass, order: SweepOrder): void {
    put(step, { kind: "sweep", sweep, order });
  }

  #end(replica: Replica, step: Step, isCutShort = false): void {
    const isUnfinished = isCutShort || this.repairs.hasDamage;
    const pass = this.#pass;
    this.#pass = undefined;
    this.#found = undefined;
    this.repairs.clear();
    if (pass) {
      this.#order(step, pass, { kind: "end" });
      this.#lastPassMs = step.now - pass.startedAt;
      this.#lastPassBytes = pass.bytes;
    }
    this.#dueAt = step.now + this.#pauseMs(replica, step, isUnfinished);
  }

  #pauseMs({ store, configuration }: Replica, { wall }: Step, isUnfinished: boolean): number {
    const { scrubPeriodMs = 0 } = configuration;
    const leastMs = Math.min(CATCH_UP_PAUSE_MS, scrubPeriodMs);
    if (this.#isExpedited || store.clusters.isWanted()) return leastMs;
    const retryMs = isUnfinished ? Math.max(RETRY_MS, RETRY_PASSES * this.#lastPassMs) : Number.POSITIVE_INFINITY;
    return Math.max(leastMs, Math.min(retryMs, untilNext(configuration, scrubPeriodMs, wall)));
  }

  /** Handles a result from the reader. */
  heard(replica: Replica, step: Step, sweep: number, news: SweepEvent): void {
    const pass = this.#pass;
    if (!pass || pass.sweep !== sweep) return;
    pass.heardAt = step.now;
    switch (news.kind) {
      case "stretch":
        this.#read(replica, step, pass, news);
        return;
      case "lacks":
        this.repairs.want(replica, step, news.change);
        return;
      case "supplied":
        if (this.#found) this.repairs.supplied(replica, step, this.#found, news.parents);
        this.#found = undefined;
        this.#goOn(replica, step, pass);
        return;
      case "reached":
        this.#reached(replica, step, pass, news.next);
        return;
      case "objects":
        this.#report(replica, step, pass, news);
        return;
      case "overfull":
        // More objects than there is memory for: begin again, with smaller shares.
        this.#shares *= 2;
        this.#isExpedited = pass.isExpedited;
        this.#end(replica, step);
        this.#dueAt = step.now;
        return;
      case "corruptSnapshot":
        this.#isInterrupted = true;
        replica.horizon.suspect(replica, step);
        this.#end(replica, step, true);
        return;
      case "resting":
        return;
      case "failed":
        this.#end(replica, step, true);
    }
  }

  #read(replica: Replica, step: Step, pass: Pass, news: Extract<SweepEvent, { kind: "stretch" }>): void {
    const { first, next, bytes, damaged } = news;
    pass.bytes += bytes;
    const known = new Set(damaged);
    const isIntact = (number: RecordNumber): boolean => number >= first && number < next && !known.has(number);
    this.repairs.read(isIntact);
    for (const number of damaged) this.repairs.note(replica, step, number);
    pass.untried = [...damaged];
    pass.isRepaired = false;
    this.#goOn(replica, step, pass);
  }

  /** Tries to repair corrupt records from memory, then has the range processed once no repair is outstanding. */
  #goOn(replica: Replica, step: Step, pass: Pass): void {
    while (!this.repairs.isBusy && pass.untried.length > 0)
      this.repairs.tryKnown(replica, step, pass.untried.shift() as RecordNumber);
    if (this.repairs.isBusy) return;
    const again = pass.isRepaired;
    pass.isRepaired = false;
    this.#order(step, pass, { kind: "take", again });
  }

  repaired(replica: Replica, step: Step, number: RecordNumber, ok: boolean): void {
    const pass = this.#pass;
    if (!this.repairs.answered(replica, step, number, ok) || !pass) return;
    pass.heardAt = step.now;
    // The reader already has a change that another member supplied. Only repairs from memory need a reread.
    pass.isRepaired ||= ok && !this.repairs.isSupplied;
    this.#goOn(replica, step, pass);
  }

  /** Accepts the wanted change from another member if it matches its digest. */
  offer(replica: Replica, step: Step, batches: readonly Batch[]): void {
    const { wanted } = this.repairs;
    if (!this.#pass || !wanted) return;
    const found = batches.find((batch) => batch.some(({ ticket }) => ticket.body.requestId === wanted.requestId));
    if (!found || !isIntactBatch(replica.hasher, found) || summarize(replica.hasher, found).digest !== wanted.digest)
      return;
    this.#found = found;
    this.repairs.found();
    this.#order(step, this.#pass, { kind: "supply", batch: found });
  }

  #reached(replica: Replica, step: Step, pass: Pass, next: RecordNumber): void {
    const through = Math.min(replica.journal.next, pass.limit);
    const isNear = through - next < TAIL_RECORDS;
    this.#order(step, pass, isNear ? { kind: "report" } : { kind: "read", through });
  }

  #report(replica: Replica, step: Step, pass: Pass, news: Extract<SweepEvent, { kind: "objects" }>): void {
    const { entries, isLast: isSwept, isBroken } = news;
    pass.sent += entries.length;
    const isLast = isSwept && pass.share + 1 === pass.shares;
    const isWhole = isLast && !isBroken && !this.repairs.hasDamage;
    const end = { objects: pass.sent, appliedThrough: replica.stream.appliedThrough };
    const { identity } = replica.journal;
    const content = { identity, pass: pass.number, since: pass.since, entries, ...(isWhole ? { end } : {}) };
    if (entries.length > 0 || isWhole)
      for (const master of replica.masters) put(step, send("state-master", master, { kind: "checksums", ...content }));
    if (!isSwept) pass.reportAt = step.now + REPORT_PAUSE_MS;
    else if (isLast) this.#end(replica, step);
    else {
      pass.share += 1;
      this.#order(step, pass, { kind: "end" });
      this.#beginSweep(replica, step, pass);
    }
  }
}

function planOf(replica: Replica, { share, shares, isExpedited }: Pass): SweepPlan {
  const { journal, store, configuration } = replica;
  const { scrubPeriodMs, scrubBytesPerSecond = SCRUB_BYTES_PER_SECOND } = configuration;
  const keeps = store.clusters.kept();
  return {
    through: journal.next,
    share,
    shares,
    ...sourcesOf(replica),
    ...(keeps && { keeps }),
    ...(!isExpedited && scrubPeriodMs !== undefined && { withinMs: scrubPeriodMs / shares }),
    bytesPerSecondMax: store.clusters.isWanted() ? CATCH_UP_BYTES_PER_SECOND : scrubBytesPerSecond,
  };
}

/**
 * Passes start at fixed wall-clock times that differ per member. A server that restarts daily is thus scrubbed as often
 * as the others without keeping state, and members do not all read at once.
 */
function untilNext({ self }: StateReplicaConfiguration, periodMs: number, wall: number): number {
  return periodMs - ((wall + periodMs * spreadOf(self)) % periodMs);
}

/** In [0, 1), the same for the same name. */
function spreadOf(name: string): number {
  let sum = 0;
  for (let at = 0; at < name.length; at++) sum += name.charCodeAt(at);
  return (sum % SPREAD_STEPS) / SPREAD_STEPS;
}
