/**
 * Restricts the application's threads: their number is limited, they have no environment, each has a bounded heap, and
 * they are terminated when the execution that started them finishes. A thread gets no Node options, because any
 * option takes it out of the permission model.
 */
import { setEnvironmentData, Worker, type WorkerOptions } from "node:worker_threads";
import { currentExecution, EXECUTION_DATA, noteAttempt, watchThreads } from "./attempts.ts";
import { refusal } from "./denials.ts";
import { restoreHeapFlag } from "./heap-flag.ts";
import { THREAD_CODE_MEGABYTES, THREADS_MAX } from "./thread-limits.ts";

const HEAP_MEGABYTES_MAX = 256;

const live = new Map<Worker, string | null>();

/** Terminates the threads that an execution left running. */
export function endThreadsOf(execution: string): void {
  for (const [thread, owner] of live) if (owner === execution) void thread.terminate();
}

/** Only what is known to be harmless, as own properties: a polluted prototype adds nothing. */
function confinedOptions(given: WorkerOptions): WorkerOptions {
  const heap = Number(given.resourceLimits?.maxOldGenerationSizeMb);
  const { stackSizeMb, maxYoungGenerationSizeMb } = given.resourceLimits ?? {};
  const { eval: isCode, workerData, transferList, name, argv, stdin, stdout, stderr, trackUnmanagedFds } = given;
  return Object.assign(Object.create(null) as WorkerOptions, {
    eval: isCode,
    workerData,
    transferList,
    name,
    argv,
    stdin,
    stdout,
    stderr,
    trackUnmanagedFds,
    env: {},
    execArgv: undefined,
    resourceLimits: Object.assign(Object.create(null) as object, {
      maxOldGenerationSizeMb: heap > 0 ? Math.min(heap, HEAP_MEGABYTES_MAX) : HEAP_MEGABYTES_MAX,
      codeRangeSizeMb: THREAD_CODE_MEGABYTES,
      ...(stackSizeMb === undefined ? {} : { stackSizeMb }),
      ...(maxYoungGenerationSizeMb === undefined ? {} : { maxYoungGenerationSizeMb }),
    }),
  });
}

function refuseUnconfined(given: WorkerOptions): void {
  const what = live.size >= THREADS_MAX ? `more than ${THREADS_MAX}` : given.execArgv ? "execArgv" : undefined;
  if (what === undefined) return;
  noteAttempt("thread", what);
  throw refusal(`thread: ${what}`);
}

/** Replaces the constructor in `node:worker_threads`. */
export function confinedWorkerClass(): typeof Worker {
  const Original = Worker;
  function Confined(this: unknown, filename: string | URL, options?: WorkerOptions): Worker {
    if (new.target === undefined) throw new TypeError("Class constructor Worker cannot be invoked without 'new'");
    const given = options ?? {};
    refuseUnconfined(given);
    watchThreads();
    restoreHeapFlag();
    const execution = currentExecution();
    setEnvironmentData(EXECUTION_DATA, execution ?? undefined);
    const thread = Reflect.construct(Original, [filename, confinedOptions(given)], new.target) as Worker;
    live.set(thread, execution);
    thread.once("exit", () => live.delete(thread));
    return thread;
  }
  Object.defineProperty(Confined, "name", { value: "Worker" });
  Confined.prototype = Original.prototype;
  Object.setPrototypeOf(Confined, Object.getPrototypeOf(Original) as object);
  // Instances must not expose the unrestricted constructor.
  Object.defineProperty(Original.prototype, "constructor", { value: Confined, configurable: true, writable: true });
  return Confined as unknown as typeof Worker;
}
