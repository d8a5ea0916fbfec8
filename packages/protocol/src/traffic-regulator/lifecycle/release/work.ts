/** What an answered request has cost, by the replicas' counts. Execution servers report nothing about it. */
import { faultsToleratedBy } from "../../../quorum.ts";
import type { Measured } from "../../fairness/index.ts";
import type { PendingRequest } from "../../logs/index.ts";

/** The most that t+1 members report, so that faulty ones cannot raise a charge. */
export function attestedWork(
  reports: Iterable<{ readonly work?: number | undefined }>,
  faultsTolerated: number,
): number {
  const counts: number[] = [];
  for (const { work = 0 } of reports) counts.push(work);
  return counts.sort((one, other) => other - one)[faultsTolerated] ?? 0;
}

/** Undefined after a failure or a retry, whose time is not the caller's doing. */
export function measure({ ending, current, attempt, readOnly }: PendingRequest): Measured | undefined {
  if (ending?.kind !== "reply" || attempt > (readOnly ? 2 : 1)) return undefined;
  const work = current
    ? attestedWork(current.votes.values(), faultsToleratedBy(current.homeMembers.length))
    : ending.work;
  if (work === undefined) return undefined;
  return { work, replyCharacters: ending.reply.length, kind: readOnly ? "read" : "write" };
}
