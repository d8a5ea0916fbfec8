/** The release rule for derived reads (invariants I2 and I6). Pure. */
import type { ReadFailure, ReadResult } from "@redoubt/shared";
import { weakQuorum } from "../../../quorum.ts";
import type { Domain } from "../../leases/index.ts";
import type { OpenRead, Round } from "./state.ts";

export type AttestedResult = ReadFailure | (Extract<ReadResult, { kind: "reply" }> & { readonly text: string });

/** Correct members may word a failure differently, for example a timeout and a lack of memory. */
function areEqual(one: AttestedResult, other: ReadResult): boolean {
  if (one.kind === "reply") return other.kind === "reply" && one.digest === other.digest;
  return other.kind === "failed" && one.check === other.check && versionsOf(one) === versionsOf(other);
}

const versionsOf = ({ objects }: ReadFailure): string =>
  JSON.stringify(objects.map(({ object, number }) => [object, number]));

const isComplete = (result: ReadResult): result is AttestedResult =>
  result.kind === "failed" || (result.kind === "reply" && result.text !== undefined);

/** The result of t+1 members, of which at least one is correct. */
export function attestedResult({ results }: OpenRead, { faultsTolerated }: Domain): AttestedResult | undefined {
  const all = [...results.values()];
  const needed = weakQuorum(faultsTolerated);
  return all.filter(isComplete).find((result) => all.filter((other) => areEqual(result, other)).length >= needed);
}

/**
 * True if no other regulator had released anything when the round began. t+1 members would not prove that, because the
 * correct one among them may have missed the takeover.
 */
export const isConfirmed = ({ masters, domain, answered }: Round): boolean =>
  masters === "confirmed" || domain.members.every((member) => answered.get(member) === true);
