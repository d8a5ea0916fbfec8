/**
 * Runs acceptance tests in a thread that can be killed. A test that times out or runs out of memory gets the verdict
 * `unable` (docs/internals/protocol.md §3). The thread is then replaced, and queued tests run again. Derived reads share
 * the thread and its limits.
 */
import { realpathSync } from "node:fs";
import { inspect } from "node:util";
import { Worker } from "node:worker_threads";
import {
  type AcceptanceOutcome,
  type CheckFailure,
  type ReadOutcome,
  recordOfStored,
  type StoredRead,
  type StoredRecord,
  type Violation,
} from "@redoubt/application/internal";
import type { AcceptanceTestEffect, DerivedOutcome } from "@redoubt/protocol";
import { READ_ENDED_THREAD, type Verdict } from "@redoubt/shared";
import { threadWaitedMs } from "../adapters/supervisor/index.ts";
import type { LoadedApplication } from "../applications/load-application.ts";
import type { AcceptanceReady, AcceptanceWorkerData } from "./acceptance-worker-entry.ts";
import { ACCEPTANCE_WORKER, WORKERS_FOLDER } from "./start/worker-programs.ts";
import { type PostedTests, postedTest } from "./test-messages/posted-tests.ts";
import { SentVersions } from "./test-messages/thread-versions.ts";

export interface AcceptanceWorkerOptions {
  readonly application: LoadedApplication;
  readonly onVerdict: (id: string, verdict: Verdict) => void;
  /** A test or a derived read has passed only because a policy is not enforced. */
  readonly onReported?: (stored: StoredRecord & { readonly requestId?: string }, violation: Violation) => void;
  /** A refusal has counted an object of this type as absent, because its caller may not read it. */
  readonly onUnreadable?: (stored: StoredRecord & { readonly requestId?: string }, type: string) => void;
  /** The timeout of one test, excluding time that its thread waits for a CPU; default 500. */
  readonly timeLimitMs?: number;
  readonly memoryMegabytes?: number;
  /** Tests handed over at once; default 64. No verdict is reported before the last of them. */
  readonly batchMax?: number;
  /** The test program that an earlier release put into the bundle, to run instead of the installation's. */
  readonly storedProgram?: string;
}

export type FindLeak = (determined?: readonly string[]) => CheckFailure | undefined;

export type Tested = StoredRecord & Pick<AcceptanceTestEffect, "isPatient" | "isFormer">;

export interface AcceptanceWorker {
  /**
   * Tests a change; the verdict comes by `onVerdict` with the same id, never within this call.
   * @param findLeak runs in the host, which has the confidential values, after the application's test has passed
   */
  test(id: string, stored: Tested, findLeak?: FindLeak): void;
  /** Computes the reply of a derived read. `done` is never called within this call. */
  derive(read: StoredRead, done: (outcome: DerivedOutcome) => void): void;
  /** Its thread is loading the application, and tests wait for that. */
  readonly isStarting: boolean;
  /** Terminates the thread. Nothing is reported afterwards. */
  close(): Promise<void>;
}

/** Timeout of one acceptance test. @limit Execution */
const TIME_LIMIT_MS = 500;
/** How many time limits a patient test gets. */
const PATIENT_FACTOR = 4;
/** Loading takes a fraction of a second, but must also be able to finish on a heavily loaded machine. */
const START_LIMIT_MS = 60_000;
/** Heap of an acceptance test worker. @limit Execution */
const MEMORY_MEGABYTES = 128;
/** Little of what a test allocates outlives it. An idle thread uses less. */
const YOUNG_MEGABYTES = 12;
const BATCH_MAX = 64;
/** How many times progress is checked within one time limit. */
const POLLS_PER_LIMIT = 4;

/** The first message of a stored program. */
type StoredReady = "ready" | (AcceptanceReady & { readonly keepsVersions?: true });

interface Test {
  readonly id: string;
  readonly stored: Tested;
  readonly findLeak: FindLeak | undefined;
  /** Both are set for a derived read. */
  readonly scope?: Pick<StoredRead, "results" | "policy">;
  readonly onDerived?: (outcome: DerivedOutcome) => void;
}

