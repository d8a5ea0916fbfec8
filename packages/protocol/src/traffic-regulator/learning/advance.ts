/** Learning's part of every step of the regulator. With nothing to do, it costs a few comparisons. */
import { isPrimary } from "../context.ts";
import { listAppeals, queueAppeals } from "./appeals.ts";
import { reviewLane } from "./lane.ts";
import { dropJobs, runJobs } from "./probes.ts";
import type { LearningContext } from "./state.ts";
import { runUpkeep } from "./withdrawal.ts";

/** Upkeep needs no timer of its own, because the regulator's maintenance takes a step at least once a second. */
const UPKEEP_MS = 2_000;

export function advanceLearning(regulator: LearningContext): void {
  const { learning, application } = regulator;
  const { now } = regulator.step;
  if (learning.lane.running.size + learning.lane.waiting.size > 0) reviewLane(regulator);
  const isUpkeepDue = now >= learning.upkeepAt || learning.version !== application.version;
  if (!isUpkeepDue && now < learning.wakeAt) return;
  if (!isPrimary(regulator)) {
    dropJobs(regulator, undefined);
    learning.wakeAt = Number.POSITIVE_INFINITY;
    return;
  }
  if (isUpkeepDue) {
    learning.upkeepAt = now + UPKEEP_MS;
    if (learning.version !== application.version) listAppeals(regulator);
    learning.version = application.version;
    queueAppeals(regulator);
    runUpkeep(regulator);
  }
  runJobs(regulator);
}
