/** The thread that runs handlers. It is restarted when a job does not return or kills it. */
import { Worker } from "node:worker_threads";
import { type Execution, type ExecutionJob, HANGS_MAX } from "../cases/jobs.ts";
import { OverlaySender } from "./overlays.ts";
import type { Batch, Variant, WorkerData, WorkerMessage } from "./worker-entry.ts";

/** Limits are CPU time, so that a busy machine does not change the report. */
const JOB_LIMIT_MS = 1_000;
/** For loading the handlers and for receiving a list of jobs. */
const PREPARE_LIMIT_MS = 15_000;
/** A handler that awaits something that never happens uses no CPU. */
const IDLE_LIMIT_MS = 10_000;
const POLL_MS = 100;
const MEMORY_MEGABYTES = 256;
/** Modules are never unloaded, so the thread is replaced before they fill this share of its memory. */
const HEAP_SHARE_MAX = 0.6;

/** Returns a test of whether the thread has used up `cpuMs`, or has been idle for too long, since this call. */
function limitOf(thread: Worker, cpuMs: number): () => boolean {
  const cpuBefore = process.cpuUsage();
  const idleBefore = thread.performance.eventLoopUtilization().idle;
  return () => {
    const { user, system } = process.cpuUsage(cpuBefore);
    const idleMs = thread.performance.eventLoopUtilization().idle - idleBefore;
    return (user + system) / 1_000 > cpuMs || idleMs > IDLE_LIMIT_MS;
  };
}

export class HandlerThread {
  readonly #file: string;
  readonly #data: WorkerData;
  #thread: Worker | undefined;
  #overlays = new OverlaySender();
  #loaded: Variant | undefined;
  #heapBytes = 0;
  #onMessage: (message: WorkerMessage) => void = () => {};
  #onEnd: () => void = () => {};

  constructor(file: string, data: WorkerData) {
    this.#file = file;
    this.#data = data;
  }

  /** Loads the variant unless it is the same object as in the previous call. */
  async run(jobs: readonly ExecutionJob[], variant: Variant): Promise<Execution[]> {
    if (variant !== this.#loaded && this.#heapBytes > MEMORY_MEGABYTES * 2 ** 20 * HEAP_SHARE_MAX) await this.close();
    const done: Execution[] = [];
    for (let hangs = 0; done.length < jobs.length; hangs++) {
      if (hangs < HANGS_MAX) done.push(...(await this.#runSome(jobs.slice(done.length), variant)));
      if (done.length === jobs.length) break;
      done.push({ kind: "hung" });
    }
    return done;
  }

  async close(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    this.#overlays = new OverlaySender();
    this.#loaded = undefined;
    await thread?.terminate();
  }

  /** Results in job order; fewer than the jobs if one hung. */
  #runSome(jobs: readonly ExecutionJob[], variant: Variant): Promise<Execution[]> {
    this.#thread ??= this.#start();
    const thread = this.#thread;
    return new Promise((resolve) => {
      const done: Execution[] = [];
      let isOverdue = limitOf(thread, PREPARE_LIMIT_MS);
      let hasProgressed = false;
      const poll = setInterval(() => {
        if (hasProgressed) isOverdue = limitOf(thread, JOB_LIMIT_MS);
        else if (isOverdue()) end();
        hasProgressed = false;
      }, POLL_MS);
      const end = (): void => {
        clearInterval(poll);
        this.#onMessage = this.#onEnd = () => {};
        if (done.length === jobs.length) resolve(done);
        else void this.close().then(() => resolve(done));
      };
      this.#onEnd = end;
      this.#onMessage = (message) => {
        if (message.kind === "received") this.#heapBytes = message.heapBytes;
        else done.push(message);
        if (done.length === jobs.length) end();
        hasProgressed = true;
      };
      const load = variant === this.#loaded ? undefined : variant;
      this.#loaded = variant;
      thread.postMessage({ jobs: jobs.map((job) => this.#overlays.post(job)), load } satisfies Batch);
    });
  }

  #start(): Worker {
    const thread = new Worker(this.#file, {
      workerData: this.#data,
      env: {},
      execArgv: [],
      stdout: true,
      stderr: true,
      resourceLimits: { maxOldGenerationSizeMb: MEMORY_MEGABYTES },
    });
    const ended = (): void => {
      if (this.#thread !== thread) return;
      this.#onEnd();
      void this.close();
    };
    thread.on("message", (message: WorkerMessage) => {
      if (this.#thread === thread) this.#onMessage(message);
    });
    thread.on("error", ended);
    thread.on("exit", ended);
    return thread;
  }
}
