/**
 * The execution server runs a request as a transaction and multicasts the resulting change. No other component trusts
 * it.
 *
 *   dispatching ──▶ fetching ──▶ worker ──▶ commit ──▶ batching ──▶ outgoing ──▶ replicas
 *                    ▲  ▲                     │ conflict
 *          replicas ─┘  └─────────────────────┘
 *
 * `scheduler.ts` moves each execution through these stages.
 *
 * Input: dispatches and shadow runs from the regulator, objects from replicas, and results from workers. Output: a
 * batch of changes, or a failure report.
 */
export * from "./execution-server.ts";
export * from "./types.ts";
