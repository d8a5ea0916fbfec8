/** Describes the outcome of a replay for the reviewer. Pure. */
import { checkTitle, type DryRunVerdict } from "@redoubt/shared";
import type { ReplayVersion } from "./replay-types.ts";

export const versionName = ({ version, role, hash }: ReplayVersion): string =>
  `version ${version} (${role}, ${hash.slice(0, 12)})`;

const FAILURES = {
  crashed: "crashed its worker",
  timedOut: "timed out",
  threw: "made the handler throw",
  oversize: "exceeded a limit, stored a duplicate or violated an invariant",
} as const;

/** Without details, which may quote values, so that it can go into notes and the audit log. */
export function verdictSummary(verdict: DryRunVerdict): string {
  switch (verdict.kind) {
    case "passed":
      return "passed the acceptance test";
    case "failed":
      return `failed the check “${checkTitle(verdict.check)}” (${verdict.check})`;
    case "invalid":
      if (verdict.why === "version") return "was not run";
      return verdict.why === "input" ? "is rejected as invalid input" : "is rejected as an unknown operation";
    case "inconclusive":
      return "gave no verdict";
    default:
      return FAILURES[verdict.kind];
  }
}

export function verdictSentence(verdict: DryRunVerdict, version: ReplayVersion): string {
  const detail = verdict.kind === "passed" || verdict.detail === "" ? "" : `: ${verdict.detail.replace(/\.$/, "")}`;
  return `On ${versionName(version)} the request ${verdictSummary(verdict)}${detail}.`;
}

export function verdictAdvice(verdict: DryRunVerdict, { role }: ReplayVersion): string {
  if (verdict.kind === "inconclusive" || (verdict.kind === "invalid" && verdict.why === "version"))
    return "This says nothing about the request. Check the health of the cluster and replay it again.";
  if (verdict.kind === "invalid") return "This version refuses such a request before it executes anything.";
  if (verdict.kind === "failed") return "This version would not release the reply or keep the changes.";
  if (verdict.kind !== "passed")
    return "Only the execution server reports this. If it surprises you, replay the request again.";
  if (role === "current") return "If you run it, it does this unless the state changes first.";
  const next = role === "candidate" ? "deploy the candidate" : "roll back to this version";
  return `A released request runs on the current version, so ${next} before you run it again.`;
}
