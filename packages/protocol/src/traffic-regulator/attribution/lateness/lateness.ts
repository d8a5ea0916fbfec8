/**
 * Late is not guilty (docs/PROTOCOL.md §6): before anything is held against a server for being late, its node agent is asked
 * what its process could do. Nobody is asked about requests that are in time.
 */
import type { ProcessorReading } from "@redoubt/shared";
import { put } from "../../../core.ts";
import { isPrimary } from "../../context.ts";
import { addFact, type PendingRequest } from "../../logs/index.ts";
import type { Regulator } from "../state.ts";
import { isWithRoom, judgeLateness, type Lateness, type ProcessorUse } from "./judgement.ts";
import { Paces } from "./attempt-timeouts.ts";
import { type ProcessName, ProcessorReadings } from "./readings.ts";
import { Strain } from "./admission-control.ts";

export class LatenessWatch {
  readonly readings = new ProcessorReadings();
  readonly paces = new Paces();
  readonly strain = new Strain();
  /** How late the regulator's own housekeeping was lately. */
  ownLagMs = 0;
}

const LOOK_EVERY_MS = 400;
/** A judgement rests on a look that is no older. */
const FRESH_MS = 200;
/** An agent that has not answered by then is away. */
const ANSWER_PATIENCE_MS = 500;
/** What is left of a lag with every round of housekeeping. */
const LAG_KEPT_SHARE = 0.8;
/** Of the time or CPU time that a request may take: so much computing is no waiting. */
const COMPUTED_SHARE = 0.5;

/** Has its agent look at a process, unless it did so lately. */
export function lookAt(regulator: Regulator, { server, incarnation }: ProcessName, everyMs = LOOK_EVERY_MS): void {
  if (regulator.blame.lateness.readings.ask({ server, incarnation }, regulator.turn.now, everyMs))
    put(regulator.turn, { kind: "lookAt", server, incarnation });
}

export function takeReading(regulator: Regulator, process: ProcessName, reading: ProcessorReading): void {
  regulator.blame.lateness.readings.take(process, reading, regulator.turn.now);
}

export interface LateWork {
  readonly startedAt: number;
  readonly limitMs: number;
  readonly isOvertaken: boolean;
}

/** Undefined: its agent is being asked; judge again in a moment. */
export function judgeLate(regulator: Regulator, process: ProcessName, work: LateWork): Lateness | undefined {
  const { now } = regulator.turn;
  const { readings, strain, ownLagMs } = regulator.blame.lateness;
  const newestAt = readings.newestAt(process) ?? Number.NEGATIVE_INFINITY;
  if (now - newestAt > FRESH_MS) {
    lookAt(regulator, process, FRESH_MS);
    if (readings.unansweredMs(process, now) < ANSWER_PATIENCE_MS) return undefined;
  }
  const use = readings.use(process, work.startedAt);
  const { startedAt, limitMs, isOvertaken } = work;
  const judgement = judgeLateness({ use, ownLagMs, elapsedMs: now - startedAt, limitMs, isOvertaken });
  // Everybody in turn cannot be at fault: another one is replaced only when somebody was in time since.
  return judgement === "stood-still" && !strain.mayReplace(now) ? "starved" : judgement;
}

/** Nobody is at fault that this request is late. */
export function noteStarved(regulator: Regulator, { record, internal }: PendingRequest): void {
  const { strain } = regulator.blame.lateness;
  regulator.traffic.count("starved");
  // Nobody waits for an answer to these, and nobody knows their names.
  if (internal) return;
  if (strain.late(record.operation, regulator.logs.counts.L3, regulator.turn.now))
    addFact(regulator, { kind: "machineSlow", operations: [...strain.operations] });
}

/** A request was answered. */
export function noteInTime(
  { blame: { lateness }, turn: { now } }: Regulator,
  { current, record, deadlineMs }: PendingRequest,
): void {
  lateness.strain.served();
  if (!current) return;
  lateness.paces.took(record.applicationVersion, record.operation, deadlineMs, now - current.startedAt);
}

/** Part of the housekeeping, which was due at `dueAt`. */
export function keepLateness(regulator: Regulator, dueAt: number): void {
  const { lateness } = regulator.blame;
  const { now } = regulator.turn;
  const lagMs = dueAt > 0 ? now - dueAt : 0;
  lateness.ownLagMs = Math.max(lagMs, LAG_KEPT_SHARE * lateness.ownLagMs);
  if (isPrimary(regulator) && lateness.strain.isOver(now)) {
    addFact(regulator, { kind: "machineSlowOver", operations: [...lateness.strain.operations] });
    lateness.strain.operations.clear();
  }
}

/** A process that ran nothing but this used up what the request may, on a machine with room. */
export function hasComputedAlone(
  regulator: Regulator,
  process: ProcessName,
  startedAt: number,
  budgetMs: number,
): boolean {
  const use: ProcessorUse | undefined = regulator.blame.lateness.readings.use(process, startedAt);
  return use !== undefined && isWithRoom(use) && use.usedMs >= COMPUTED_SHARE * budgetMs;
}
