/** A rule as the editor's fields hold it. */
import { durationText } from "@redoubt/shared";
import { msOf, secondsOf } from "@/ui/forms/duration-field";
import type { Rule } from "./rule-parts";

export interface RuleDraft {
  readonly name: string;
  readonly description: string;
  readonly expression: string;
  readonly action: Rule["action"];
  readonly hold: string;
  /** Empty: no rate. */
  readonly limit: string;
  readonly period: string;
  readonly per: NonNullable<Rule["rate"]>["per"];
  /** `never`, or a duration from now. Empty: as before. */
  readonly expiry: string;
  readonly reason: string;
}

export const draftOf = (rule: Rule | undefined): RuleDraft => ({
  name: rule?.name ?? "",
  description: rule?.description ?? "",
  expression: rule?.expression ?? "",
  action: rule?.action ?? "reject",
  hold: durationText((rule?.holdSeconds ?? 3_600) * 1_000),
  limit: String(rule?.rate?.limit ?? ""),
  period: durationText((rule?.rate?.seconds ?? 60) * 1_000),
  per: rule?.rate?.per ?? "client",
  expiry: rule?.expiresAt ? "" : "never",
  reason: "",
});

export const predicateOf = ({ expression, limit, period, per }: RuleDraft): Pick<Rule, "expression" | "rate"> => ({
  expression,
  rate: limit.trim() === "" ? null : { limit: Number(limit), seconds: secondsOf(period), per },
});

function expiryOf({ expiry }: RuleDraft, rule: Rule | undefined): string | null {
  if (expiry === "never") return null;
  return expiry === "" ? (rule?.expiresAt ?? null) : new Date(Date.now() + msOf(expiry)).toISOString();
}

/** @param rule the revision that is edited */
export const saveOrderOf = (draft: RuleDraft, rule: Rule | undefined) => ({
  rule: {
    ...predicateOf(draft),
    name: draft.name.trim(),
    description: draft.description.trim(),
    action: draft.action,
    holdSeconds: draft.action === "hold" ? secondsOf(draft.hold) : rule?.holdSeconds,
    mode: rule?.mode,
    expiresAt: expiryOf(draft, rule),
  },
  revision: rule?.revision ?? null,
  reason: draft.reason.trim() || undefined,
});
