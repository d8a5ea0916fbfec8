/**
 * Checks that batches are decided whole and in order. A decision lists exactly the entries that replicas store under its
 * digest (I4). No batch of an epoch is verified or released before the survivors of that epoch's settlement (I5, I7).
 */
import { type Digest, type Epoch, epochOf, readSummary, verifiedRequests } from "@redoubt/shared";
import { type Checker, longestOf, type Observation, type Violation } from "../../observation/observation.ts";

export const checkBatches: Checker = (observation) => [
  ...checkWhole(observation),
  ...checkSurvivorsFirst(observation),
  ...checkReleases(observation),
];

function checkWhole({ decisions, stored }: Observation): Violation[] {
  const entries = new Map<Digest, Set<string>>();
  for (const changes of stored.values())
    for (const { digest, record, replyDigest } of changes) {
      const { requestId, attempt } = record.ticket.body;
      entries.set(digest, (entries.get(digest) ?? new Set()).add(`${requestId} ${attempt} ${replyDigest}`));
    }
  const violations: Violation[] = [];
  for (const decision of longestOf(decisions).flatMap((slot) => slot.decisions)) {
    if (decision.kind !== "verified") continue;
    const { digest } = decision.change;
    const listed = verifiedRequests(decision).map(
      ({ change, replyDigest }) => `${change.requestId} ${change.attempt} ${replyDigest}`,
    );
    // `versions.ts` reports a batch that is on no disk.
    if ([...(entries.get(digest) ?? listed)].join() !== listed.join())
      violations.push({ invariant: "I4", detail: `${digest} is verified with other entries than it has on disk` });
  }
  return violations;
}

function checkSurvivorsFirst({ decisions }: Observation): Violation[] {
  const violations: Violation[] = [];
  const survivors = new Map<Epoch, Digest[]>();
  const verified = new Set<Digest>();
  for (const decision of longestOf(decisions).flatMap((slot) => slot.decisions)) {
    if (decision.kind === "settled")
      survivors.set(
        decision.epoch,
        decision.survivors.map(({ digest }) => digest),
      );
    if (decision.kind !== "verified") continue;
    const { digest } = decision.change;
    const before = decision.summary && survivors.get(epochOf(readSummary(decision.summary).terms));
    const pending = before?.find((survivor) => !verified.has(survivor));
    if (pending) violations.push({ invariant: "I7", detail: `${digest} is verified before the survivor ${pending}` });
    verified.add(digest);
  }
  return violations;
}

const checkReleases = ({ releases }: Observation): Violation[] =>
  releases
    .filter(({ changes }) => changes.length > 0 && changes.every(({ precedesSurvivors }) => precedesSurvivors))
    .map(({ requestId, at }) => ({
      invariant: "I7",
      detail: `reply to ${requestId} left at ${at.toFixed(1)} ms, before the survivors of its epoch were verified`,
    }));
