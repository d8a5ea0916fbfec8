/**
 * Scrubbing (docs/internals/protocol.md §10). Once per period the replica reads its whole journal from disk, recomputes every
 * C1, and checks that this history leads to its current state. It then sends that state's checksum to the masters.
 * Corrupt records are rewritten from other replicas (`repairs.ts`). A replica that is waiting to become a member scrubs
 * at once, because a complete matching pass admits it.
 *
 * `sweep-reader.ts` does the reading, thousands of records at a time; this file issues its commands and handles the
 * results.
 */
import { type Batch, SETTING_DEFAULTS, ZERO_DIGEST } from "@redoubt/shared";
import { put, type RecordNumber, send } from "../../core.ts";
import { summarize } from "../../digests.ts";
import type { Replica, Step } from "../context.ts";
import { skipRanges } from "../storage/snapshot.ts";
import type { StateReplicaConfiguration } from "../types.ts";
import { Repairs } from "./repairs.ts";
import { sourcesOf } from "./sources.ts";
import type { SweepEvent, SweepOrder, SweepPlan } from "./sweep-reader.ts";

/** A reader that is silent for this long (a hung disk) is abandoned. */
const READER_TIMEOUT_MS = 10 * 60_000;
/** Scrub rate of a replica that is not a member yet, and its pause between passes. */
const CATCH_UP_BYTES_PER_SECOND = 512 * 1024 * 1024;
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
  readonly startedAt: number;
  /** Something is waiting for the pass's findings or its completion. */
  readonly isExpedited: boolean;
  heardAt: number;
  bytes: number;
  /** Corrupt records in the current range for which a repair from memory has not been tried. */
  untried: RecordNumber[];
  isRepaired: boolean;
}

export interface ScrubView {
  readonly passes: number;
  readonly lastPassMs: number;
  readonly lastPassBytes: number;
  /** Read so far in the running pass, or in the one that awaits its admission. */
  readonly doneBytes: number;
  readonly found: number;
  readonly repaired: number;
}

export class Scrub {
  readonly repairs = new Repairs();
  #pass: Pass | undefined;
  #passes = 0;
  #dueAt = Number.POSITIVE_INFINITY;
  #isExpedited = false;
  /** The last pass ended at a corrupt snapshot. */
  #isInterrupted = false;
  #lastPassMs = 0;
  #lastPassBytes = 0;
  #found: Batch | undefined;
  /** A pass has found nothing wrong since this replica began to wait for admission, so only the report is repeated. */
  #isProven = false;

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
    this.#isProven &&= replica.store.clusters.isWanted();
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
      doneBytes: this.#pass?.bytes ?? (this.#isProven ? this.#lastPassBytes : 0),
      found: damage.found,
      repaired: damage.repaired,
    };
  }

  get wakeAt(): number {
    const pass = this.#pass;
    return pass ? Math.min(pass.heardAt + READER_TIMEOUT_MS, this.repairs.wakeAt) : this.#dueAt;
  }

  run(replica: Replica, step: Step): void {
    if (!this.#pass && step.now >= this.#dueAt) this.#begin(replica, step);
    const pass = this.#pass;
    if (!pass) return;
    const found = this.repairs.trySupplied(replica, step);
    if (found) {
      this.#found = found;
      this.#goOn(replica, step, pass);
    }
    this.repairs.run(replica, step);
    if (this.repairs.hasGivenUp || step.now >= pass.heardAt + READER_TIMEOUT_MS) this.#end(replica, step, true);
  }

  #begin(replica: Replica, step: Step): void {
    const isWanted = replica.store.clusters.isWanted();
    if (isWanted && this.#isProven && !this.#isExpedited) {
      this.#report(replica, step, false);
      this.#dueAt = step.now + CATCH_UP_PAUSE_MS;
      return;
    }
    this.#isProven = false;
    if ((replica.stream.slots.size > 0 && isWanted) || replica.horizon.isAhead(replica)) {
      // Still catching up, and missing data cannot be compared.
      this.#dueAt = step.now + CATCH_UP_PAUSE_MS;
      return;
    }
    this.#passes += 1;
    if (!isWanted) replica.audits.scrub(replica);
    this.#pass = {
      number: this.#passes,
      startedAt: step.now,
      isExpedited: this.#isExpedited || isWanted,
      heardAt: step.now,
      bytes: 0,
      untried: [],
      isRepaired: false,
    };
    this.#isExpedited = false;
    this.#order(step, this.#pass, { kind: "begin", plan: planOf(replica, this.#pass) });
  }

  #order(step: Step, { number: sweep }: Pass, order: SweepOrder): void {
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
    if (!pass || pass.number !== sweep) return;
    pass.heardAt = step.now;
    switch (news.kind) {
      case "stretch":
        this.#read(replica, step, pass, news);
        return;
      case "lacks":
        this.repairs.want(replica, step, news.change);
        return;
      case "reached":
        if (!this.repairs.hasDamage) this.#report(replica, step, news.isBroken);
        this.#isProven = !this.repairs.hasDamage && !news.isBroken && replica.store.clusters.isWanted();
        this.#end(replica, step);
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
    this.#order(step, pass, { kind: "take", again, supplied: this.#found });
    this.#found = undefined;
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
    const sent = batches.find((batch) => batch.some(({ ticket }) => ticket.body.requestId === wanted.requestId));
    const [found] = replica.erasures.intactOf(replica, step, sent ? [sent] : []);
    if (found && summarize(replica.hasher, found).digest === wanted.digest) this.repairs.found(found);
  }

  /** A journal that does not lead to the state is reported with a checksum that no state has. */
  #report({ store, stream, journal, masters }: Replica, step: Step, isBroken: boolean): void {
    const { size, checksum } = store.objects.verified;
    const { appliedThrough } = stream;
    const content = {
      identity: journal.identity,
      appliedThrough,
      objects: size,
      checksum: isBroken ? ZERO_DIGEST : checksum.digest,
    };
    for (const master of masters) put(step, send("state-master", master, { kind: "checksums", ...content }));
  }
}

function planOf(replica: Replica, { isExpedited }: Pass): SweepPlan {
  const { journal, store, configuration } = replica;
  const { scrubPeriodMs, scrubBytesPerSecond = SETTING_DEFAULTS.scrubBytesPerSecond } = configuration;
  const keeps = store.clusters.kept();
  return {
    through: journal.next,
    heads: store.clusters.heads(),
    ...sourcesOf(replica),
    ...(keeps && { keeps }),
    ...(!isExpedited && scrubPeriodMs !== undefined && { withinMs: scrubPeriodMs }),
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
