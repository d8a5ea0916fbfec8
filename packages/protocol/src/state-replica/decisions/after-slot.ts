/** What a live member does after it took in a slot: wake what waited for it, test and report survivors again. */
import { isHomeMember, startTest } from "../answers/acceptance-tests.ts";
import { sendMemberAnswers } from "../answers/answers.ts";
import type { ChangeEntry } from "../storage/change-entry.ts";
import type { Replica, Turn } from "../context.ts";
import { retryFetches } from "../reads/fetches.ts";
import { holdKeyOf } from "../admission/held-changes.ts";
import { keysOfCluster, wake } from "../admission/intake.ts";
import type { SlotConsequences } from "./apply-slot.ts";

export function afterSlot(replica: Replica, turn: Turn, consequences: SlotConsequences): void {
  for (const entry of consequences.survivors) takeUpSurvivor(replica, turn, entry);
  if (replica.held.size > 0) wake(replica, turn, keysOf(replica, consequences));
  if (consequences.installedEpochs.size === 0) return;
  replica.transfer.installed(replica.store.clusters, turn.now);
  replica.scrub.hasten(replica, turn.now);
  retryFetches(replica, turn);
}

const keysOf = (replica: Replica, { installedEpochs, clusters }: SlotConsequences): string[] => [
  ...[...installedEpochs].map((epoch) => holdKeyOf({ kind: "epoch", epoch })),
  ...[...clusters].flatMap((cluster) => keysOfCluster(replica, cluster)),
];

/** Testers of the old epoch may be gone: every home member tests a survivor (docs/PROTOCOL.md §4). */
function takeUpSurvivor(replica: Replica, turn: Turn, entry: ChangeEntry): void {
  // Its client may wait for the masters' word.
  replica.reports.hurry(turn.now);
  replica.reports.watch(entry, turn.now);
  if (isHomeMember(replica, entry) && startTest(replica, turn, entry)) return;
  replica.reports.report(entry, turn.now);
  sendMemberAnswers(replica, turn, entry);
}
