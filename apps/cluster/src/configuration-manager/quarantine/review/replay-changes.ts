/**
 * Turns the result of a dry run into the reply and the state diff that a reviewer sees. The values come from an
 * execution server that may be compromised, so they can be any text. Pure.
 */
import {
  ACCOUNT_PART,
  type ContractJson,
  hasSensitiveInput,
  maskedFieldsOf,
  maskedNames,
  operationOf,
} from "@redoubt/application/internal";
import { type DryRunResult, erasedAtOf, hasSecretValue, parseStored } from "@redoubt/shared";
import { MASK, pointerTo } from "./quarantine-payload.ts";
import type { FieldChange, ObjectChange, ReplayChanges } from "./replay-types.ts";

/** Changed fields that a replay shows. @limit Quarantine */
const FIELDS_SHOWN_MAX = 500;
const VALUE_LENGTH_MAX = 2_000;
const REPLY_LENGTH_MAX = 64 * 1024;
const MASKED_TEXT = JSON.stringify(MASK);
const OUTBOX_PREFIX = "$outbox/";
const EFFECT_PREFIX = "$effect/";

export interface ReplayView {
  /** A field is masked if any of these versions declares it so. */
  readonly contracts: readonly ContractJson[];
  readonly operation: string;
  readonly hasPassed: boolean;
  readonly unmask: boolean;
}

/** Renders values, and records whether anything was hidden or cut. */
class Renderer {
  masked = false;
  truncated = false;
  fieldsLeft = FIELDS_SHOWN_MAX;
  readonly #names: ReadonlySet<string>;

  constructor(names: ReadonlySet<string>) {
    this.#names = names;
  }

  isConfidential(name: string): boolean {
    return this.#names.has(name);
  }

  hidden(): string {
    this.masked = true;
    return MASK;
  }

  text(value: unknown, lengthMax: number, hiddenTypes: readonly string[] = []): string {
    const text = JSON.stringify(value, (name, field: unknown) => {
      // It holds a password verifier, which is never shown.
      if (name === ACCOUNT_PART) return undefined;
      return this.#names.has(name) || hiddenTypes.includes(typeof field) ? this.hidden() : field;
    });
    if (text.length <= lengthMax) return text;
    this.truncated = true;
    return `${text.slice(0, lengthMax)}…`;
  }
}

export function describeChanges({ reply, writes, omittedWrites }: DryRunResult, view: ReplayView): ReplayChanges {
  const renderer = new Renderer(view.unmask ? new Set() : maskedNames(view.contracts));
  const isListed = (object: string): boolean =>
    !object.startsWith("$") || hasSecretValue(object) || object.startsWith(EFFECT_PREFIX);
  const deliveries = writes.filter(({ object }) => object.startsWith(OUTBOX_PREFIX));
  const objects = writes.filter(({ object }) => isListed(object)).map((write) => describeWrite(write, view, renderer));
  return {
    reply: describeReply(reply, view, renderer),
    objects,
    effects: deliveries.map(({ after }) => effectName(storedValue(after))),
    internalWrites: writes.length - objects.length - deliveries.length,
    truncated: renderer.truncated || omittedWrites > 0,
    masked: renderer.masked,
  };
}

function erasedText(text: string | null): string | null {
  const at = new Date(erasedAtOf(text) ?? Number.NaN);
  return Number.isNaN(at.getTime()) ? null : `"(erased at ${at.toISOString()})"`;
}

const effectName = (delivery: unknown): string =>
  isRecord(delivery) && typeof delivery.name === "string" ? delivery.name.slice(0, 64) : "unknown";

function describeReply(text: string, view: ReplayView, renderer: Renderer): ReplayChanges["reply"] {
  const erased = erasedText(text);
  if (erased) return { status: null, body: erased };
  const reply = parse(text);
  if (!isRecord(reply) || typeof reply.status !== "number") return { status: null, body: '"(not a valid reply)"' };
  const hiddenTypes = view.unmask ? [] : quotedTypes(view, reply.status);
  return { status: reply.status, body: renderer.text(reply.body ?? null, REPLY_LENGTH_MAX, hiddenTypes) };
}

