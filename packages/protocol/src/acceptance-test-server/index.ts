/**
 * The acceptance test server of the basic profile tests the changes that t+1 replicas agree on.
 *
 *   replicas' votes ──▶ candidate ──fetch the record──▶ test ──▶ verdict to the regulator, report to the masters
 *
 * Input: votes, change records, shadow run results, and epochs from the decision stream. Output: one verdict per
 * change.
 */
export * from "./acceptance-test-server.ts";
export * from "./types.ts";
