/**
 * Runs backtests. The regulator only serves its logged requests, a page at a time with pauses between them. The manager
 * does the matching, so a slow rule delays no request. Results are kept in memory.
 */
import { randomUUID } from "node:crypto";
import { setImmediate, setTimeout } from "node:timers/promises";
import type { BacktestedRequest, InputPage } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { Backtest, BacktestTally } from "./types.ts";

/** Backtests that run at once. @limit Screening rules */
const BACKTESTS_RUNNING_MAX = 2;
/** Time after which a backtest fails. @limit Screening rules */
const BACKTEST_TIMEOUT_MS = 5 * 60_000;
/** Matches that a backtest lists per log. All are counted. @limit Screening rules */
const BACKTEST_MATCHES_MAX = 100;
const KEPT_MAX = 50;
const PAGE_PAUSE_MS = 10;
/** The manager's other work runs at least this often. */
const SLICE_MS = 10;

export interface BacktestOrder {
  readonly subject: string;
  /** Called for both logs together, in order of time. It may report a failed evaluation. */
  readonly matches: (request: BacktestedRequest, reportError: (cause: string) => void) => boolean;
  /** Awaited before the state becomes `done`. */
  readonly onDone?: (result: Backtest) => void | Promise<void>;
}

export type ReadInputs = (log: "L1" | "L2", after: string) => Promise<InputPage>;

const emptyTally = (): BacktestTally => ({ total: 0, scanned: 0, matched: 0, senders: 0, since: null, matches: [] });

export class Backtests {
  readonly #read: ReadInputs;
  readonly #onFault: (error: unknown) => void;
  readonly #runs = new Map<string, { readonly result: Backtest; readonly ended: Promise<void> }>();

  constructor(read: ReadInputs, onFault: (error: unknown) => void) {
    this.#read = read;
    this.#onFault = onFault;
  }

  start(order: BacktestOrder, startedBy: string): Backtest {
    const results = [...this.#runs.values()].map(({ result }) => result);
    const ended = results.filter(({ state }) => state !== "running");
    if (results.length - ended.length >= BACKTESTS_RUNNING_MAX)
      throw new AdministrationError(
        "refused",
        `${BACKTESTS_RUNNING_MAX} backtests are already running; wait for one of them, or cancel it.`,
      );
    for (const { backtestId } of ended.slice(0, -KEPT_MAX)) this.#runs.delete(backtestId);
    const result: Backtest = {
      backtestId: randomUUID(),
      subject: order.subject,
      startedBy,
      startedAt: new Date().toISOString(),
      state: "running",
      error: null,
      verified: emptyTally(),
      quarantined: emptyTally(),
      evaluationErrors: 0,
      firstEvaluationError: null,
    };
    this.#runs.set(result.backtestId, { result, ended: this.#run(order, result) });
    return structuredClone(result);
  }

  get(backtestId: string): Backtest {
    return structuredClone(this.#find(backtestId).result);
  }

  /** A backtest that has ended keeps its state. */
  cancel(backtestId: string): Backtest {
    const { result } = this.#find(backtestId);
    if (result.state === "running") result.state = "cancelled";
    return structuredClone(result);
  }

  async finished(backtestId: string): Promise<Backtest> {
    const { result, ended } = this.#find(backtestId);
    await ended;
    return structuredClone(result);
  }

  #find(backtestId: string) {
    const run = this.#runs.get(backtestId);
    if (run) return run;
    const message = `There is no such backtest. The manager keeps the last ${KEPT_MAX} until it restarts.`;
    throw new AdministrationError("not-found", message, "backtestId");
  }

  async #run(order: BacktestOrder, result: Backtest): Promise<void> {
    try {
      await scan(order, result, this.#read);
      if (result.state !== "running") return;
      await order.onDone?.({ ...structuredClone(result), state: "done" });
      result.state = "done";
    } catch (error) {
      const isExpected = error instanceof AdministrationError;
      if (!isExpected) this.#onFault(error);
      if (result.state !== "running") return;
      result.state = "failed";
      result.error = isExpected ? error.message : "Internal error; see the manager's log.";
    }
  }
}

/** Merges the two logs by time, because a rate depends on the requests of both. */
async function scan({ matches }: BacktestOrder, result: Backtest, read: ReadInputs): Promise<void> {
  const verified = new LogReader(read, "L2", result.verified);
  const quarantined = new LogReader(read, "L1", result.quarantined);
  const reportError = (cause: string): void => {
    result.evaluationErrors++;
    result.firstEvaluationError ??= cause;
  };
  const startedAt = performance.now();
  let sliceAt = startedAt;
  while (result.state === "running") {
    if (verified.needsPage) await verified.readPage();
    if (quarantined.needsPage) await quarantined.readPage();
    const isVerifiedOlder = (verified.next?.at ?? Infinity) <= (quarantined.next?.at ?? Infinity);
    const reader = isVerifiedOlder ? verified : quarantined;
    if (!reader.next || result.state !== "running") return;
    reader.record(reader.next, matches(reader.next, reportError));
    if (performance.now() - sliceAt < SLICE_MS) continue;
    await setImmediate();
    sliceAt = performance.now();
    if (sliceAt - startedAt > BACKTEST_TIMEOUT_MS)
      throw new AdministrationError("refused", "The backtest timed out: the expression is too slow on these requests.");
  }
}

class LogReader {
  readonly #read: ReadInputs;
  readonly #log: "L1" | "L2";
  readonly #tally: BacktestTally;
  readonly #senders = new Set<string>();
  #page: InputPage | undefined;
  #index = 0;

  constructor(read: ReadInputs, log: "L1" | "L2", tally: BacktestTally) {
    this.#read = read;
    this.#log = log;
    this.#tally = tally;
  }

  /** Requests that complete during the backtest are left out, so that it ends under any load. */
  get next(): BacktestedRequest | undefined {
    return this.#tally.scanned < this.#tally.total ? this.#page?.requests[this.#index] : undefined;
  }

  get needsPage(): boolean {
    return !this.#page || (this.#index >= this.#page.requests.length && this.#tally.scanned < this.#tally.total);
  }

  async readPage(): Promise<void> {
    const previous = this.#page;
    if (previous) await setTimeout(PAGE_PAUSE_MS);
    const page = await this.#read(this.#log, previous?.cursor ?? "");
    if (previous && page.epoch !== previous.epoch)
      throw new AdministrationError("unavailable", "The traffic regulator restarted; run the backtest again.");
    if (!previous) this.#tally.total = page.total;
    // The rest has left the log in the meantime.
    if (page.requests.length === 0) this.#tally.total = this.#tally.scanned;
    this.#page = page;
    this.#index = 0;
  }

  record({ requestId, operation, clientId, address, at }: BacktestedRequest, isMatch: boolean): void {
    const tally = this.#tally;
    this.#index++;
    tally.scanned++;
    tally.since ??= new Date(at).toISOString();
    if (!isMatch) return;
    tally.matched++;
    tally.senders = this.#senders.add(clientId).size;
    tally.matches.unshift({ requestId, operation, client: clientId, address, at: new Date(at).toISOString() });
    tally.matches.length = Math.min(tally.matches.length, BACKTEST_MATCHES_MAX);
  }
}
