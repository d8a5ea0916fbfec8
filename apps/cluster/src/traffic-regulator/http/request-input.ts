/**
 * Turns a body into an operation's input, checking size, media type, encoding, strict JSON and the contract's schema. Problems are
 * returned with a message for the client. The result is canonical JSON, which is what gets hashed.
 */
import { isUtf8 } from "node:buffer";
import type { FieldProblem, InputProblem } from "@redoubt/protocol";
import { canonicalJson } from "@redoubt/shared";
import type { RequestFields } from "../../adapters/http/request-fields.ts";
import { JSON_DEPTH_MAX, parseStrictJson, type Selection } from "../../adapters/http/strict-json.ts";

interface Refused {
  readonly ok: false;
  readonly problem: InputProblem;
}

export type RequestInput = { readonly ok: true; readonly inputText: string; readonly validatedBy: string } | Refused;

/** An input that has not been validated yet. */
export type ParsedInput = { readonly ok: true; readonly value: unknown } | Refused;

export interface ValidatedInput {
  /** By field; empty when the contract allows it, or has no such operation. */
  readonly problems: readonly FieldProblem[];
  /** The application version whose contract validated the input. */
  readonly validatedBy: string;
}

/** What is wrong with an input. */
export type ValidateInput = (operation: string, input: unknown) => ValidatedInput;

const problem = (status: InputProblem["status"], detail: string, errors: readonly FieldProblem[] = []): Refused => ({
  ok: false,
  problem: { status, detail, errors },
});

export const tooLarge = (bytesMax: number): Refused => problem(413, `The body must not exceed ${bytesMax} bytes.`);

const JSON_TYPE = /^application\/(?:[a-z0-9.+-]+\+)?json$/;
/** Accepts quotes (RFC 9110 §8.3.2), the common spelling without a hyphen, and ASCII, which is a subset of UTF-8. */
const UTF8_CHARSET = /^charset=("?)(?:utf-?8|us-ascii)\1$/;

/** `undefined` if the media type is supported. */
export function mediaTypeProblem({ contentType, contentEncoding }: RequestFields): Refused | undefined {
  if (contentType !== "application/json") {
    const [type = "", ...parameters] = (contentType ?? "").toLowerCase().split(";");
    if (!JSON_TYPE.test(type.trim())) return problem(415, "Content-Type must be application/json.");
    const charset = parameters.map((each) => each.trim()).find((each) => each.startsWith("charset="));
    if (charset !== undefined && !UTF8_CHARSET.test(charset)) return problem(415, "The charset must be utf-8.");
  }
  return contentEncoding === undefined || /^(?:identity)?$/i.test(contentEncoding)
    ? undefined
    : problem(415, "Content-Encoding is not supported: send the body uncompressed.");
}

const BYTE_ORDER_MARK = "\ufeff";

export function parseBody(body: Buffer, selection?: Selection): ParsedInput {
  if (!isUtf8(body)) return problem(400, "The body must be UTF-8.");
  const text = body.toString("utf8");
  // Some editors and platforms prepend a byte order mark, which may be ignored (RFC 8259 §8.1).
  const parsed = parseStrictJson(text.startsWith(BYTE_ORDER_MARK) ? text.slice(1) : text, JSON_DEPTH_MAX, selection);
  if (!parsed.ok) {
    const { position, line, column, message, field } = parsed.fault;
    const where = `${field === "" ? "" : ` in ${field}`} at line ${line}, column ${column} (position ${position})`;
    if (parsed.fault.isTooLarge) return problem(413, `The body is too large: ${message}${where}.`);
    return problem(400, `The body must be JSON: ${message}${where}.`, [{ field, expected: message }]);
  }
  return parsed;
}

export function checkInput(input: unknown, operation: string, validate: ValidateInput): RequestInput {
  const { problems, validatedBy } = validate(operation, input);
  return problems.length > 0 ? invalidInput(problems) : { ok: true, inputText: canonicalJson(input), validatedBy };
}

export const invalidInput = (errors: readonly FieldProblem[]): Refused => problem(400, sentence(errors), errors);

const SHOWN_MAX = 8;

const sentence = (errors: readonly FieldProblem[]): string =>
  errors
    .slice(0, SHOWN_MAX)
    .map(({ field, expected, got }) => `${field || "(body)"}: expected ${expected}${got ? `, got ${got}` : ""}`)
    .join("; ");
