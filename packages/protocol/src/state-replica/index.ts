/**
 * The state replica stores object versions, and validates every change before storing it.
 *
 *   change ──▶ admission/ ──▶ storage/ ──▶ answers/ ──▶ answer to the regulator, report to the masters
 *                │ refused      ▲
 *                ▼              └── decisions/ ◀── the masters' decision stream
 *              refusal
 *
 * `reads/` serves fetches and the state explorer, `recovery/` handles restarts and state transfer, `scrub/` finds
 * and repairs disk corruption, `horizon/` replaces old history with a snapshot, `joining/` starts a replica from one, and
 * `erasure/` removes single values from history.
 *
 * Input: changes from execution servers, queries from the regulator, the masters' decisions, and fetches. Output:
 * answers with checksums and verdicts, objects with their checksums, and journal records from which all of this is
 * recovered.
 */
export * from "./erasure/jobs.ts";
export * from "./horizon/snapshot-builder.ts";
export {
  concernsGatherer,
  gathererSettings,
  type MissingHistory,
  isSentForGatherer,
  substituteRecord,
} from "./joining/history.ts";
export * from "./joining/state-snapshot.ts";
export { isSameState } from "./recovery/checkpoint.ts";
export * from "./state-replica.ts";
export * from "./scrub/sweep-host.ts";
export * from "./scrub/sweep-reader.ts";
export type { JournalBase } from "./storage/snapshot.ts";
export * from "./storage/snapshot-format.ts";
export { DEFAULT_MEMORY } from "./storage/store.ts";
export * from "./types.ts";
