/**
 * Byzantine behaviours of execution servers and replicas, as pure functions. Only the simulator and the drills use
 * them.
 */

export * from "./adversary.ts";
export { bendingEntries, isApplicationChange } from "./batches.ts";
export * from "./catalogue.ts";
export * from "./colluding-replicas.ts";
export * from "./conspiracy.ts";
export * from "./drill-adversaries.ts";
export { IMPLANT_TRIGGER, LEAK_ENCODINGS } from "./drill-forms.ts";
export * from "./drill-titles.ts";
export * from "./history/erasure-adversaries.ts";
export * from "./execution-adversaries.ts";
export { changeFirstNumber } from "./json-tampering.ts";
export * from "./message-adversaries.ts";
export { whisper } from "./multicast-adversaries.ts";
export * from "./replica-adversaries.ts";
export * from "./service-adversaries.ts";
export { aimAt } from "./shell-adversaries.ts";
export * from "./shifting.ts";
export * from "./together.ts";
export { falseSnapshots } from "./history/snapshot-adversaries.ts";
export { forgedRepairs } from "./ticket-adversaries.ts";
