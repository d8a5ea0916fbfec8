import type { StateVersion } from "../../live/types.ts";
import type { Tone } from "../../ui/tone.ts";

export const versionTones: Record<StateVersion["status"], Tone> = {
  pending: "accent",
  verified: "good",
  invalid: "bad",
};

/** An explanation of each status for new users. */
export const statusSentences: Record<StateVersion["status"], string> = {
  pending: "Stored by replicas, not decided by the masters yet.",
  verified: "Tested, stored by the replicas and decided by the masters.",
  invalid: "Aborted: its change failed an acceptance test or was dropped in a settlement.",
};

export interface VersionName {
  number: number;
  epoch: number;
  status?: StateVersion["status"];
  c1?: string;
}

const digits = 8;

/**
 * Identifies a version of an object. Verified versions may share a number, but never number and epoch. Invalid versions
 * may share both, so their checksum distinguishes them.
 */
export const keyOf = ({ number, epoch, status, c1 }: VersionName): string =>
  `${number}.${epoch}${status === "invalid" && c1 ? `.${c1.slice(0, digits)}` : ""}`;
