/**
 * Finds the signatures that match a request without trying each one. Every clause is filed under one of its conditions:
 * by operation, by field name, and then by value, interval or substring. One walk over the input collects the
 * candidates, and only those are evaluated. An operation without signatures costs one look-up.
 */
import {
  type Condition,
  type LearnedMode,
  learnedModes,
  type SignaturePattern,
  type TextDecoding,
} from "@redoubt/shared";
import { parsedInput } from "../../../parsed-input.ts";
import { isObject, lengthOf, matchesClause } from "./conditions.ts";
import { Intervals, Substrings } from "./lookup-tables.ts";
import { decode } from "./text.ts";

export interface IndexedSignature {
  readonly id: string;
  readonly mode: LearnedMode;
  readonly pattern: SignaturePattern;
}

interface Clause<Signature> {
  readonly signature: Signature;
  readonly conditions: readonly Condition[];
}

/** About 10 ms of matching. An input that needs more is not rejected, but runs in the suspect lane. */
const EFFORT_MAX = 4_000_000;
const NONE: readonly never[] = [];

/** The clauses that are filed under one field name. */
class FieldTable<Entry> {
  #always: Entry[] | undefined;
  #values: Map<unknown, Entry[]> | undefined;
  #numbers: Intervals<Entry> | undefined;
  #lengths: Intervals<Entry> | undefined;
  #texts: { readonly decodings: readonly TextDecoding[]; readonly table: Substrings<Entry> }[] | undefined;

  /** Without a condition, the entry is a candidate whenever the field is present. */
  add(condition: Condition | undefined, entry: Entry): void {
    if (condition?.kind === "equals") {
      this.#values ??= new Map();
      this.#values.set(condition.value, [...(this.#values.get(condition.value) ?? []), entry]);
    } else if (condition?.kind === "range") {
      this.#numbers ??= new Intervals();
      this.#numbers.add(condition.min ?? -Number.MAX_VALUE, condition.max ?? Number.MAX_VALUE, entry);
    } else if (condition?.kind === "text" && literalsOf(condition).length > 0)
      for (const literals of literalsOf(condition)) this.#substrings(condition.decodings ?? []).add(literals, entry);
    else if (condition?.kind === "length" || condition?.kind === "text") {
      const min =
        condition.kind === "text" ? Math.max(0, ...condition.parts.map((part) => part.min ?? 0)) : condition.min;
      this.#lengths ??= new Intervals();
      this.#lengths.add(min, Number.MAX_VALUE, entry);
    } else {
      this.#always ??= [];
      this.#always.push(entry);
    }
  }