/**
 * The kinds of value to hide in a reply. Confidential values are strings, and sensitive ones can be anything.
 * A reply can contain such a value under any name or inside a sentence. One that passed has only values of its
 * input and of the objects that its operation names, and a refusal has none. One that failed may be a leak of anything.
 */
function quotedTypes({ contracts, operation, hasPassed }: ReplayView, status: number): string[] {
  if (hasPassed && status >= 400) return [];
  const operations = contracts.flatMap((contract) => operationOf(contract, operation) ?? []);
  const templates = operations.flatMap(({ access }) => access);
  const types = contracts
    .flatMap(({ objects }) => Object.values(objects))
    .filter(({ type }) => !hasPassed || templates.some(({ object }) => object.startsWith(`${type}/`)));
  if ([...types, ...operations].some(({ sensitive }) => sensitive) || hasSensitiveInput(contracts, operation))
    return ["string", "number", "boolean"];
  return types.flatMap(maskedFieldsOf).length > 0 ? ["string"] : [];
}

function describeWrite(write: DryRunResult["writes"][number], view: ReplayView, renderer: Renderer): ObjectChange {
  const { object } = write;
  const [before, after] = [storedValue(write.before), storedValue(write.after)];
  if (write.before === write.after) return { object, change: "unchanged", fields: [] };
  const change = before === undefined ? "created" : after === undefined ? "deleted" : "changed";
  const [erasedBefore, erasedAfter] = [erasedText(write.before), erasedText(write.after)];
  if (erasedBefore || erasedAfter) {
    // What is left is listed as if the other side were absent.
    const left = { ...write, before: erasedBefore ? null : write.before, after: erasedAfter ? "null" : write.after };
    const { fields } = describeWrite(left, view, renderer);
    return { object, change, fields: [{ field: "", before: erasedBefore, after: erasedAfter }, ...fields] };
  }
  // An effect's payload copies application data under other names, and invalid JSON cannot be masked by field.
  const isOpaque = object.startsWith("$") || typeof before === "string" || typeof after === "string";
  if (isOpaque && !view.unmask && !hasSecretValue(object)) renderer.hidden();
  const isHidden = hasSecretValue(object) || (isOpaque && !view.unmask);
  const fields: FieldChange[] = [];
  compare({ field: "", before, after, isHidden }, renderer, fields);
  return { object, change, fields };
}

interface Pair {
  readonly field: string;
  /** Undefined: absent. */
  readonly before: unknown;
  readonly after: unknown;
  readonly isHidden: boolean;
}

/** Compares the real values, so that a change of a confidential field is listed although its values are not. */
function compare({ field, before, after, isHidden }: Pair, renderer: Renderer, changes: FieldChange[]): void {
  // A new or deleted object is listed field by field.
  const [left, right] = field === "" ? [before ?? {}, after ?? {}] : [before, after];
  if (!isHidden && isRecord(left) && isRecord(right) && Array.isArray(left) === Array.isArray(right)) {
    for (const name of new Set([...Object.keys(left), ...Object.keys(right)])) {
      const pair = { field: pointerTo(field, name), before: own(left, name), after: own(right, name) };
      compare({ ...pair, isHidden: renderer.isConfidential(name) }, renderer, changes);
    }
    return;
  }
  if (JSON.stringify(before) === JSON.stringify(after)) return;
  if (renderer.fieldsLeft-- <= 0) {
    renderer.truncated = true;
    return;
  }
  if (isHidden && field !== "") renderer.hidden();
  const shown = (value: unknown): string | null =>
    value === undefined ? null : isHidden ? MASKED_TEXT : renderer.text(value, VALUE_LENGTH_MAX);
  changes.push({ field: field.slice(0, VALUE_LENGTH_MAX), before: shown(before), after: shown(after) });
}

const isRecord = (value: unknown): value is Record<string, unknown> => typeof value === "object" && value !== null;

const own = (value: Record<string, unknown>, name: string): unknown =>
  Object.hasOwn(value, name) ? value[name] : undefined;

/** Undefined for an object that does not exist or is deleted. */
const storedValue = (bytes: string | null): unknown =>
  bytes === null ? undefined : (parse(parseStored(bytes).text) ?? undefined);

/** Text that is not JSON is returned as it is. Testers have checked the nesting depth. */
function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
