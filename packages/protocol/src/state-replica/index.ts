/**
 * The state replica: keeps the versions of objects, and judges every change before it does.
 *
 *   change ──▶ admission, examination ──▶ store ──▶ answer to the regulator, report to the masters
 *               │ refused                  │  ▲
 *               ▼                          ▼  │ decisions of the masters
 *             refusal, evidence       acceptance test (optimized profile)
 *
 * In: changes of execution servers, questions of the regulator, decisions of the masters, fetches of other members. Out:
 * answers with checksums and verdicts, objects with what proves them, and a journal that brings all of it back.
 */
export { isSameState } from "./recovery/checkpoint.ts";
export * from "./state-replica.ts";
export * from "./scrub/sweep-host.ts";
export * from "./scrub/sweep-reader.ts";
export * from "./types.ts";
