/** What an application writes with `console`: captured in the worker, and limited there and again in the execution server. */
import { Console } from "node:console";
import { Writable } from "node:stream";

export const OUTPUT_LENGTH_MAX = 4_000;
export const OUTPUTS_PER_SECOND_MAX = 100;
const DROPPED = `more than ${OUTPUTS_PER_SECOND_MAX} messages in one second; the rest are dropped`;

export class OutputBudget {
  #sinceMs = Number.NEGATIVE_INFINITY;
  #count = 0;

  /** The text to pass on, shortened if need be. The first one too many becomes a notice, later ones undefined. */
  take(text: string, nowMs: number = performance.now()): string | undefined {
    if (nowMs - this.#sinceMs >= 1_000) [this.#sinceMs, this.#count] = [nowMs, 0];
    if (++this.#count > OUTPUTS_PER_SECOND_MAX) return this.#count === OUTPUTS_PER_SECOND_MAX + 1 ? DROPPED : undefined;
    return text.length > OUTPUT_LENGTH_MAX ? `${text.slice(0, OUTPUT_LENGTH_MAX - 1)}…` : text;
  }
}

/** From now on every method of `console` calls `onOutput` before it returns, so a handler that hangs loses nothing. */
export function captureConsole(onOutput: (text: string) => void): void {
  const budget = new OutputBudget();
  const stream = new Writable({ decodeStrings: false });
  stream.write = (chunk: unknown): boolean => {
    const text = budget.take(String(chunk).replace(/\n$/, ""));
    if (text !== undefined) onOutput(text);
    return true;
  };
  Object.assign(console, new Console({ stdout: stream, colorMode: false, ignoreErrors: false }));
}
