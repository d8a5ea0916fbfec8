/** What this room knows, the regulator as far as it sees it, and the timers of single requests. */
import type { RequestId } from "@redoubt/shared";
import { Pace } from "../../adaptive-timeout.ts";
import type { Regulator as WithBlame } from "../attribution/index.ts";
import type { PendingRequest } from "../logs/index.ts";
import { Ancestors } from "./release/ancestors.ts";
import { Deadlines } from "./timeouts/deadlines.ts";
import { Retests } from "./release/designations.ts";
import { GenesisProgress } from "./genesis.ts";
import type { KeyQuota } from "./key-quota.ts";
import { QuorumWatch } from "./timeouts/quorum.ts";

/** Members are asked again when answers are missing for this long. */
export const FIRST_RETRY_MS = 100;

export interface Way {
  readonly genesis: GenesisProgress;
  readonly quota: KeyQuota;
  readonly quorum: QuorumWatch;
  readonly retests: Retests;
  readonly ancestors: Ancestors<PendingRequest>;
  readonly deadlines: Deadlines<PendingRequest>;
  /** From a dispatch to its reply, as of late. */
  readonly pace: Pace;
  /** Requests in state `waiting`, oldest first. */
  readonly waiting: Set<PendingRequest>;
  /** To be judged again before the step ends. */
  readonly toJudge: Set<PendingRequest>;
  readonly outcomeQuestions: Set<RequestId>;
  /** When members were last told that a client waits for the masters. */
  hurriedAt: number;
  housekeepingAt: number;
  /** When something last came in that was no mere sign of life. */
  stirredAt: number;
  trafficAt: number;
}

export interface Regulator extends WithBlame {
  readonly way: Way;
}

export const openWay = (quota: KeyQuota): Way => ({
  genesis: new GenesisProgress(),
  quota,
  quorum: new QuorumWatch(),
  retests: new Retests(),
  ancestors: new Ancestors(),
  deadlines: new Deadlines(),
  pace: new Pace(FIRST_RETRY_MS),
  waiting: new Set(),
  toJudge: new Set(),
  outcomeQuestions: new Set(),
  hurriedAt: Number.NEGATIVE_INFINITY,
  housekeepingAt: 0,
  stirredAt: 0,
  trafficAt: 0,
});

/** Arms the request's own timer: the earliest of retry, attempt deadline and clients' patience. */
export function schedule(regulator: Regulator, request: PendingRequest): void {
  let due = request.retryAt ?? Number.POSITIVE_INFINITY;
  if (request.state === "running" && request.current) due = Math.min(due, request.current.deadlineAt);
  for (const { expiresAt } of request.exchanges) due = Math.min(due, expiresAt);
  if (due === Number.POSITIVE_INFINITY) return;
  if (request.scheduledAt !== undefined && request.scheduledAt <= due) return;
  request.scheduledAt = due;
  regulator.way.deadlines.add(due, request);
}

/** Asks again after so long, or longer while everything takes longer than it does in an idle cluster. */
export const retryAtPace = (regulator: Regulator, request: PendingRequest, delayMs: number): void =>
  retryAfter(regulator, request, delayMs * regulator.way.pace.stretch(regulator.logs.counts.L3));

export function retryAfter(regulator: Regulator, request: PendingRequest, delayMs: number): void {
  request.retryAt = regulator.turn.now + delayMs;
  schedule(regulator, request);
}
