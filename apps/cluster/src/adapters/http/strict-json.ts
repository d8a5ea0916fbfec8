/**
 * A strict parser for clients' JSON (RFC 8259). It rejects duplicate keys, excessive depth, and numbers that a double
 * cannot preserve as written. `JSON.parse` accepts all three silently, and each can make two parsers see different
 * requests. A key named `__proto__` becomes an ordinary own property.
 *
 * A provider's JSON is read with a schema. What that drops is skipped without being built, and only has to be JSON.
 */
import type { KeptFields } from "@redoubt/application/internal";

export interface JsonFault {
  /** Character position in the text, 0 for the first. */
  readonly position: number;
  readonly line: number;
  readonly column: number;
  /** JSON Pointer to the affected value; empty for the whole document. */
  readonly field: string;
  readonly message: string;
  /** The text may be valid, but exceeds a limit of a selection. */
  readonly isTooLarge?: true;
}

type Path = readonly (string | number)[];

export interface Selection {
  readonly kept: KeptFields;
  /** Decides about numbers that a double cannot hold, since only the whole value shows which alternative of a union applies. */
  readonly isKeptAt: (value: unknown) => (path: Path) => boolean;
}

/** Characters of a provider's JSON in the fields that its schema names, in any alternative of a union. @limit Sizes */
const SELECTED_LENGTH_MAX = 1024 * 1024;
const TOO_LARGE = `at most ${SELECTED_LENGTH_MAX} characters expected in the fields that the schema names`;
/** Dropped values in a provider's JSON, which bounds the time to skip them. A run of simple ones counts once. @limit Sizes */
const SKIPPED_VALUES_MAX = 1_000_000;
const TOO_MANY = `at most ${SKIPPED_VALUES_MAX} values expected in the fields that the schema drops`;
const INEXACT_NUMBERS_MAX = 10_000;

export type ParsedJson =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly fault: JsonFault };

/** Nesting depth of a request's input. @limit Sizes */
export const JSON_DEPTH_MAX = 64;

class Fault extends Error {
  readonly position: number;
  readonly path: readonly (string | number)[];
  constructor(position: number, path: readonly (string | number)[], message: string) {
    super(message);
    this.position = position;
    this.path = path;
  }
}

export function parseStrictJson(text: string, depthMax = JSON_DEPTH_MAX, selection?: Selection): ParsedJson {
  try {
    return { ok: true, value: new Parser(text, depthMax).parse(selection) };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    const { position, path, message } = error;
    const before = text.slice(0, position);
    let line = 1;
    for (let at = 0; at < position; at++) if (text[at] === "\n") line++;
    return {
      ok: false,
      fault: {
        position,
        line,
        column: position - before.lastIndexOf("\n"),
        field: pointerTo(path),
        message,
        ...([TOO_LARGE, TOO_MANY].includes(message) && { isTooLarge: true }),
      },
    };
  }
}

const FIELD_SHOWN_MAX = 200;

/** RFC 6901. */
const pointerTo = (path: readonly (string | number)[]): string =>
  path
    .map((part) => `/${String(part).replaceAll("~", "~0").replaceAll("/", "~1")}`)
    .join("")
    .slice(0, FIELD_SHOWN_MAX);

const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const BLANKS = String.raw`[ \t\r\n]*`;
const UNESCAPED = String.raw`[^"\\\x00-\x1f]*`;
const STRING = String.raw`"${UNESCAPED}(?:\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})${UNESCAPED}){0,64}"`;
const ITEM = String.raw`${BLANKS}(?:${STRING}|${NUMBER.source}|true|false|null|\[\]|\{\})${BLANKS},`;
/** Shortcuts for skipping: runs of simple values, each with its comma. The counts bound the stack for backtracking. */
const SIMPLE_ITEMS = new RegExp(`(?:${ITEM}){0,256}`, "y");
const SIMPLE_FIELDS = new RegExp(`(?:${BLANKS}${STRING}${BLANKS}:${ITEM}){0,256}`, "y");
const INTEGER = /^-?\d+$/;
const FIRST_PRINTABLE = 0x20;
const QUOTATION_MARK = 0x22;
const BACKSLASH = 0x5c;
const isBlank = (code: number): boolean => code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09;
const KEY_SHOWN_MAX = 40;

