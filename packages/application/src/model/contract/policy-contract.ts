/** What a bundled contract records of its policies (docs/develop/policies.md). */

export const POLICY_ACTIONS = ["read", "create", "change", "delete"] as const;
export type PolicyAction = (typeof POLICY_ACTIONS)[number];
export type PolicyMode = "enforce" | "report";

export interface PolicyContract {
  readonly mode: PolicyMode;
  /** For each action that has a rule: `all`, or a digest of the rule's text. */
  readonly rules: Readonly<Partial<Record<PolicyAction, string>>>;
}
