/**
 * Queries to other servers, matched to their responses by a unique id. A query that gets no response yields undefined.
 */
import { randomUUID } from "node:crypto";

const OPEN_MAX = 1_000;

export class Questions<Answer> {
  readonly #open = new Map<string, (answer: Answer | undefined) => void>();

  ask(
    timeoutMs: number,
    query: string = randomUUID(),
  ): { readonly query: string; readonly answer: Promise<Answer | undefined> } {
    const answer = new Promise<Answer | undefined>((resolve) => {
      const timer = setTimeout(() => this.answer(query, undefined), timeoutMs);
      this.#open.set(query, (value) => {
        clearTimeout(timer);
        resolve(value);
      });
    });
    if (this.#open.size > OPEN_MAX) {
      const [oldest] = this.#open.keys();
      if (oldest !== undefined) this.answer(oldest, undefined);
    }
    return { query, answer };
  }

  /** Ignored if the query is unknown or has timed out. */
  answer(query: string, value: Answer | undefined): void {
    const resolve = this.#open.get(query);
    this.#open.delete(query);
    resolve?.(value);
  }
}
