/**
 * What the components decide, without network, disk, clock or chance: a folder for each, named as in the paper.
 *
 *   client ──▶ traffic-regulator ──dispatch──▶ execution-server ──change──▶ state-replica, acceptance-test-server
 *     ▲          │  ▲  ▲                                                       │ report          │ answer, verdict
 *     └──reply───┘  │  └───────────────────────────────────────────────────────┼─────────────────┘
 *                   └─────────────decisions───────────── state-master ◀────────┘
 *
 *   health-monitor ──who is alive──▶ configuration-manager ──▶ servers to start and to stop
 *
 * In: messages with their authenticated sender, time, what was written. Out: what to write, send, start and stop, as plain data
 * (`core.ts`).
 */
export * from "./acceptance-test-server/index.ts";
export * from "./application-port.ts";
export * from "./applications.ts";
export * from "./configuration-manager/index.ts";
export * from "./core.ts";
export * from "./digests.ts";
export * from "./execution-server/index.ts";
export * from "./health-monitor/index.ts";
export * from "./latency-histogram.ts";
export * from "./quorum.ts";
export * from "./ranges.ts";
export * from "./state-master/index.ts";
export * from "./state-replica/index.ts";
export * from "./traffic-regulator/index.ts";
