/** A rule as the editor's fields hold it. */
import type { Rule } from "./rule-parts";

export interface RuleDraft {
  readonly name: string;
  readonly description: string;
  readonly expression: string;
  readonly action: Rule["action"];
  readonly holdMinutes: string;
  /** Empty: no rate. */
  readonly limit: string;
  readonly seconds: string;
  readonly per: NonNullable<Rule["rate"]>["per"];
  /** `never`, `keep`, or hours from now. */
  readonly expiry: string;
  readonly reason: string;
}

export const draftOf = (rule: Rule | undefined): RuleDraft => ({
  name: rule?.name ?? "",
  description: rule?.description ?? "",
  expression: rule?.expression ?? "",
  action: rule?.action ?? "reject",
  holdMinutes: String((rule?.holdSeconds ?? 3_600) / 60),
  limit: String(rule?.rate?.limit ?? ""),
  seconds: String(rule?.rate?.seconds ?? 60),
  per: rule?.rate?.per ?? "client",
  expiry: rule?.expiresAt ? "keep" : "never",
  reason: "",
});

export const predicateOf = ({ expression, limit, seconds, per }: RuleDraft): Pick<Rule, "expression" | "rate"> => ({
  expression,
  rate: limit.trim() === "" ? null : { limit: Number(limit), seconds: Number(seconds), per },
});

function expiryOf({ expiry }: RuleDraft, rule: Rule | undefined): string | null {
  if (expiry === "never") return null;
  return expiry === "keep"
    ? (rule?.expiresAt ?? null)
    : new Date(Date.now() + Number(expiry) * 3_600_000).toISOString();
}

/** @param rule the revision that is edited */
export const saveOrderOf = (draft: RuleDraft, rule: Rule | undefined) => ({
  rule: {
    ...predicateOf(draft),
    name: draft.name.trim(),
    description: draft.description.trim(),
    action: draft.action,
    holdSeconds: draft.action === "hold" ? Math.round(Number(draft.holdMinutes) * 60) : rule?.holdSeconds,
    mode: rule?.mode,
    expiresAt: expiryOf(draft, rule),
  },
  revision: rule?.revision ?? null,
  reason: draft.reason.trim() || undefined,
});
