/**
 * Counts the combinators in an operation's acceptance test, as a rough measure of its strength. The count is made at
 * bundling and is only displayed. A check written without a combinator counts as `custom`, because it cannot be
 * inspected.
 */
import type { AcceptanceView } from "./views.ts";

/** By symbol, because a bundled application carries its own copy of the combinators. */
export const MARK = Symbol.for("redoubt.check");

export interface Mark {
  readonly kind: string;
  readonly inner: readonly unknown[];
  readonly types?: readonly string[] | undefined;
}

/** Marks a check as built by a combinator. `inner` lists its nested checks, or the arguments that define it. */
export const marked = <Check extends object>(
  kind: string,
  check: Check,
  inner: readonly unknown[] = [],
  types?: readonly string[],
): Check => Object.assign(check, { [MARK]: { kind, inner, types } satisfies Mark });

/** The only object types whose changes can make a check fail; undefined if that is not known. */
export function checkedTypesOf(check: unknown): readonly string[] | undefined {
  const { kind, inner = [], types } = (check as { [MARK]?: Mark } | undefined)?.[MARK] ?? {};
  if (kind !== "all") return types;
  const lists = inner.map(checkedTypesOf);
  return lists.includes(undefined) ? undefined : [...new Set(lists.flatMap((list) => list ?? []))];
}

/** The text of a check, with that of the combinators' arguments. */
export function textOfCheck(check: unknown): string {
  const mark = (check as { [MARK]?: Mark } | undefined)?.[MARK];
  return mark ? JSON.stringify([mark.kind, mark.types, mark.inner.map(textOfCheck)]) : String(check);
}

interface Expectation {
  readonly kind: "results-in" | "emits";
  readonly expected: (view: AcceptanceView) => unknown;
}

/** The functions that were given to `resultsIn` and `emits`, also within `all`. */
export function expectationsOf(check: unknown): Expectation[] {
  const { kind, inner = [] } = (check as { [MARK]?: Mark } | undefined)?.[MARK] ?? {};
  if (kind === "all") return inner.flatMap(expectationsOf);
  if (kind !== "results-in" && kind !== "emits") return [];
  return inner.map((expected) => ({ kind, expected: expected as Expectation["expected"] }));
}

/** The checks that `counts` made, also within `all`. */
export function countsIn(check: unknown): unknown[] {
  const { kind, inner = [] } = (check as { [MARK]?: Mark } | undefined)?.[MARK] ?? {};
  if (kind === "all") return inner.flatMap(countsIn);
  return kind === "counts" ? [check] : [];
}

/** What `randomField` declares. */
export interface RandomField {
  readonly objects: (view: AcceptanceView) => readonly string[];
  readonly field: string;
}

/** Also within `all`. */
export function randomFieldsOf(check: unknown): RandomField[] {
  const { kind, inner = [] } = (check as { [MARK]?: Mark } | undefined)?.[MARK] ?? {};
  if (kind === "all") return inner.flatMap(randomFieldsOf);
  return kind === "random-field" ? (inner as RandomField[]) : [];
}
