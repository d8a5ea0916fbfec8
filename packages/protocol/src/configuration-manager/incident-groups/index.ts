/**
 * Groups events into incidents, so that subscribers get one message for what belongs together.
 *
 *   event ──▶ signal ──joins by its threads──▶ incident ──opened, escalated, resolved──▶ notice ──▶ message
 *
 * In: feed events in order, and time. Out: incidents to store, and when to notify subscribers.
 */
export { adviceFor, incidentPath, UNUSUAL_DELETIONS } from "./advice.ts";
export {
  findingKey,
  mainFindings,
  type News,
  newsOf,
  rank as severityRank,
  type Silence,
  silencedUntil,
  toldOfAll,
} from "./findings.ts";
export { type Finding, type GroupNotice, type IncidentGroup, incidentCount, resolvedAtOf, type Told } from "./group.ts";
export { IncidentGrouping } from "./grouping.ts";
export { currentHeadline, didSentence, messageOf, subjectLine } from "./messages.ts";
export { topicsOf, topicsOfKind } from "./topics.ts";
export { checkFailure, isDeliberateStop, NODE_REMOVED, SERVER_REMOVED } from "./signals.ts";
