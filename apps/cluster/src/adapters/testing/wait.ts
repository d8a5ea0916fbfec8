/** Lets tests wait for a condition instead of a fixed time. */
import { setTimeout as pause } from "node:timers/promises";

/** Resolves as soon as `condition` is true (polled every 5 ms); rejects after `timeoutMs` naming what was awaited. */
export async function waitUntil(
  condition: () => boolean | Promise<boolean>,
  what: string,
  timeoutMs = 10_000,
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!(await condition())) {
    if (performance.now() > deadline) throw new Error(`waited ${timeoutMs} ms in vain for: ${what}`);
    await pause(5);
  }
}

/** A promise and the function that resolves it. */
export function deferred<Value = void>(): [Promise<Value>, (value: Value) => void] {
  const { promise, resolve } = Promise.withResolvers<Value>();
  return [promise, resolve];
}