/** Whether the parsed number has the same decimal value as its literal. */
function isKept(literal: string, value: number): boolean {
  const written = decimalOf(literal);
  const read = decimalOf(String(value));
  return written.digits === read.digits && written.exponent === read.exponent;
}

/** ±0.`digits` × 10^`exponent`, without zeros around the digits. */
function decimalOf(literal: string): { readonly digits: string; readonly exponent: number } {
  const [mantissa = "", exponent = "0"] = literal.toLowerCase().split("e");
  const [whole = "", fraction = ""] = mantissa.replace("-", "").split(".");
  const digits = whole + fraction;
  let start = 0;
  let end = digits.length;
  while (start < end && digits[start] === "0") start++;
  while (end > start && digits[end - 1] === "0") end--;
  return start === end
    ? { digits: "", exponent: 0 }
    : { digits: digits.slice(start, end), exponent: whole.length - start + Number(exponent) };
}

class Parser {
  readonly #text: string;
  readonly #depthMax: number;
  #at = 0;
  /** Keys and indexes that lead to the value that is being read. */
  readonly #path: (string | number)[] = [];
  /** Characters of the fields that were skipped. */
  #skipped = 0;
  #skippedValues = 0;
  /** With a selection: the numbers that are faults if they are kept. */
  #inexact: Pick<Fault, "position" | "path" | "message">[] | undefined;

  constructor(text: string, depthMax: number) {
    this.#text = text;
    this.#depthMax = depthMax;
  }

