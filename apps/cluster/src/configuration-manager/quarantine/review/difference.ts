/** What a failed check found: the field, its expected value and its actual value. Pure. */
import { ACCOUNT_PART, type ContractJson, maskedNames, namesIn } from "@redoubt/application/internal";
import { hasSecretValue, type Mismatch, POLICY_CHECK } from "@redoubt/shared";
import { MASK } from "./quarantine-payload.ts";
import type { Difference } from "./replay-types.ts";

/** The details of the built-in checks. Deployed bundles contain these texts, so they do not change. */
const DETAILS: ReadonlyMap<string, RegExp> = new Map([
  ["conserves", /^the (?<field>sum over \S+ objects) must be (?<expected>-?\d+), not (?<actual>-?\d+)/],
  ["results-in", /^(?:field )?(?<field>.+?) does not have the expected value/],
  ["only-changes", /^field (?<field>.+?) must not change/],
  ["unchanged", /^(?<field>.+?) must not change/],
  ["emits", /^the (?<field>effect "[^"]+") has an unexpected payload/],
  ["reply-derived", /^the (?<field>reply) does not match/],
]);

/** As much as every role may see. */
export function differenceOf({
  check,
  detail,
}: {
  readonly check: string;
  readonly detail: string;
}): Difference | null {
  const { field, expected = null, actual = null } = DETAILS.get(check)?.exec(detail)?.groups ?? {};
  return field === undefined ? null : { field, expected, actual };
}

/** The field that a failed check names, if it names one. */
export function checkedFieldOf(failure: { readonly check: string; readonly detail: string }): string | undefined {
  if (failure.check === POLICY_CHECK) return /; it changes ([^;]+)$/.exec(failure.detail)?.[1];
  if (failure.check !== "reply-schema" && failure.check !== "object-schema")
    return /^(?:results-in|only-changes)$/.test(failure.check) ? differenceOf(failure)?.field : undefined;
  const [, object, pointer] = /^(\S+): \/(\S+): /.exec(failure.detail) ?? [];
  return pointer && `${pointer.replaceAll("/", ".")} of ${object === "reply" ? "the reply" : object}`;
}

/** Masked like the rest of a replay. */
export function shownMismatch(mismatch: Mismatch, contracts: readonly ContractJson[], unmask: boolean): Difference {
  const { object, path, expected, actual } = mismatch;
  const names = maskedNames(contracts);
  // A reply or an internal object can hold a confidential value under any name.
  const isOpaque = object.startsWith("$") || (object === "reply" && names.size > 0);
  const isSecret = hasSecretValue(object) || path.includes(ACCOUNT_PART);
  const confidentialAt = unmask ? -1 : path.findIndex((name) => names.has(name));
  const steps = confidentialAt < 0 ? path : path.slice(0, confidentialAt + 1);
  // A name that no schema declares is the key of a record, which is as confidential as its value.
  const declared = new Set(isOpaque && !unmask ? namesIn(contracts) : steps);
  const shown = steps.map((name) => (declared.has(name) || /^\d{1,3}$/.test(name) ? name : MASK));
  const field = shown.length === 0 ? object : `${shown.join(".")} of ${object}`;
  const isHidden = isSecret || confidentialAt >= 0 || (isOpaque && !unmask);
  return isHidden ? { field, expected: MASK, actual: MASK } : { field, expected, actual };
}
