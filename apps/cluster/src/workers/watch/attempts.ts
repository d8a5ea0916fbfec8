/**
 * Records sandbox violations by application code, with the execution that caused them. The main thread passes them to
 * the worker's entry module; other threads send them over a channel. This runs in the application's memory, so it is
 * best effort: hostile code can disable it, and nothing depends on it (ADR 0015).
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { BroadcastChannel, getEnvironmentData, isMainThread } from "node:worker_threads";
import type { AttemptAct } from "@redoubt/shared";

export interface WatchedAttempt {
  readonly act: AttemptAct;
  readonly target: string;
  /** Name of the execution; null outside of any. */
  readonly execution: string | null;
}

export type AttemptListener = (attempt: WatchedAttempt) => void;

const CHANNEL = "redoubt.attempts";
export const EXECUTION_DATA = "redoubt.execution";
const TARGET_LENGTH_MAX = 200;
/** The most distinct violations reported per execution, and in total before a listener is attached. */
const ATTEMPTS_MAX = 16;
const EXECUTIONS_MAX = 256;
const WAITING_MAX = 64;

const executions = new AsyncLocalStorage<string>();
const inherited: unknown = isMainThread ? undefined : getEnvironmentData(EXECUTION_DATA);
/** Execution → the violations already reported for it. */
const reported = new Map<string, Set<string>>();
let waiting: WatchedAttempt[] = [];
let listener: AttemptListener | undefined = isMainThread ? undefined : reportProcess();
let channelToThreads: BroadcastChannel | undefined;

/** The execution this code runs for, null outside of any. */
export function currentExecution(): string | null {
  return executions.getStore() ?? (typeof inherited === "string" ? inherited : null);
}

export const runWithin = <Result>(execution: string, work: () => Result): Result => executions.run(execution, work);

/** Reports each violation once per execution, however often it is repeated. */
export function noteAttempt(act: AttemptAct, target: string, execution: string | null = currentExecution()): void {
  const short = target.slice(0, TARGET_LENGTH_MAX);
  if (!isNew(execution ?? "", `${act} ${short}`)) return;
  const attempt = { act, target: short, execution };
  if (listener) listener(attempt);
  else if (waiting.length < WAITING_MAX) waiting.push(attempt);
}

function isNew(execution: string, attempt: string): boolean {
  const known = reported.get(execution) ?? new Set();
  if (known.has(attempt) || known.size >= ATTEMPTS_MAX) return false;
  known.add(attempt);
  reported.set(execution, known);
  if (reported.size > EXECUTIONS_MAX) {
    const [oldest] = reported.keys();
    if (oldest !== undefined) reported.delete(oldest);
  }
  return true;
}

/** Attaches the entry module's listener, and first passes it the violations recorded so far. */
export function listenForAttempts(take: AttemptListener): void {
  listener = take;
  for (const attempt of waiting) take(attempt);
  waiting = [];
}

/** Makes the main thread listen for its threads' violations. Call before the first thread is started. */
export function watchThreads(): void {
  if (!isMainThread || channelToThreads) return;
  channelToThreads = new BroadcastChannel(CHANNEL);
  channelToThreads.onmessage = (message) => {
    const { act, target, execution } = (message as { data: WatchedAttempt }).data;
    noteAttempt(act, String(target), execution);
  };
  channelToThreads.unref();
}

function reportProcess(): AttemptListener {
  const channel = new BroadcastChannel(CHANNEL);
  channel.unref();
  return (attempt) => channel.postMessage(attempt);
}
