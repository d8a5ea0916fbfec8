/** Prints each step of a long command, and every few seconds how far the current step has got. */

const PERIOD_MS = 3_000;

export const megabytes = (bytes: number): string => (bytes / 1_000_000).toFixed(1);

export class Progress {
  /** Prints a line at once. */
  readonly print: (line: string) => void;
  readonly #timer: NodeJS.Timeout;
  #step: string;
  #startedAt = performance.now();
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
    this.#doneBytes = 0;
    this.#totalBytes = totalBytes;
    this.#timer.refresh();
    this.print(text);
  }

  add(bytes: number): void {
    this.#doneBytes += bytes;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #report(): void {
    const total = this.#totalBytes === undefined ? "" : ` of ${megabytes(this.#totalBytes)}`;
    const amount = this.#doneBytes === 0 ? "" : `${megabytes(this.#doneBytes)}${total} MB, `;
    this.print(`${this.#step}: ${amount}${Math.round((performance.now() - this.#startedAt) / 1_000)} s`);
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