  #substrings(decodings: readonly TextDecoding[]): Substrings<Entry> {
    this.#texts ??= [];
    const known = this.#texts.find((each) => each.decodings.join() === decodings.join());
    if (known) return known.table;
    const table = new Substrings<Entry>();
    this.#texts.push({ decodings, table });
    return table;
  }

  find(value: unknown, found: Set<Entry>): void {
    if (this.#always) for (const entry of this.#always) found.add(entry);
    const equal = this.#values?.get(value);
    if (equal) for (const entry of equal) found.add(entry);
    if (typeof value === "number") this.#numbers?.find(value, found);
    else this.#lengths?.find(lengthOf(value), found);
    if (typeof value !== "string" || !this.#texts) return;
    for (const { decodings, table } of this.#texts) {
      table.find(value, found);
      const decoded = decode(value, decodings);
      if (decoded !== value) table.find(decoded, found);
    }
  }
}

/** Lists of literals. Every match contains all literals of at least one list. */
function literalsOf({ parts }: Extract<Condition, { kind: "text" }>): string[][] {
  const required = parts.flatMap((part) => ("text" in part && part.text !== "" ? [part.text] : []));
  if (required.length > 0) return [required];
  return parts.find((part) => "oneOf" in part)?.oneOf.map((text) => [text]) ?? [];
}

const SELECTIVE_FIRST: readonly Condition["kind"][] = ["equals", "text", "range", "length", "present"];

const rankOf = ({ kind }: Condition): number =>
  SELECTIVE_FIRST.includes(kind) ? SELECTIVE_FIRST.indexOf(kind) : SELECTIVE_FIRST.length;

class OperationTable<Signature extends IndexedSignature> {
  readonly #fields = new Map<string, FieldTable<Clause<Signature>>>();
  /** Clauses about a value whose own name is a wildcard. */
  #anyField: FieldTable<Clause<Signature>> | undefined;

  add(clause: Clause<Signature>): void {
    const [condition] = clause.conditions
      .filter(({ kind }) => kind !== "absent" && kind !== "unknown-caller")
      .sort((one, other) => rankOf(one) - rankOf(other));
    const steps = condition?.path.filter((step) => typeof step === "string" || step.any !== "item") ?? [];
    const name = steps.findLast((step) => typeof step === "string");
    const isOwnName = name !== undefined && steps.at(-1) === name;
    const isByValue = condition !== undefined && rankOf(condition) < SELECTIVE_FIRST.indexOf("present");
    if (name === undefined || (isByValue && !isOwnName)) {
      this.#anyField ??= new FieldTable();
      this.#anyField.add(condition, clause);
      return;
    }
    const table = this.#fields.get(name) ?? new FieldTable();
    this.#fields.set(name, table);
    table.add(condition, clause);
  }

  /** The items of an array count as values of the array's field. */
  find(value: unknown, table: FieldTable<Clause<Signature>> | undefined, found: Set<Clause<Signature>>): void {
    table?.find(value, found);
    this.#anyField?.find(value, found);
    if (typeof value !== "object") return;
    if (Array.isArray(value)) for (const item of value) this.find(item, table, found);
    else if (isObject(value)) for (const key in value) this.find(value[key], this.#fields.get(key), found);
  }
}

export class SignatureIndex<Signature extends IndexedSignature = IndexedSignature> {
  /** A table is built on first use, and again after a removal. */
  readonly #operations = new Map<
    string,
    { all: Map<string, Signature>; table: OperationTable<Signature> | undefined }
  >();

  /** Replaces a signature with the same ID. */
  add(signature: Signature): void {
    this.remove(signature);
    if (signature.mode === "off") return;
    const { operation } = signature.pattern;
    const entry = this.#operations.get(operation) ?? { all: new Map(), table: undefined };
    this.#operations.set(operation, entry);
    entry.all.set(signature.id, signature);
    if (entry.table) file(entry.table, signature);
  }

  remove({ id, pattern: { operation } }: Signature): void {
    const entry = this.#operations.get(operation);
    if (!entry?.all.delete(id)) return;
    entry.table = undefined;
    if (entry.all.size === 0) this.#operations.delete(operation);
  }

  hasAnyFor(operation: string): boolean {
    return this.#operations.has(operation);
  }

  /** The matching signatures, strongest mode first. `inputText` is JSON of bounded depth. */
  match(request: {
    readonly operation: string;
    readonly principal: string;
    readonly inputText: string;
  }): readonly Signature[] {
    const entry = this.#operations.get(request.operation);
    if (!entry) return NONE;
    if (!entry.table) {
      entry.table = new OperationTable();
      for (const signature of entry.all.values()) file(entry.table, signature);
    }
    const input = parsedInput(request.inputText);
    const candidates = new Set<Clause<Signature>>();
    entry.table.find(input, undefined, candidates);
    return candidates.size === 0 ? NONE : evaluate(candidates, request.principal, input);
  }
}

function file<Signature extends IndexedSignature>(table: OperationTable<Signature>, signature: Signature): void {
  for (const conditions of signature.pattern.anyOf) table.add({ signature, conditions });
}

function evaluate<Signature extends IndexedSignature>(
  candidates: Iterable<Clause<Signature>>,
  principal: string,
  input: unknown,
): Signature[] {
  const matched = new Set<Signature>();
  const effort = { spent: 0 };
  for (const { signature, conditions } of candidates) {
    if (matched.has(signature)) continue;
    if (effort.spent <= EFFORT_MAX) {
      if (matchesClause(conditions, { principal, input }, effort)) matched.add(signature);
    } else if (signature.mode !== "count") {
      matched.add({ ...signature, mode: "suspect" });
      break;
    }
  }
  return [...matched].sort((one, other) => learnedModes.indexOf(one.mode) - learnedModes.indexOf(other.mode));
}