export function createAcceptanceWorker(options: AcceptanceWorkerOptions): AcceptanceWorker {
  return new AcceptanceThread(options);
}

class AcceptanceThread implements AcceptanceWorker {
  readonly #options: AcceptanceWorkerOptions;
  readonly #timeLimitMs: number;
  readonly #progress = new Int32Array(new SharedArrayBuffer(4));
  #thread: Worker | undefined;
  #ready = false;
  /** What the thread holds. Undefined for a stored program that takes parsed records. */
  #sent: SentVersions | undefined;
  /** Its folder in /proc. */
  #threadFolder: string | undefined;
  #waiting: Test[] = [];
  /** The batch that the thread is running. */
  #testing: readonly Test[] = [];
  #scheduled = false;
  #watch: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(options: AcceptanceWorkerOptions) {
    this.#options = options;
    this.#timeLimitMs = options.timeLimitMs ?? TIME_LIMIT_MS;
    this.#start();
  }

  get isStarting(): boolean {
    return this.#thread !== undefined && !this.#ready;
  }

  test(id: string, stored: Tested, findLeak?: FindLeak): void {
    this.#enqueue({ id, stored, findLeak });
  }

  derive(read: StoredRead, done: (outcome: DerivedOutcome) => void): void {
    this.#enqueue({
      id: "",
      stored: { ...read, writes: [], reply: "" },
      findLeak: undefined,
      scope: { results: read.results, policy: read.policy },
      onDerived: done,
    });
  }

  #enqueue(test: Test): void {
    this.#waiting.push(test);
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#handOver();
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#waiting = [];
    await this.#stop();
  }

  #start(): void {
    const { directory, contract } = this.#options.application;
    const progress = this.#progress.buffer as SharedArrayBuffer;
    const workerData: AcceptanceWorkerData = { directory: realpathSync(directory), contract, progress };
    const thread = new Worker(this.#options.storedProgram ?? `${WORKERS_FOLDER}/${ACCEPTANCE_WORKER}`, {
      workerData,
      env: {},
      execArgv: [],
      stdout: true,
      stderr: true,
      resourceLimits: {
        maxOldGenerationSizeMb: this.#options.memoryMegabytes ?? MEMORY_MEGABYTES,
        maxYoungGenerationSizeMb: YOUNG_MEGABYTES,
      },
    });
    this.#thread = thread;
    this.#ready = false;
    this.#watch = setTimeout(
      () => this.#died(thread, "the acceptance test's thread did not start in time"),
      START_LIMIT_MS,
    );
    thread.on("message", (message: AcceptanceReady | StoredReady | readonly AcceptanceOutcome[]) => {
      if (this.#thread !== thread) return;
      clearTimeout(this.#watch);
      if (message === "ready" || "thread" in message) {
        const ready: Partial<Exclude<StoredReady, "ready">> = message === "ready" ? {} : message;
        this.#ready = true;
        this.#threadFolder = ready.thread;
        this.#sent = !this.#options.storedProgram || ready.keepsVersions ? new SentVersions() : undefined;
      } else this.#report(message);
      this.#handOver();
    });
    thread.on("error", (error) =>
      this.#died(thread, `the acceptance test crashed: ${error instanceof Error ? error.message : inspect(error)}`),
    );
    thread.on("exit", () => this.#died(thread, "the acceptance test's thread exited"));
  }

  #handOver(): void {
    if (this.#closed || this.#testing.length > 0 || this.#waiting.length === 0) return;
    if (!this.#thread) this.#start();
    if (!this.#ready) return;
    this.#testing = this.#waiting.slice(0, this.#options.batchMax ?? BATCH_MAX);
    this.#waiting = this.#waiting.slice(this.#testing.length);
    Atomics.store(this.#progress, 0, 0);
    this.#thread?.postMessage(this.#sent ? this.#postedTests(this.#sent) : this.#parsedRecords());
    this.#watchProgress(0, 0);
  }

  #parsedRecords(): unknown[] {
    return this.#testing.map(({ stored }) => recordOfStored(this.#options.application.contract, stored));
  }

  #postedTests(sent: SentVersions): PostedTests {
    const tests = this.#testing.map(({ stored, scope, findLeak }) => {
      const posted = postedTest(this.#options.application.contract, stored, sent);
      if (findLeak) return Object.assign(posted, { listsDetermined: true });
      return scope ? { ...posted, ...scope } : posted;
    });
    return { tests, versions: sent.takeUpdate() };
  }

  /**
   * Terminates the thread when one record exceeds the time limit, whatever the batch size. Time that the thread waited
   * for a CPU is not counted.
   */
  #watchProgress(index: number, tookMs: number, waitedMs?: number): void {
    clearTimeout(this.#watch);
    const pollMs = this.#timeLimitMs / POLLS_PER_LIMIT;
    this.#watch = setTimeout(() => {
      const current = Atomics.load(this.#progress, 0);
      const waitedNowMs = threadWaitedMs(this.#threadFolder) ?? 0;
      // The first check only takes a baseline; most batches finish before it.
      const ownMs = waitedMs === undefined ? 0 : Math.max(0, pollMs - (waitedNowMs - waitedMs));
      const seenMs = current === index ? tookMs + ownMs : 0;
      const limitMs = this.#timeLimitMs * (this.#testing[current]?.stored.isPatient ? PATIENT_FACTOR : 1);
      if (seenMs < limitMs - 1) return this.#watchProgress(current, seenMs, waitedNowMs);
      if (this.#thread) this.#died(this.#thread, `the acceptance test did not finish within ${limitMs} ms`);
    }, pollMs);
  }

  #report(outcomes: readonly AcceptanceOutcome[]): void {
    const tests = this.#testing;
    this.#testing = [];
    for (const [index, { id, stored, findLeak, onDerived }] of tests.entries()) {
      const outcome = outcomes[index];
      if (!outcome) continue;
      if (outcome.pass && outcome.reported) this.#options.onReported?.(stored, outcome.reported);
      if (outcome.pass && outcome.unreadable) this.#options.onUnreadable?.(stored, outcome.unreadable);
      if (onDerived) {
        onDerived(derivedOutcomeOf(outcome as ReadOutcome));
        continue;
      }
      const failure = outcome.pass ? findLeak?.(outcome.determined) : outcome;
      this.#options.onVerdict(id, failure ? failed(failure) : { kind: "pass" });
    }
  }

  /**
   * The record under test is the one that killed the thread; the others of its batch are tested again. A thread that died
   * before it was ready can test nothing, and a new one is started only for the next test, not in a loop.
   */
  #died(thread: Worker, detail: string): void {
    if (this.#thread !== thread || this.#closed) return;
    const wasReady = this.#ready;
    void this.#stop();
    const tests = wasReady ? this.#testing : this.#waiting.splice(0);
    const culprit = tests[Atomics.load(this.#progress, 0)];
    // Each further read of that operation could cost another thread, so the regulator decides anew what happens to them.
    const isAlike = ({ onDerived, stored }: Test): boolean =>
      onDerived !== undefined && stored.operation === culprit?.stored.operation;
    const isGivenUp = (test: Test): boolean => !wasReady || test === culprit || isAlike(test);
    const all = [...tests, ...this.#waiting];
    this.#testing = [];
    this.#waiting = all.filter((test) => !isGivenUp(test));
    for (const test of all.filter(isGivenUp)) {
      if (!test.onDerived) this.#options.onVerdict(test.id, { kind: "unable", detail });
      else if (wasReady && test === culprit) test.onDerived({ kind: "failed", check: READ_ENDED_THREAD, detail });
      else test.onDerived({ kind: "declined" });
    }
    if (wasReady) this.#start();
  }

  async #stop(): Promise<void> {
    clearTimeout(this.#watch);
    const thread = this.#thread;
    this.#thread = undefined;
    this.#ready = false;
    await thread?.terminate();
  }
}

const derivedOutcomeOf = (outcome: ReadOutcome): DerivedOutcome =>
  outcome.pass
    ? { kind: "reply", text: outcome.text }
    : { kind: "failed", check: outcome.check, detail: outcome.detail };

const failed = ({ check, detail }: { readonly check: string; readonly detail: string }): Verdict => ({
  kind: "fail",
  check,
  detail,
});
