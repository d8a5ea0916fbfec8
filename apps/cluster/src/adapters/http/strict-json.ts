/**
 * A strict parser for clients' JSON (RFC 8259). It rejects duplicate keys, excessive depth, and numbers that a double
 * cannot preserve as written. `JSON.parse` accepts all three silently, and each can make two parsers see different
 * requests. A key named `__proto__` becomes an ordinary own property.
 */
export interface JsonFault {
  /** Character position in the text, 0 for the first. */
  readonly position: number;
  readonly line: number;
  readonly column: number;
  /** JSON Pointer to the affected value; empty for the whole document. */
  readonly field: string;
  readonly message: string;
}

export type ParsedJson =
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly fault: JsonFault };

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

export function parseStrictJson(text: string, depthMax = JSON_DEPTH_MAX): ParsedJson {
  try {
    return { ok: true, value: new Parser(text, depthMax).parse() };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    const { position, path, message } = error;
    const before = text.slice(0, position);
    const line = before.split("\n").length;
    return {
      ok: false,
      fault: { position, line, column: position - before.lastIndexOf("\n"), field: pointerTo(path), message },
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

  constructor(text: string, depthMax: number) {
    this.#text = text;
    this.#depthMax = depthMax;
  }

  parse(): unknown {
    const value = this.#value(0);
    this.#skipBlanks();
    if (this.#at < this.#text.length) this.#fail("end of input expected");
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

  #value(depth: number): unknown {
    if (depth > this.#depthMax) this.#fail(`at most ${this.#depthMax} levels expected`);
    switch (this.#peek()) {
      case "{":
        return this.#object(depth);
      case "[":
        return this.#array(depth);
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
    if (!Number.isFinite(value)) this.#fail("a number within the range of a double expected");
    if (INTEGER.test(literal)) {
      if (!Number.isSafeInteger(value)) this.#fail("an integer between -(2^53-1) and 2^53-1 expected");
    } else if (String(value) !== literal && !isKept(literal, value))
      this.#fail(`a number that fits a double expected, but this one would become ${value}`);
    this.#at = NUMBER.lastIndex;
    return value;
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

  #array(depth: number): unknown[] {
    this.#at++;
    const items: unknown[] = [];
    if (this.#peek() === "]") {
      this.#at++;
      return items;
    }
    for (;;) {
      this.#path.push(items.length);
      items.push(this.#value(depth + 1));
      this.#path.pop();
      const next = this.#peek();
      if (next !== "," && next !== "]") this.#fail("a comma or ] expected");
      this.#at++;
      if (next === "]") return items;
    }
  }

  #object(depth: number): Record<string, unknown> {
    this.#at++;
    const object: Record<string, unknown> = {};
    if (this.#peek() === "}") {
      this.#at++;
      return object;
    }
    for (;;) {
      if (this.#peek() !== '"') this.#fail("a key in quotation marks expected");
      const keyAt = this.#at;
      const key = this.#string();
      if (Object.hasOwn(object, key)) this.#fail(`duplicate key ${JSON.stringify(key.slice(0, KEY_SHOWN_MAX))}`, keyAt);
      if (this.#peek() !== ":") this.#fail("a colon expected");
      this.#at++;
      this.#path.push(key);
      const value = this.#value(depth + 1);
      this.#path.pop();
      if (key === "__proto__")
        Object.defineProperty(object, key, { value, enumerable: true, configurable: true, writable: true });
      else object[key] = value;
      const next = this.#peek();
      if (next !== "," && next !== "}") this.#fail("a comma or } expected");
      this.#at++;
      if (next === "}") return object;
    }
  }
}
