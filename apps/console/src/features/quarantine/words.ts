/** Labels and status colours for the reasons and states of quarantined requests. */
import { checkTitle, type Finding, type QuarantineReason, type QuarantineState } from "@redoubt/shared";
import { inert } from "../../text/inert.ts";
import type { Tone } from "../../ui/tone.ts";

export const reasonTitles: Record<QuarantineReason, string> = {
  signature: "Signature",
  rule: "Screening rule",
  "acceptance-test": "Acceptance test",
  "access-violation": "Access outside the set",
  "checksum-mismatch": "C1 mismatch",
  "repeated-timeout": "Repeated timeout",
  crash: "Crash",
  leak: "Leak",
  "replica-flood": "Replica flood",
  "intrusion-detection": "Intrusion detection",
};

export const findingTitles: Record<Finding, string> = {
  attack: "Attack",
  bug: "Bug",
  "poisoned-data": "Poisoned data",
  rule: "Stopped by a rule",
  unproved: "Cause not proved",
  blameless: "No blame",
};

export const findingTones: Record<Finding, Tone> = {
  attack: "bad",
  bug: "warn",
  "poisoned-data": "warn",
  rule: "accent",
  unproved: "warn",
  blameless: "idle",
};

/** Confirming blocks the sender. For a request that no check has faulted, that is a rejection and not an attack's proof. */
export const confirmWords = (findings: readonly Finding[]): string =>
  findings.every((finding) => finding === "rule") ? "Reject and block" : "Confirm attack";

/** Describes the failed check; a signature or rule is shown by its own name. */
export function checkWords({ reason, check }: { reason: QuarantineReason; check: string }): string {
  return reason === "signature" || reason === "rule" ? check : checkTitle(check);
}

export const stateTitles: Record<QuarantineState, string> = {
  new: "New",
  claimed: "Claimed",
  "waiting-second": "Awaiting approval",
  released: "Released",
  confirmed: "Confirmed attack",
  expired: "Expired",
};

export const stateTones: Record<QuarantineState, Tone> = {
  new: "warn",
  claimed: "accent",
  "waiting-second": "accent",
  released: "good",
  confirmed: "bad",
  expired: "idle",
};

export const undecidedStates: readonly QuarantineState[] = ["new", "claimed", "waiting-second"];

export function isDecided(state: QuarantineState): boolean {
  return !undecidedStates.includes(state);
}

/** A held request runs when it is released, and that cannot be undone. */
export const hasRun = ({ state, onQuarantine }: { state: QuarantineState; onQuarantine: string }): boolean =>
  state === "released" && onQuarantine === "hold";

const namesShown = 4;

export function listed(names: readonly string[]): string {
  const shown = names
    .slice(0, namesShown)
    .map((name) => inert(name))
    .join(", ");
  return names.length > namesShown ? `${shown} and ${names.length - namesShown} more` : shown;
}
