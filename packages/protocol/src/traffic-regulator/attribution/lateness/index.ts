/**
 * Late is not guilty: what a server's process could do while it was late.
 *
 *   late ──▶ look at the process ──▶ frozen, or could have answered: its fault; starved: nobody's
 *
 * In: readings of node agents, how long requests take. Out: a judgement, and how long an attempt may take.
 */
export type { Lateness } from "./judgement.ts";
export * from "./lateness.ts";
