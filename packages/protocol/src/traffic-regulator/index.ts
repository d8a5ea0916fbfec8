/**
 * The traffic regulator: the only entry of requests and the only exit of replies. It runs no application code and believes no
 * single server: members' words count from t+1 on, the masters' decisions come through their stream in order.
 *
 *   client ──▶ door ──admitted──▶ way ──dispatch──▶ execution server ──change──▶ members, testers
 *     ▲          │ refused         │ ▲                                                │
 *     └──────────┴─────reply───────┘ └──────────────answers, decisions────────────────┘
 *                                  │ failed, late
 *                                  ▼
 *                                blame ──▶ dispatched again, or condemned; facts for the manager
 *
 * In: requests of clients, answers of members and testers, decisions of the masters, orders of the manager. Out: replies,
 * dispatches, discarded servers, facts, and a journal that brings all of it back.
 *
 * Five rooms, each with its own part of the state. One may use those below it and no other; what it needs of one above it is
 * given when it is opened (`state.ts`).
 *
 *   door     who may have what: refusals, known answers, new requests
 *   way      one request through L3, from its admission to its answer
 *   blame    who was at fault: server, request, member, tester, application or nobody
 *   leases   who holds which object clusters, in which epoch, with which members
 *   logs     L1, L2, L3, what happened to each request, facts
 *
 * Beside them: what the manager asks (`orders.ts`), the journal read again (`recovery.ts`, `checkpoint.ts`), and how a backup gets
 * the logs and its turn (`backup/`).
 */
export { covers, exemptWithin, normaliseAddress, normaliseRange } from "./addresses.ts";
export { BREAKER_OPEN_MS, BREAKER_PRINCIPALS } from "./attribution/index.ts";
export { decideFailover, type FailoverDecision, LogCopy, LogFeed, type LogSource } from "./backup/index.ts";
export { isSameState as isSameRegulatorState } from "./checkpoint.ts";
export { describeProblems, PROBLEM_TYPE_BASE, problemResponse } from "./problems.ts";
export { createTrafficRegulator } from "./regulator.ts";
export * from "./types.ts";
