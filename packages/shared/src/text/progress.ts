/** How far a long task has got and how long it will still take, as commands and pages show it. */
import { formatBytes } from "./bytes.ts";
import { formatDuration } from "./duration.ts";

const RATE_WINDOW_MS = 60_000;
/** A rate is measured over this share of the time that is left, so that a change of pace shows before the end. */
const RATE_WINDOW_SHARE = 0.25;
const RATE_WINDOW_MIN_MS = 10_000;
const SAMPLE_MS = 1_000;
/** A shorter time gives no usable rate. */
const RATE_MIN_MS = 2_000;
/** Nor do the first few bytes, until a whole window has passed. */
const RATE_MIN_SHARE = 0.005;
const WATCH_MS = 3_000;
/** A server that crashes during its task again and again would otherwise be awaited forever. */
const SETBACKS_MAX = 5;

interface Sample {
  readonly left: number;
  readonly atMs: number;
}

/** Follows the work that is left, so a task whose total grows as fast as it works makes no progress. */
export class Countdown {
  readonly #samples: Sample[] = [];
  #hasBegun = false;
  #least = Number.POSITIVE_INFINITY;
  #advancedAtMs = 0;

  /** @param nowMs on a monotonic clock */
  note(left: number, nowMs: number): Pick<TaskProgress, "leftMs" | "isAdvancing"> {
    const samples = this.#samples;
    // The wait for a task's start says nothing about its rate, so that is measured from its first progress.
    if (!this.#hasBegun) this.#hasBegun = left < (samples.pop()?.left ?? left);
    if (left < this.#least) [this.#least, this.#advancedAtMs] = [left, nowMs];
    if (nowMs - (samples.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY) >= SAMPLE_MS) samples.push({ left, atMs: nowMs });
    while (nowMs - (samples[1]?.atMs ?? nowMs) >= RATE_WINDOW_MS) samples.shift();
    const isLongEnough = (since: Sample): boolean =>
      nowMs - since.atMs >= RATE_WINDOW_MIN_MS && since.left - left >= left * RATE_WINDOW_SHARE;
    const first = samples.findLast(isLongEnough) ?? samples[0] ?? { left, atMs: nowMs };
    const [gained, spanMs] = [first.left - left, nowMs - first.atMs];
    const isKnown =
      left > 0 && gained > 0 && spanMs >= (gained >= left * RATE_MIN_SHARE ? RATE_MIN_MS : RATE_WINDOW_MS);
    return {
      leftMs: isKnown ? Math.ceil((left * spanMs) / gained / 1_000) * 1_000 : null,
      isAdvancing: nowMs - this.#advancedAtMs < RATE_WINDOW_MS,
    };
  }
}

const TASKS = {
  replay: "replaying its journal",
  copy: "copying data",
  check: "checking its copy",
  indexes: "building its indexes",
  history: "fetching its history",
  database: "filling its database",
  snapshot: "writing a snapshot",
} as const;

/** A server's task that takes time in proportion to the data. */
export interface TaskProgress {
  server: string;
  task: keyof typeof TASKS;
  unit: "bytes" | "slots" | "objects";
  done: number;
  total: number;
  /** At the rate of the last 10 to 60 s; null if that is unknown. A replica's copy includes the check that follows it. */
  leftMs: number | null;
  /** It has come closer to its end within the last minute. */
  isAdvancing: boolean;
}

/** A clause to append to an amount; empty if the time is unknown. */
export const timeLeftClause = (leftMs: number | null): string =>
  leftMs === null ? "" : `, about ${formatDuration(leftMs).replace(".0", "")} left`;

export const taskTitle = ({ server, task }: TaskProgress): string => `${server} is ${TASKS[task]}`;

export function describeTask(progress: TaskProgress): string {
  const { unit, done, total, leftMs, isAdvancing } = progress;
  // Nobody knows beforehand how many of the objects an index covers.
  const bound = progress.task === "indexes" ? "at most " : "";
  const amount =
    unit === "bytes" ? `${formatBytes(done)} of ${formatBytes(total)}` : `${done} of ${bound}${total} ${unit}`;
  return `${taskTitle(progress)}: ${amount}${isAdvancing ? timeLeftClause(leftMs) : ", no progress for over a minute"}`;
}

type Actions = readonly { readonly progress?: readonly TaskProgress[] }[];

/** Each task once, although several actions may wait for it. */
export const tasksOf = (actions: Actions = []): TaskProgress[] => [
  ...new Map(actions.flatMap(({ progress = [] }) => progress).map((each) => [each.server, each])).values(),
];

/** For a command that waits for servers: prints their progress every few seconds. */
export class ProgressWatch {
  readonly #status: () => Promise<{ readonly actions?: Actions }>;
  readonly #print: (line: string) => void;
  readonly #seen = new Map<string, { readonly done: number; readonly line: string; readonly setbacks: number }>();
  #polledAtMs: number | undefined;

  constructor(status: () => Promise<{ readonly actions?: Actions }>, print: (line: string) => void) {
    this.#status = status;
    this.#print = print;
  }

  /** May be called at any rate. True if it has just seen progress, so that the caller's timeout should start again. */
  async poll(nowMs: number): Promise<boolean> {
    this.#polledAtMs ??= nowMs;
    if (nowMs - this.#polledAtMs < WATCH_MS) return false;
    this.#polledAtMs = nowMs;
    const status = await this.#status().catch(() => undefined);
    // A replica serves while it writes a snapshot, so nothing waits for that.
    const tasks = tasksOf(status?.actions).filter(({ task }) => task !== "snapshot");
    return tasks.filter((task) => this.#take(task)).length > 0;
  }

  #take(task: TaskProgress): boolean {
    const before = this.#seen.get(taskTitle(task));
    const line = describeTask(task);
    const setbacks = (before?.setbacks ?? 0) + Number(task.done < (before?.done ?? 0));
    this.#seen.set(taskTitle(task), { done: task.done, line, setbacks });
    if (line !== before?.line) this.#print(line);
    return task.isAdvancing && task.done !== before?.done && setbacks <= SETBACKS_MAX;
  }
}
