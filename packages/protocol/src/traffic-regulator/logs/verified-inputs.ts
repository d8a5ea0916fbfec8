/** The inputs of the most recent verified requests, for backtests. L2 itself keeps only replies. */
import {
  ByteReader,
  ByteWriter,
  type Digest,
  isSystemPrincipal,
  type LoggedInput,
  type RequestId,
} from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import type { AdmittedRecord } from "../types.ts";

/** Verified requests whose inputs the regulator keeps in memory for backtests. @limit Screening rules */
const BACKTEST_REQUESTS_MAX = 50_000;
/** Characters of those inputs. @limit Screening rules */
const BACKTEST_CHARACTERS_MAX = 32 * 1024 * 1024;
/** Checkpoints are frequent, so they hold only the newest inputs. */
const SAVED_MAX = 2_000;
const SAVED_CHARACTERS_MAX = 512 * 1024;
/** A page is packed at either size. */
const PAGE_INPUTS = 64;
const PAGE_CHARACTERS = 32 * 1024;

type Fields = [RequestId, clientId: string, address: string, operation: string, Digest, at: number];

/** Consecutive inputs. They are packed outside the heap, which would add room for garbage in proportion to them. */
interface Page {
  /** The position of its first input. */
  readonly first: number;
  /** Of each input's text. */
  readonly lengths: number[];
  content: LoggedInput[] | Uint8Array;
}

function pack(inputs: readonly LoggedInput[], characters: number): Uint8Array {
  const writer = new ByteWriter(3 * characters + 1_024 * inputs.length, "brief");
  for (const { requestId, clientId, address, operation, inputDigest, at, inputText } of inputs)
    writer.text(JSON.stringify([requestId, clientId, address, operation, inputDigest, at])).text(inputText);
  const bytes = writer.finish().slice();
  writer.giveBack();
  return bytes;
}

function inputsOf({ content, lengths }: Page): readonly LoggedInput[] {
  if (Array.isArray(content)) return content;
  const reader = new ByteReader(content);
  return lengths.map(() => {
    const [requestId, clientId, address, operation, inputDigest, at] = JSON.parse(reader.text()) as Fields;
    return { requestId, clientId, address, operation, inputText: reader.text(), inputDigest, at };
  });
}

export class VerifiedInputs {
  /** Only the last one can be unpacked. The first may begin with inputs that have been dropped. */
  #pages: Page[] = [];
  #first = 0;
  #end = 0;
  #characters = 0;
  #unpackedCharacters = 0;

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
    if (!Array.isArray(this.#pages.at(-1)?.content)) {
      this.#pages.push({ first: this.#end, lengths: [], content: [] });
      this.#unpackedCharacters = 0;
    }
    const page = this.#pages.at(-1) as Page;
    const inputs = page.content as LoggedInput[];
    inputs.push(input);
    page.lengths.push(inputText.length);
    this.#end++;
    this.#characters += inputText.length;
    this.#unpackedCharacters += inputText.length;
    if (inputs.length >= PAGE_INPUTS || this.#unpackedCharacters >= PAGE_CHARACTERS)
      page.content = pack(inputs, this.#unpackedCharacters);
    while (this.#end - this.#first > BACKTEST_REQUESTS_MAX || this.#characters > BACKTEST_CHARACTERS_MAX)
      this.#dropOldest();
  }

  /** The others close up toward the end, so a backtest that is reading them may see some twice. */
  erase(isErased: (input: LoggedInput) => boolean): void {
    const kept = [...this.from(0)].filter((input) => !isErased(input));
    this.#pages = [];
    this.#characters = 0;
    this.#first = this.#end -= kept.length;
    this.restore(kept);
  }

  #dropOldest(): void {
    const { first, lengths } = this.#pages[0] as Page;
    this.#characters -= lengths[this.#first++ - first] as number;
    if (this.#first === first + lengths.length) this.#pages.shift();
  }

  /** Oldest first. */
  *from(position: number): Iterable<LoggedInput> {
    const start = Math.max(position, this.#first);
    for (const page of this.#pages)
      if (page.first + page.lengths.length > start) yield* inputsOf(page).slice(Math.max(0, start - page.first));
  }

  export(): LoggedInput[] {
    const oldest = Math.max(this.#first, this.#end - SAVED_MAX);
    let [start, characters] = [this.#end, 0];
    for (const { lengths } of this.#pages.toReversed())
      for (const length of lengths.toReversed()) {
        characters += length;
        if (start === oldest || characters > SAVED_CHARACTERS_MAX) return [...this.from(start)];
        start--;
      }
    return [...this.from(start)];
  }

  restore(inputs: readonly LoggedInput[]): void {
    for (const input of inputs) this.#push(input);
  }
}
