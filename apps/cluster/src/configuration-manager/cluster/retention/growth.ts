/** How fast each machine's disk fills, from the health history of its nodes. */
import type { HealthFigureRow, ManagerStore } from "@redoubt/database";
import type { DiskGrowth } from "./types.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const SAMPLES_MIN = 3;

/** `at`: milliseconds since 1970. */
type Sample = { readonly at: number; readonly bytes: number };
/** By node, oldest first. */
export type DiskSamples = ReadonlyMap<string, readonly Sample[]>;

export interface Machine {
  readonly nodes: string[];
  readonly usedBytes: number;
  readonly freeBytes: number | null;
}

/** The last day in steps of ten minutes, or the single minutes of a node that is younger than an hour. */
export async function readDiskSamples(
  figures: Pick<ManagerStore["healthFigures"], "since">,
  now: number,
): Promise<DiskSamples> {
  const minutes = byNode(await figures.since(new Date(now - HOUR_MS), 60, "node-agent"));
  const steps = byNode(await figures.since(new Date(now - DAY_MS), 600, "node-agent"));
  return new Map([...minutes, ...[...steps].filter(([, samples]) => spanOf(samples) >= HOUR_MS)]);
}

function byNode(rows: readonly HealthFigureRow[]): Map<string, Sample[]> {
  const nodes = new Map<string, Sample[]>();
  for (const { subject, at, diskBytes } of rows) {
    if (diskBytes === null) continue;
    if (!nodes.has(subject)) nodes.set(subject, []);
    nodes.get(subject)?.push({ at: at.getTime(), bytes: diskBytes });
  }
  return nodes;
}

const spanOf = (samples: readonly Sample[]): number => (samples.at(-1)?.at ?? 0) - (samples[0]?.at ?? 0);

/** By least squares, so that the steps in which history is dropped average out. */
function bytesPerDayOf(samples: readonly Sample[]): number | null {
  if (samples.length < SAMPLES_MIN) return null;
  const sum = (of: (sample: Sample) => number): number => samples.reduce((total, sample) => total + of(sample), 0);
  const meanAt = sum(({ at }) => at) / samples.length;
  const meanBytes = sum(({ bytes }) => bytes) / samples.length;
  const slope = sum(({ at, bytes }) => (at - meanAt) * (bytes - meanBytes)) / sum(({ at }) => (at - meanAt) ** 2);
  return Math.round(slope * DAY_MS);
}

export function growthOf(machine: Machine, all: DiskSamples): DiskGrowth {
  const [samples = []] = machine.nodes.map((node) => all.get(node) ?? []).sort((a, b) => b.length - a.length);
  const bytesPerDay = bytesPerDayOf(samples);
  const { freeBytes } = machine;
  const isFilling = bytesPerDay !== null && bytesPerDay > 0 && freeBytes !== null;
  const daysUntilFull = isFilling ? Math.floor((freeBytes / bytesPerDay) * 10) / 10 : null;
  return { ...machine, bytesPerDay, measuredMs: spanOf(samples), daysUntilFull };
}
