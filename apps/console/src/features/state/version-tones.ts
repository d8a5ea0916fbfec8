import type { StateVersion } from "../../live/types.ts";
import type { Tone } from "../../ui/tone.ts";

export const versionTones: Record<StateVersion["status"], Tone> = {
  pending: "accent",
  verified: "good",
  invalid: "bad",
};

/** What a status means, for whoever reads it for the first time. */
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
 * Names a version of an object: verified ones may share a number, never number and epoch. Of what is invalid there may be
 * several in one place, so their checksum tells them apart.
 */
export const keyOf = ({ number, epoch, status, c1 }: VersionName): string =>
  `${number}.${epoch}${status === "invalid" && c1 ? `.${c1.slice(0, digits)}` : ""}`;