  parse(selection: Selection | undefined): unknown {
    if (selection) this.#inexact = [];
    const value = this.#value(0, selection?.kept);
    this.#skipBlanks();
    if (this.#at < this.#text.length) this.#fail("end of input expected");
    if (selection && this.#inexact?.length) {
      const isKeptAt = selection.isKeptAt(value);
      const fault = this.#inexact.find(({ path }) => isKeptAt(path));
      if (fault) throw new Fault(fault.position, fault.path, fault.message);
    }
    return value;
  }

  #fail(message: string, position = this.#at): never {
    throw new Fault(position, this.#path, message);
  }

  #skipBlanks(): void {
    while (isBlank(this.#text.charCodeAt(this.#at))) this.#at++;
  }

  /** Returns the next non-whitespace character without consuming it. */
  #peek(): string {
    this.#skipBlanks();
    return this.#text.charAt(this.#at);
  }

  #value(depth: number, kept?: KeptFields): unknown {
    if (depth > this.#depthMax) this.#fail(`at most ${this.#depthMax} levels expected`);
    switch (this.#peek()) {
      case "{":
        return this.#object(depth, kept);
      case "[":
        return this.#array(depth, kept?.items());
      case '"':
        return this.#string();
      case "t":
        return this.#word("true", true);
      case "f":
        return this.#word("false", false);
      case "n":
        return this.#word("null", null);
      case "":
        return this.#fail("a value expected, but the input ends");
      default:
        return this.#number();
    }
  }

  #word(word: string, value: unknown): unknown {
    if (!this.#text.startsWith(word, this.#at)) this.#fail("a value expected");
    this.#at += word.length;
    return value;
  }

  #number(): number {
    NUMBER.lastIndex = this.#at;
    if (!NUMBER.test(this.#text)) this.#fail("a value expected");
    const literal = this.#text.slice(this.#at, NUMBER.lastIndex);
    const value = Number(literal);
    if (!Number.isFinite(value)) this.#failIfKept("a number within the range of a double expected");
    else if (INTEGER.test(literal)) {
      if (!Number.isSafeInteger(value)) this.#failIfKept("an integer between -(2^53-1) and 2^53-1 expected");
    } else if (String(value) !== literal && !isKept(literal, value))
      this.#failIfKept(`a number that fits a double expected, but this one would become ${value}`);
    this.#at = NUMBER.lastIndex;
    return value;
  }

  #failIfKept(message: string): void {
    if (!this.#inexact || this.#inexact.length >= INEXACT_NUMBERS_MAX) this.#fail(message);
    this.#inexact.push({ position: this.#at, path: [...this.#path], message });
  }

  #checkSelected(): void {
    if (this.#at - this.#skipped > SELECTED_LENGTH_MAX) this.#fail(TOO_LARGE);
  }

  /** Passes over one value of any depth. It holds one byte for each open bracket. */
  #skipValue(): void {
    let isObject = new Uint8Array(16);
    let depth = 0;
    do {
      if (++this.#skippedValues > SKIPPED_VALUES_MAX) this.#fail(TOO_MANY);
      if (depth > 0) this.#skipMatch(isObject[depth - 1] ? SIMPLE_FIELDS : SIMPLE_ITEMS);
      if (depth > 0 && isObject[depth - 1]) {
        if (this.#peek() !== '"') this.#fail("a key in quotation marks expected");
        this.#string();
        this.#expect(":", "a colon expected");
      }
      const first = this.#peek();
      if (first === "{" || first === "[") {
        if (depth === isObject.length) isObject = Buffer.concat([isObject], 2 * depth);
        isObject[depth++] = Number(first === "{");
        this.#at++;
        if (this.#peek() !== (first === "{" ? "}" : "]")) continue;
      } else if (!this.#skipMatch(NUMBER)) this.#value(0);
      for (; depth > 0 && this.#peek() === (isObject[depth - 1] ? "}" : "]"); depth--) this.#at++;
      if (depth > 0) this.#expect(",", "a comma or a closing bracket expected");
    } while (depth > 0);
  }

  #skipMatch(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    const isMatch = pattern.test(this.#text);
    if (isMatch) this.#at = pattern.lastIndex;
    return isMatch;
  }

  #expect(character: string, message: string): void {
    if (this.#peek() !== character) this.#fail(message);
    this.#at++;
  }

  /** Scans for the closing quote, since a regex would backtrack on long strings. JSON.parse handles escapes. */
  #string(): string {
    const text = this.#text;
    const start = this.#at;
    let escaped = false;
    for (let at = start + 1; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code < FIRST_PRINTABLE) this.#fail("an escape instead of the control character expected", at);
      if (code === BACKSLASH) {
        escaped = true;
        at++;
      } else if (code === QUOTATION_MARK) {
        this.#at = at + 1;
        return escaped ? this.#unescape(text.slice(start, at + 1), start) : text.slice(start + 1, at);
      }
    }
    return this.#fail("a closing quotation mark expected", start);
  }

  #unescape(literal: string, position: number): string {
    try {
      return JSON.parse(literal) as string;
    } catch {
      return this.#fail("a valid escape sequence expected", position);
    }
  }

  #array(depth: number, kept: KeptFields | undefined): unknown[] {
    this.#at++;
    const items: unknown[] = [];
    if (this.#peek() === "]") {
      this.#at++;
      return items;
    }
    for (;;) {
      this.#path.push(items.length);
      items.push(this.#value(depth + 1, kept));
      if (kept) this.#checkSelected();
      this.#path.pop();
      const next = this.#peek();
      if (next !== "," && next !== "]") this.#fail("a comma or ] expected");
      this.#at++;
      if (next === "]") return items;
    }
  }

  #object(depth: number, kept: KeptFields | undefined): Record<string, unknown> {
    this.#at++;
    const object: Record<string, unknown> = {};
    if (this.#peek() === "}") {
      this.#at++;
      return object;
    }
    for (;;) {
      const commaAt = this.#at - 1;
      if (this.#peek() !== '"') this.#fail("a key in quotation marks expected");
      const keyAt = this.#at;
      const key = this.#string();
      if (Object.hasOwn(object, key)) this.#fail(`duplicate key ${JSON.stringify(key.slice(0, KEY_SHOWN_MAX))}`, keyAt);
      this.#expect(":", "a colon expected");
      this.#path.push(key);
      const inner = kept?.field(key);
      const value = kept && !inner ? this.#skipValue() : this.#value(depth + 1, inner);
      if (inner) this.#checkSelected();
      this.#path.pop();
      if (value === undefined) this.#skipped += this.#at - commaAt;
      else if (key === "__proto__")
        Object.defineProperty(object, key, { value, enumerable: true, configurable: true, writable: true });
      else object[key] = value;
      const next = this.#peek();
      if (next !== "," && next !== "}") this.#fail("a comma or } expected");
      this.#at++;
      if (next === "}") return object;
    }
  }
}
