/**
 * Decides whether a timeout is the server's fault, from what its process could have done in that time.
 *
 *   timeout ──▶ probe the process's CPU use ──▶ frozen or able to answer: at fault; starved of CPU: not at fault
 *
 * Input: readings from node agents, and request latencies. Output: a judgement, and the timeout for an attempt.
 */
export type { Lateness } from "./judgement.ts";
export * from "./lateness.ts";
