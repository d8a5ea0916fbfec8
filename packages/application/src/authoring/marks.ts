/**
 * Each combinator marks the check that it returns with its kind and its arguments, so that the engine and the compiler
 * can tell what an acceptance test is made of.
 */
import type { AcceptanceView } from "./views.ts";

/** The symbol is global, because a bundled application carries its own copy of the combinators. */
const MARK = Symbol.for("redoubt.check");

interface Mark {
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

const markOf = (check: unknown): Mark | undefined => (check as { [MARK]?: Mark } | undefined)?.[MARK];

/** The checks that a check consists of, with those inside `all`. One that no combinator made has the kind `custom`. */
export function partsOfCheck(check: unknown): (Mark & { readonly check: unknown })[] {
  const { kind = "custom", inner = [], types } = markOf(check) ?? {};
  return kind === "all" ? inner.flatMap(partsOfCheck) : [{ kind, inner, types, check }];
}

/** The only object types whose changes can make a check fail; undefined if that is not known. */
export function checkedTypesOf(check: unknown): readonly string[] | undefined {
  const mark = markOf(check);
  if (mark?.kind !== "all") return mark?.types;
  const lists = partsOfCheck(check).map(({ types }) => types);
  return lists.includes(undefined) ? undefined : [...new Set(lists.flatMap((list) => list ?? []))];
}

/** The text of a check, including that of the combinators' arguments. */
export function textOfCheck(check: unknown): string {
  const mark = markOf(check);
  return mark ? JSON.stringify([mark.kind, mark.types, mark.inner.map(textOfCheck)]) : String(check);
}

type Expected = (view: AcceptanceView) => unknown;

/** The functions that were given to `resultsIn` and `emits`. */
export const expectationsOf = (check: unknown): { kind: "results-in" | "emits"; expected: Expected }[] =>
  partsOfCheck(check).flatMap(({ kind, inner }) =>
    kind === "results-in" || kind === "emits" ? { kind, expected: inner[0] as Expected } : [],
  );

/** What `randomField` declares. */
export interface RandomField {
  readonly objects: (view: AcceptanceView) => readonly string[];
  readonly field: string;
}

export const randomFieldsOf = (check: unknown): RandomField[] =>
  partsOfCheck(check).flatMap(({ kind, inner }) => (kind === "random-field" ? (inner as RandomField[]) : []));
