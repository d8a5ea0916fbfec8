/**
 * Per-minute metrics of every server and node, derived from their regular reports. A monotonic counter yields its
 * difference. A restarted process counts from zero, so that difference is omitted.
 */
import type { Component } from "@redoubt/shared";

export interface HealthSubject {
  readonly subject: string;
  readonly component: Component;
}

/** Null means unknown. `HealthFigure` in prisma/manager defines each figure and its source. */
export interface HealthFigures {
  readonly cpu: number | null;
  readonly memoryBytes: number | null;
  readonly diskBytes: number | null;
  readonly writeMs: number | null;
  readonly requestMs: number | null;
  readonly lagMs: number | null;
}

export interface MinuteOfHealth extends HealthSubject, HealthFigures {
  readonly restarts: number;
  readonly renewals: number;
}

/** Figures that are the ratio of two counters. */
type Ratio = "cpu" | "writeMs";
type Highest = "memoryBytes" | "diskBytes" | "lagMs";

interface Counted {
  /** As reported last. */
  part: number;
  whole: number;
  /** Increase since the minute began. */
  partGrown: number;
  totalGrowth: number;
}

interface Known extends HealthSubject {
  readonly ratios: Map<Ratio, Counted>;
  readonly highest: Map<Highest, number>;
  requests: { sum: number; count: number };
  process: { readonly order: string; readonly name: string } | undefined;
  restarts: number;
  renewals: number;
}

/** Maximum number of servers and nodes tracked. Further ones are ignored. */
const SUBJECTS_MAX = 500;

/** Reports may come from compromised servers, so negative and non-finite values are ignored. */
const isAmount = (value: number): boolean => Number.isFinite(value) && value >= 0;

export class MinuteFigures {
  readonly #known = new Map<string, Known>();

  /** `part` and `whole` are monotonic counters with an arbitrary origin. */
  takeCounted(of: HealthSubject, figure: Ratio, part: number, whole: number): void {
    const known = this.#of(of);
    if (!known || !isAmount(part) || !isAmount(whole)) return;
    const before = known.ratios.get(figure);
    const hasGrown = before !== undefined && part >= before.part && whole >= before.whole;
    known.ratios.set(figure, {
      part,
      whole,
      partGrown: (before?.partGrown ?? 0) + (hasGrown ? part - before.part : 0),
      totalGrowth: (before?.totalGrowth ?? 0) + (hasGrown ? whole - before.whole : 0),
    });
  }

  takeValue(of: HealthSubject, figure: Highest, value: number): void {
    const known = this.#of(of);
    if (known && isAmount(value)) known.highest.set(figure, Math.max(value, known.highest.get(figure) ?? 0));
  }

  takeRequests(of: HealthSubject, latencyMs: number): void {
    const known = this.#of(of);
    if (!known || !isAmount(latencyMs)) return;
    known.requests.sum += latencyMs;
    known.requests.count += 1;
  }

  /** @param order the command that started it, which is unchanged when a process that exited is restarted */
  takeProcess(of: HealthSubject, order: string, name: string): void {
    const known = this.#of(of);
    if (!known || known.process?.name === name) return;
    if (known.process?.order === order) known.restarts += 1;
    else if (known.process) known.renewals += 1;
    known.process = { order, name };
  }

  /** Ends the minute, and returns the figures of every subject that reported in it. */
  end(): MinuteOfHealth[] {
    const minutes = [...this.#known.values()].map(minuteOf);
    for (const known of this.#known.values()) restartCounters(known);
    return minutes.filter(
      ({ subject: _, component: __, ...figures }) =>
        !Object.values(figures).every((value) => value === null || value === 0),
    );
  }

  /** Forgets all other subjects. */
  keep(subjects: ReadonlySet<string>): void {
    for (const subject of this.#known.keys()) if (!subjects.has(subject)) this.#known.delete(subject);
  }

  #of({ subject, component }: HealthSubject): Known | undefined {
    const known = this.#known.get(subject);
    if (known || this.#known.size >= SUBJECTS_MAX) return known;
    const fresh: Known = {
      subject,
      component,
      ratios: new Map(),
      highest: new Map(),
      requests: { sum: 0, count: 0 },
      process: undefined,
      restarts: 0,
      renewals: 0,
    };
    this.#known.set(subject, fresh);
    return fresh;
  }
}

function minuteOf({ subject, component, ratios, highest, requests, restarts, renewals }: Known): MinuteOfHealth {
  const ratio = (figure: Ratio): number | null => {
    const { partGrown, totalGrowth } = ratios.get(figure) ?? { partGrown: 0, totalGrowth: 0 };
    return totalGrowth > 0 ? partGrown / totalGrowth : null;
  };
  return {
    subject,
    component,
    cpu: ratio("cpu"),
    memoryBytes: highest.get("memoryBytes") ?? null,
    diskBytes: highest.get("diskBytes") ?? null,
    writeMs: ratio("writeMs"),
    requestMs: requests.count > 0 ? requests.sum / requests.count : null,
    lagMs: highest.get("lagMs") ?? null,
    restarts,
    renewals,
  };
}

function restartCounters(known: Known): void {
  for (const counted of known.ratios.values()) counted.partGrown = counted.totalGrowth = 0;
  known.highest.clear();
  known.requests = { sum: 0, count: 0 };
  known.restarts = known.renewals = 0;
}
