/** Prints each step of a long command, and every few seconds how far the current step has got. */
import { Countdown, timeLeftClause } from "@redoubt/shared";
import type { RunProgress } from "../archive/backup-records.ts";

const PERIOD_MS = 3_000;

export const megabytes = (bytes: number): string => (bytes / 1_000_000).toFixed(1);

export class Progress {
  /** Prints a line at once. */
  readonly print: (line: string) => void;
  /** Called at the start of a step whose size is known, and with each of its reports. */
  onReport: ((progress: RunProgress) => void) | undefined;
  readonly #timer: NodeJS.Timeout;
  #step: string;
  #startedAt = performance.now();
  #countdown = new Countdown();
  #doneBytes = 0;
  #totalBytes: number | undefined;

  /** @param firstStep printed only if it takes long */
  constructor(print: (line: string) => void, firstStep = "starting") {
    this.#step = firstStep;
    this.print = print;
    this.#timer = setInterval(() => this.#report(), PERIOD_MS).unref();
  }

  step(text: string, totalBytes?: number): void {
    this.#step = text;
    this.#startedAt = performance.now();
    this.#countdown = new Countdown();
    this.#doneBytes = 0;
    this.#totalBytes = totalBytes;
    this.#timer.refresh();
    this.print(text);
    this.#publish();
  }

  /**
   * Names the next part of a step, whose bytes go on counting.
   * @param remainingBytes corrects an estimated total
   */
  continueWith(text: string, remainingBytes?: number): void {
    this.#step = text;
    if (remainingBytes !== undefined) {
      this.#totalBytes = this.#doneBytes + remainingBytes;
      // The countdown would take the correction for a change of pace.
      this.#countdown = new Countdown();
    }
    this.print(text);
  }

  /** How much of the current step is done, from 0 to 1. */
  get share(): number {
    return this.#totalBytes ? Math.min(1, this.#doneBytes / this.#totalBytes) : 0;
  }

  add(bytes: number): void {
    this.#doneBytes += bytes;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #publish(): RunProgress | undefined {
    if (this.#totalBytes === undefined) return undefined;
    const doneBytes = this.#doneBytes;
    const leftBytes = Math.max(0, this.#totalBytes - doneBytes);
    const { leftMs } = this.#countdown.note(leftBytes, performance.now());
    const progress = { step: this.#step, doneBytes, totalBytes: doneBytes + leftBytes, leftMs };
    this.onReport?.(progress);
    return progress;
  }

  #report(): void {
    const { totalBytes, leftMs = null } = this.#publish() ?? {};
    const total = totalBytes === undefined ? "" : ` of ${megabytes(totalBytes)}`;
    const left = timeLeftClause(leftMs);
    const amount = this.#doneBytes === 0 ? "" : `${megabytes(this.#doneBytes)}${total} MB, `;
    this.print(`${this.#step}: ${amount}${Math.round((performance.now() - this.#startedAt) / 1_000)} s${left}`);
  }
}

export async function withProgress<Value>(
  print: (line: string) => void,
  work: (progress: Progress) => Promise<Value>,
  firstStep?: string,
): Promise<Value> {
  const progress = new Progress(print, firstStep);
  try {
    return await work(progress);
  } finally {
    progress.close();
  }
}
