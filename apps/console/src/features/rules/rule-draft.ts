/** A rule as the editor's fields hold it. They are named like the parts of the input that they fill. */
import { durationText } from "@redoubt/shared";
import { msOf, secondsOf } from "@/ui/forms/fields";
import type { Rule } from "./rule-parts";

export interface RuleDraft {
  readonly name: string;
  readonly description: string;
  readonly expression: string;
  readonly action: Rule["action"];
  readonly holdSeconds: string;
  /** Empty: no rate. */
  readonly limit: string;
  readonly seconds: string;
  readonly per: NonNullable<Rule["rate"]>["per"];
  /** `never`, or a duration from now. Empty: as before. */
  readonly expiresAt: string;
  readonly reason: string;
}

export const draftOf = (rule: Rule | undefined): RuleDraft => ({
  name: rule?.name ?? "",
  description: rule?.description ?? "",
  expression: rule?.expression ?? "",
  action: rule?.action ?? "reject",
  holdSeconds: durationText((rule?.holdSeconds ?? 3_600) * 1_000),
  limit: String(rule?.rate?.limit ?? ""),
  seconds: durationText((rule?.rate?.seconds ?? 60) * 1_000),
  per: rule?.rate?.per ?? "client",
  expiresAt: rule?.expiresAt ? "" : "never",
  reason: "",
});

export const predicateOf = ({ expression, limit, seconds, per }: RuleDraft): Pick<Rule, "expression" | "rate"> => ({
  expression,
  rate: limit.trim() === "" ? null : { limit: Number(limit), seconds: secondsOf(seconds), per },
});

function expiryOf({ expiresAt }: RuleDraft, rule: Rule | undefined): string | null {
  if (expiresAt.trim() === "never") return null;
  return expiresAt.trim() === ""
    ? (rule?.expiresAt ?? null)
    : (new Date(Date.now() + msOf(expiresAt)).toJSON() ?? expiresAt);
}

/** @param rule the revision that is edited */
export const saveOrderOf = (draft: RuleDraft, rule: Rule | undefined) => ({
  rule: {
    ...predicateOf(draft),
    name: draft.name.trim(),
    description: draft.description.trim(),
    action: draft.action,
    holdSeconds: draft.action === "hold" ? secondsOf(draft.holdSeconds) : rule?.holdSeconds,
    mode: rule?.mode,
    expiresAt: expiryOf(draft, rule),
  },
  revision: rule?.revision ?? null,
  reason: draft.reason.trim() || undefined,
});
