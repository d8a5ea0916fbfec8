/** The inputs of the most recent verified requests, for backtests. L2 itself keeps only replies. */
import { fromUtf8, isSystemPrincipal, type LoggedInput, utf8 } from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import type { AdmittedRecord } from "../types.ts";

/** Verified requests whose inputs the regulator keeps in memory for backtests. @limit Screening rules */
const BACKTEST_REQUESTS_MAX = 50_000;
/** Characters of those inputs. @limit Screening rules */
const BACKTEST_CHARACTERS_MAX = 32 * 1024 * 1024;
/** Checkpoints are frequent, so they hold only the newest inputs. */
const SAVED_MAX = 2_000;
const SAVED_CHARACTERS_MAX = 512 * 1024;
/** A longer text is kept outside the heap, which would add room for garbage in proportion to it. */
const ON_HEAP_CHARACTERS_MAX = 4_096;

interface Kept {
  readonly input: LoggedInput;
  readonly characters: number;
  readonly longText?: Uint8Array;
}

export class VerifiedInputs {
  readonly #ring: (Kept | undefined)[] = [];
  #first = 0;
  #end = 0;
  #characters = 0;

  /** Position of the oldest input. */
  get first(): number {
    return this.#first;
  }

  /** Position after the newest input. */
  get end(): number {
    return this.#end;
  }

  add({ requestId, clientId, address, operation, inputText, inputDigest, admittedAt }: AdmittedRecord): void {
    this.#push({ requestId, clientId, address, operation, inputText, inputDigest, at: admittedAt });
  }

  /** Leaves out the cluster's own requests, which no rule sees. */
  #push(input: LoggedInput): void {
    const { operation, clientId, inputText } = input;
    if (operation.startsWith("$") || operation === GENESIS_OPERATION || isSystemPrincipal(clientId)) return;
    const characters = inputText.length;
    this.#characters += characters;
    while (this.#end - this.#first >= BACKTEST_REQUESTS_MAX || this.#characters > BACKTEST_CHARACTERS_MAX)
      this.#dropOldest();
    this.#ring[this.#end++ % BACKTEST_REQUESTS_MAX] =
      characters > ON_HEAP_CHARACTERS_MAX
        ? { input: { ...input, inputText: "" }, characters, longText: utf8(inputText) }
        : { input, characters };
  }

  /** The others close up toward the end, so a backtest that is reading them may see some twice. */
  erase(isErased: (input: LoggedInput) => boolean): void {
    const kept = [...this.from(0)].filter((input) => !isErased(input));
    while (this.#first < this.#end) this.#dropOldest();
    this.#first = this.#end -= kept.length;
    this.restore(kept);
  }

  #dropOldest(): void {
    this.#characters -= this.#at(this.#first).characters;
    this.#ring[this.#first++ % BACKTEST_REQUESTS_MAX] = undefined;
  }

  #at(position: number): Kept {
    return this.#ring[position % BACKTEST_REQUESTS_MAX] as Kept;
  }

  /** Oldest first. */
  *from(position: number): Iterable<LoggedInput> {
    for (let next = Math.max(position, this.#first); next < this.#end; next++) {
      const { input, longText } = this.#at(next);
      yield longText ? { ...input, inputText: fromUtf8(longText) } : input;
    }
  }

  export(): LoggedInput[] {
    let start = this.#end;
    for (let characters = 0; start > Math.max(this.#first, this.#end - SAVED_MAX); start--) {
      characters += this.#at(start - 1).characters;
      if (characters > SAVED_CHARACTERS_MAX) break;
    }
    return [...this.from(start)];
  }

  restore(inputs: readonly LoggedInput[]): void {
    for (const input of inputs) this.#push(input);
  }
}
