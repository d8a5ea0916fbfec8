/** Keeps the last few CPU readings that node agents took of each late process, newest last. */
import type { ProcessorReading, ServerName } from "@redoubt/shared";
import type { ProcessorUse } from "./judgement.ts";

export interface ProcessName {
  readonly server: ServerName;
  readonly incarnation: string;
}

interface Sample {
  /** Arrival time of the reading, on the regulator's clock. */
  readonly at: number;
  readonly reading: ProcessorReading;
}

interface Watched {
  askedAt: number;
  /** Time of the oldest unanswered probe. */
  unansweredSince: number | undefined;
  readonly samples: Sample[];
}

const PROCESSES_MAX = 32;
const SAMPLES_MAX = 32;

const nameOf = ({ server, incarnation }: ProcessName): string => `${server} ${incarnation}`;

export class ProcessorReadings {
  readonly #watched = new Map<string, Watched>();

  /** True if a probe is due: at most one every `everyMs`. */
  ask(process: ProcessName, now: number, everyMs: number): boolean {
    const name = nameOf(process);
    let watched = this.#watched.get(name);
    if (!watched) {
      watched = { askedAt: Number.NEGATIVE_INFINITY, unansweredSince: undefined, samples: [] };
      this.#watched.set(name, watched);
      if (this.#watched.size > PROCESSES_MAX) {
        const [oldest] = this.#watched.keys();
        if (oldest !== undefined) this.#watched.delete(oldest);
      }
    }
    if (now - watched.askedAt < everyMs) return false;
    watched.askedAt = now;
    watched.unansweredSince ??= now;
    return true;
  }

  take(process: ProcessName, reading: ProcessorReading, now: number): void {
    const watched = this.#watched.get(nameOf(process));
    if (!watched) return;
    watched.unansweredSince = undefined;
    watched.samples.push({ at: now, reading });
    // Keep the oldest reading for long spans and the newest for the present.
    if (watched.samples.length > SAMPLES_MAX) watched.samples.splice(1, 1);
  }

  newestAt(process: ProcessName): number | undefined {
    return this.#watched.get(nameOf(process))?.samples.at(-1)?.at;
  }

  /** How long the oldest probe has gone unanswered. */
  unansweredMs(process: ProcessName, now: number): number {
    const since = this.#watched.get(nameOf(process))?.unansweredSince;
    return since === undefined ? 0 : now - since;
  }

  /** CPU use between the first and last readings since `since`; undefined with fewer than two. */
  use(process: ProcessName, since: number): ProcessorUse | undefined {
    const samples = (this.#watched.get(nameOf(process))?.samples ?? []).filter(({ at }) => at >= since);
    const first = samples[0]?.reading;
    const last = samples.at(-1)?.reading;
    if (!first || !last || last.atMs <= first.atMs) return undefined;
    const spanMs = last.atMs - first.atMs;
    return {
      spanMs,
      usedMs: last.usedMs - first.usedMs,
      // Exited threads drop out of the counter, so it can decrease.
      waitedMs: Math.max(0, last.waitedMs - first.waitedMs),
      stoppedMs: last.atMs - (samples.find(({ reading }) => reading.pulse === last.pulse)?.reading ?? last).atMs,
      contendedShare: (last.crowdedMs - first.crowdedMs) / spanMs,
    };
  }
}
