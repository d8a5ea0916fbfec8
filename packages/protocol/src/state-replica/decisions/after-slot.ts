/**
 * The follow-up to an applied slot on a running replica: retries the work that waited for it, and retests and reports
 * surviving changes.
 */

import { holdKeyOf } from "../admission/held-changes.ts";
import { keysOfCluster, wake } from "../admission/intake.ts";
import { isHomeMember, startTests } from "../answers/acceptance-tests.ts";
import { sendMemberAnswers } from "../answers/member-answers.ts";
import type { Replica, Step } from "../context.ts";
import { retryFetches } from "../reads/fetches.ts";
import type { StoredBatch } from "../storage/stored-batch.ts";
import type { SlotConsequences } from "./apply-slot.ts";

export function afterSlot(replica: Replica, step: Step, consequences: SlotConsequences): void {
  for (const batch of consequences.survivors) takeUpSurvivor(replica, step, batch);
  if (replica.held.size > 0) wake(replica, step, keysOf(replica, consequences));
  if (consequences.installedEpochs.size === 0) return;
  replica.transfer.installed(replica.store.clusters, step.now);
  replica.scrub.expedite(replica, step);
  retryFetches(replica, step);
}

const keysOf = (replica: Replica, { installedEpochs, clusters }: SlotConsequences): string[] => [
  holdKeyOf({ kind: "survivors" }),
  ...[...installedEpochs].map((epoch) => holdKeyOf({ kind: "epoch", epoch })),
  ...[...clusters].flatMap((cluster) => keysOfCluster(replica, cluster)),
];

/** The old epoch's testers may be gone, so every home member tests a survivor (docs/internals/protocol.md §4). */
function takeUpSurvivor(replica: Replica, step: Step, batch: StoredBatch): void {
  // Its client may be waiting for the masters' decision.
  replica.reports.expedite(step.now);
  replica.reports.watch(batch, step.now);
  if (isHomeMember(replica, batch) && startTests(replica, step, batch)) return;
  replica.reports.report(batch, step.now);
  sendMemberAnswers(replica, step, batch);
}
