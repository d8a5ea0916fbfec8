/**
 * Learning turns one confirmed attack into signatures that also match its variants (docs/security/learning.md).
 *
 *   attack ──▶ lessons ──▶ learner/ ◀──probes──▶ dry runs
 *                 │
 *                 ▼
 *   request ──▶ signatures (patterns/) ──▶ rejected, or the suspect lane
 *                 ▲
 *                 └── withdrawal: a release, a corrected version, a match that passes, age
 *
 * Input: quarantined and verified requests, and the manager's commands. Output: dry runs, journal records and events.
 */
export { advanceLearning } from "./advance.ts";
export {
  applyLearningChange,
  noteVerified,
  restoreLearning,
  type SavedLessons,
  type SavedObservations,
  saveLessons,
  saveObservations,
} from "./changes.ts";
export { isLaneFull, laneFullResponse, laneOfFailure, noteAttack, routeOf } from "./lane.ts";
export { considerLearning } from "./lessons.ts";
export {
  describePattern,
  Intervals,
  isObject,
  matchesPattern,
  quotesValue,
  SignatureIndex,
  Substrings,
} from "./patterns/index.ts";
export { onSignatureQuestion } from "./questions.ts";
export { type LearnedMatch, screenLearned } from "./screening.ts";
export { createLearningState, type LearningState } from "./state.ts";
export { withdrawLessons } from "./withdrawal.ts";
export { eraseBefore, eraseRequests, onEraseRequests } from "./erasure.ts";
