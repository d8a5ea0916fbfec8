/** Labels and status colours for the reasons and states of quarantined requests. */
import type { Finding, QuarantineReason, QuarantineState } from "@redoubt/shared";
import type { QuarantineItem } from "../../live/types.ts";
import { inert } from "../../text/inert.ts";
import type { Tone } from "../../ui/tone.ts";

export const reasonTitles: Record<QuarantineReason, string> = {
  signature: "Signature",
  rule: "Screening rule",
  "acceptance-test": "Acceptance test",
  "access-violation": "Access outside the set",
  "checksum-mismatch": "Checksum mismatch",
  "repeated-timeout": "Repeated timeout",
  crash: "Crash",
  leak: "Leak",
  "replica-flood": "Replica flood",
  "intrusion-detection": "Intrusion detection",
};

export const findingTones: Record<Finding, Tone> = {
  attack: "bad",
  violation: "bad",
  bug: "warn",
  "poisoned-data": "warn",
  rule: "accent",
  unproved: "warn",
  blameless: "idle",
};

export const stateTones: Record<QuarantineState, Tone> = {
  new: "warn",
  claimed: "accent",
  "waiting-second": "accent",
  released: "good",
  rejected: "idle",
  confirmed: "bad",
  expired: "idle",
};

/** A held request runs when it is released, and that cannot be undone. */
export const hasRun = ({ state, onQuarantine }: { state: QuarantineState; onQuarantine: string }): boolean =>
  state === "released" && onQuarantine === "hold";

/** The ID stays in view, because a user chooses their own name. */
export const senderOf = ({ client, clientName }: { client: string; clientName: string | null }): string =>
  clientName === null ? inert(client) : `${inert(clientName)} (${inert(client)})`;

const returnVerbs = { declined: "Declined", withdrawn: "Withdrawn", reopened: "Reopened", failed: "Released" } as const;

export const returnText = ({ how, by, reason }: NonNullable<QuarantineItem["who"]["returned"]>): string =>
  `${returnVerbs[how]} by ${inert(by)}: “${inert(reason)}”`;

const namesShown = 4;

export function listed(names: readonly string[]): string {
  const shown = names
    .slice(0, namesShown)
    .map((name) => inert(name))
    .join(", ");
  return names.length > namesShown ? `${shown} and ${names.length - namesShown} more` : shown;
}
