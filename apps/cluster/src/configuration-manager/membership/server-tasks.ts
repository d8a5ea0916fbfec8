/** Derives from the reports on a replica or master which long task it is doing, and how far that has got. */
import { Countdown, type ServerReport, type TaskProgress } from "@redoubt/shared";
import type { Reporter } from "./readiness.ts";

/** A replica checks its copy about this many times as fast as it makes it. */
const CHECK_SPEEDUP = 4;
/** The shares of a join's time: the members write the snapshot, and the replica fetches and loads it. */
const JOIN_SHARES = { written: 0.35, fetched: 0.2, loaded: 0.45 } as const;
/** A master that needs more copies of the state than this to become ready makes no progress. */
const COPIES_MAX = 3;

export interface TaskView extends Reporter {
  readonly report: Pick<ServerReport, "incarnation" | "replay"> | undefined;
  readonly unready?: string | undefined;
}

type Counters = Readonly<Record<string, number>>;

interface Reading extends Pick<TaskProgress, "task" | "done" | "total"> {
  /** The work that is left, if that is more than this task's. */
  readonly left?: number;
  /** Tells apart tasks of one kind that follow each other directly. */
  readonly slot?: number | undefined;
}

/** What a new replica must copy from this one. */
const replicaBytes = ({ storedBytes = 0, historyBytes = storedBytes, snapshotBytes = 0 }: Counters): number =>
  historyBytes + snapshotBytes;

/** The median over the servers that are in sync, because a replica may lie. */
export function typical(
  views: readonly TaskView[],
  of: (counters: Counters) => number | undefined,
): number | undefined {
  const values = views
    .flatMap(({ health, unready }) => (health && unready === undefined ? (of(health.counters) ?? []) : []))
    .filter((value) => value >= 0 && value <= Number.MAX_SAFE_INTEGER);
  return values.sort((one, other) => one - other)[values.length >> 1];
}

/** The tasks that keep these servers from being ready or complete. */
export const recoveriesOf = (views: readonly (Pick<TaskView, "progress"> | undefined)[]): TaskProgress[] =>
  views.flatMap((view) => view?.progress ?? []).filter(({ task }) => task !== "snapshot");

export const isAnyAdvancing = (tasks: readonly TaskProgress[]): boolean => tasks.some(({ isAdvancing }) => isAdvancing);

function copyOf(counters: Counters, total: number, horizon: number): Reading {
  const { horizonSlot = 0, snapshotFetchedBytes = 0, scrubDoneBytes = 0 } = counters;
  // What it had copied before the horizon moved is replaced by the snapshot.
  const done = horizonSlot < horizon ? snapshotFetchedBytes : replicaBytes(counters);
  const checked = horizonSlot < horizon ? 0 : scrubDoneBytes;
  const left = Math.max(0, total - done) + Math.max(0, Math.max(done, total) - checked) / CHECK_SPEEDUP;
  const run = { left, slot: horizon };
  return checked > 0 ? { task: "check", done: checked, total: done, ...run } : { task: "copy", done, total, ...run };
}

/** Undefined unless the replica is joining from a snapshot, or the members are writing one. */
function joinOf(counters: Counters, replicas: readonly TaskView[]): Reading | undefined {
  const { joinBytes, joinFetchedBytes = 0, joinLoadedBytes = 0, appliedThrough = 0 } = counters;
  const written = typical(replicas, ({ suppliedObjects = 0, objects = 0 }) =>
    suppliedObjects > 0 ? suppliedObjects / objects : undefined,
  );
  if (!joinBytes && (written === undefined || appliedThrough > 0)) return undefined;
  const size = typical(replicas, ({ storeBytes }) => storeBytes) ?? 0;
  const share = joinBytes
    ? JOIN_SHARES.written + (JOIN_SHARES.fetched * joinFetchedBytes + JOIN_SHARES.loaded * joinLoadedBytes) / joinBytes
    : JOIN_SHARES.written * (written ?? 0);
  const total = joinBytes ?? size;
  return { task: "copy", done: Math.round(share * total), total, left: Math.round(1e9 * (1 - share)), slot: -1 };
}

/** The size of all history, according to the replicas that hold it. */
export const historySize = (replicas: readonly TaskView[]): number | undefined =>
  typical(replicas, (counters) => (counters.lacksHistoryThrough ? undefined : replicaBytes(counters)));

const horizonOf = (replicas: readonly TaskView[]): number => typical(replicas, ({ horizonSlot }) => horizonSlot) ?? 0;

/** In bytes, because one slot of a bulk load takes as long as a thousand others. A temporary replica fetches nothing. */
function historyOf({ historyFetchedBytes: done }: Counters, replicas: () => readonly TaskView[]): Reading | undefined {
  if (done === undefined) return undefined;
  // The fetch starts over when the horizon moves.
  return { task: "history", done, total: historySize(replicas()) ?? done, slot: horizonOf(replicas()) };
}

