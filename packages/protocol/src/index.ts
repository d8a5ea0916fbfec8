/**
 * The protocol cores: the logic of each component, without network, disk, clock or randomness. Each folder is named
 * after the component in the paper.
 *
 *   client ──▶ traffic-regulator ──dispatch──▶ execution-server ──change──▶ state-replica, acceptance-test-server
 *     ▲          │  ▲  ▲                                                       │ report          │ answer, verdict
 *     └──reply───┘  │  └───────────────────────────────────────────────────────┼─────────────────┘
 *                   └─────────────decisions───────────── state-master ◀────────┘
 *
 *   health-monitor ──liveness──▶ configuration-manager ──▶ servers to start and to stop
 *
 * Input: messages with an authenticated sender, the time, and journal records. Output: plain data that describes what
 * to write, send, start and stop (`core.ts`).
 */
export * from "./acceptance-test-server/index.ts";
export * from "./application-port.ts";
export * from "./applications.ts";
export * from "./configuration-manager/index.ts";
export * from "./core.ts";
export * from "./digests.ts";
export * from "./erasure/erased-batches.ts";
export * from "./execution-server/index.ts";
export * from "./health-monitor/index.ts";
export * from "./latency-histogram.ts";
export * from "./parsed-input.ts";
export * from "./quorum.ts";
export * from "./ranges.ts";
export * from "./store/bloom-filter.ts";
export * from "./store/row-store.ts";
export * from "./store/state-checksum.ts";
export * from "./state-master/index.ts";
export * from "./state-replica/index.ts";
export * from "./token-bucket.ts";
export * from "./traffic-regulator/index.ts";
export { isIntactBatch } from "./well-formed.ts";
