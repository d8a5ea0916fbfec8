/** One thread with one set of handlers. It is restarted when a job does not return or kills it. */
import { Worker } from "node:worker_threads";
import type { Execution, ExecutionJob } from "./jobs.ts";
import type { WorkerData, WorkerMessage } from "./worker-entry.ts";

/** Limits are CPU time, so that a busy machine does not change the report. */
const JOB_LIMIT_MS = 1_000;
/** For loading the handlers and for receiving a list of jobs. */
const PREPARE_LIMIT_MS = 15_000;
/** A handler that awaits something that never happens uses no CPU. */
const IDLE_LIMIT_MS = 10_000;
const POLL_MS = 100;
const MEMORY_MEGABYTES = 256;
/** After this many jobs of one list did not return, the rest of that list is not tried. */
const HANGS_MAX = 2;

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
  #onMessage: (message: WorkerMessage) => void = () => {};
  #onEnd: () => void = () => {};

  constructor(file: string, data: WorkerData) {
    this.#file = file;
    this.#data = data;
  }

  async run(jobs: readonly ExecutionJob[]): Promise<Execution[]> {
    const done: Execution[] = [];
    for (let hangs = 0; done.length < jobs.length; hangs++) {
      if (hangs < HANGS_MAX) done.push(...(await this.#runSome(jobs.slice(done.length))));
      if (done.length === jobs.length) break;
      done.push({ kind: "hung" });
    }
    return done;
  }

  async close(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.terminate();
  }

  /** Results in job order; fewer than the jobs if one hung. */
  #runSome(jobs: readonly ExecutionJob[]): Promise<Execution[]> {
    const isNew = this.#thread === undefined;
    this.#thread ??= this.#start();
    const thread = this.#thread;
    return new Promise((resolve) => {
      const done: Execution[] = [];
      let isOverdue = limitOf(thread, PREPARE_LIMIT_MS);
      const poll = setInterval(() => isOverdue() && end(), POLL_MS);
      const end = (): void => {
        clearInterval(poll);
        this.#onMessage = this.#onEnd = () => {};
        if (done.length === jobs.length) resolve(done);
        else void this.close().then(() => resolve(done));
      };
      this.#onEnd = end;
      this.#onMessage = (message) => {
        if (message === "ready") thread.postMessage(jobs);
        else if (message !== "received") done.push(message);
        if (done.length === jobs.length) end();
        else isOverdue = limitOf(thread, message === "ready" ? PREPARE_LIMIT_MS : JOB_LIMIT_MS);
      };
      if (!isNew) thread.postMessage(jobs);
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
      if (this.#thread === thread) this.#onEnd();
    };
    thread.on("message", (message: WorkerMessage) => {
      if (this.#thread === thread) this.#onMessage(message);
    });
    thread.on("error", ended);
    thread.on("exit", ended);
    return thread;
  }
}