/** A build reads only the objects of the indexed types, so it may end before it reaches the total. */
const indexBuildOf = ({ indexesBuilding, indexedObjects: done = 0, objects = 0 }: Counters): Reading | undefined =>
  indexesBuilding ? { task: "indexes", done, total: Math.max(done, objects) } : undefined;

function readingOf(view: TaskView, replicas: () => readonly TaskView[]): Reading | undefined {
  const { component, state, report, health, unready } = view;
  if (component !== "state-replica" && component !== "state-master") return undefined;
  if (!health || health.incarnation !== (report ?? health).incarnation)
    return report?.replay && { task: "replay", done: report.replay.doneBytes, total: report.replay.totalBytes };
  if (state === "down" || state === "discarded") return undefined;
  const { snapshotDoneBytes: done = 0, snapshotTotalBytes: total = 0, snapshotSlot: slot } = health.counters;
  if (component === "state-replica") {
    if (unready === undefined) {
      const snapshot = done < total ? ({ task: "snapshot", done, total, slot } as const) : undefined;
      return indexBuildOf(health.counters) ?? snapshot ?? historyOf(health.counters, replicas);
    }
    const join = joinOf(health.counters, replicas());
    if (join) return join;
    const ofMembers = historySize(replicas());
    return ofMembers ? copyOf(health.counters, ofMembers, horizonOf(replicas())) : undefined;
  }
  if (total > 0) return { task: "copy", done, total };
  const {
    databaseUp,
    databaseAnswers,
    fillsDatabase,
    isTemporary,
    appliedSlot = 0,
    decidedThrough = 0,
  } = health.counters;
  const isBehind = fillsDatabase === 1 ? isTemporary !== 1 : unready !== undefined;
  const isFilling = isBehind && databaseUp !== 0 && databaseAnswers !== 0 && appliedSlot < decidedThrough;
  return isFilling ? { task: "database", done: appliedSlot, total: decidedThrough } : undefined;
}

/** The copies that a master's process has begun since it was last ready. */
interface Copies {
  readonly incarnation: string | undefined;
  readonly count: number;
  /** Of the current one; infinite between two. */
  readonly done: number;
}

interface Run {
  readonly name: string;
  readonly countdown: Countdown;
  /**
   * The slots that a database lacked at the start, until it has them. They are counted apart from newer ones, because
   * the large slots of a bulk load are copied more slowly than small ones are added.
   */
  readonly goal?: number;
}

function continueRun(known: Run | undefined, name: string, { task, done, total }: Reading): Run {
  if (known?.name !== name) return { name, countdown: new Countdown(), ...(task === "database" && { goal: total }) };
  return known.goal !== undefined && done >= known.goal ? { name, countdown: new Countdown() } : known;
}

export class ServerTasks {
  readonly #replicas: () => readonly TaskView[];
  readonly #runs = new WeakMap<TaskView, Run>();
  readonly #copies = new WeakMap<TaskView, Copies>();

  constructor(replicas: () => readonly TaskView[]) {
    this.#replicas = replicas;
  }

  /** To be called regularly. */
  progressOf(view: TaskView, nowMs: number): TaskProgress | undefined {
    const reading = readingOf(view, this.#replicas);
    const copies = view.component === "state-master" ? this.#countCopies(view, reading) : 0;
    if (!reading) {
      this.#runs.delete(view);
      return undefined;
    }
    const { task, total } = reading;
    const done = Math.max(0, Math.min(reading.done, total));
    // A copy and its check are one run, so a check that is repeated forever is no progress.
    const name = `${view.report?.incarnation} ${task === "check" ? "copy" : task} ${reading.slot} ${copies}`;
    const run = continueRun(this.#runs.get(view), name, reading);
    this.#runs.set(view, run);
    const unit = task === "database" ? "slots" : task === "indexes" ? "objects" : "bytes";
    const { leftMs, isAdvancing } = run.countdown.note(reading.left ?? (run.goal ?? total) - done, nowMs);
    return { server: view.server, task, unit, done, total, leftMs, isAdvancing: isAdvancing && copies <= COPIES_MAX };
  }

  #countCopies(view: TaskView, reading: Reading | undefined): number {
    const incarnation = view.report?.incarnation;
    const known = this.#copies.get(view);
    const before = known?.incarnation === incarnation && (reading || view.unready !== undefined) ? known : undefined;
    const done = reading?.task === "copy" ? reading.done : Number.POSITIVE_INFINITY;
    const count = (before?.count ?? 0) + Number(done < (before?.done ?? Number.POSITIVE_INFINITY));
    this.#copies.set(view, { incarnation, count, done });
    return count;
  }
}
