/** The figures of one run. */
import type { Json } from "../harness/http.ts";
import type { Load } from "../load/closed-loop.ts";
import type { Judgement } from "../load/judgement.ts";

/**
 * @param share 0 … 1
 * @returns the smallest value that at least that share does not exceed
 */
export function percentile(values: readonly number[], share: number): number | null {
  const sorted = [...values].sort((left, right) => left - right);
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? null;
}

/** @param values milliseconds */
const figures = (values: readonly number[]) => ({
  count: values.length,
  p50: percentile(values, 0.5),
  p99: percentile(values, 0.99),
  max: percentile(values, 1),
});

function byName(entries: readonly Json[], nameOf: (entry: Json) => string, figureOf: (entry: Json) => number) {
  const names = [...new Set(entries.map(nameOf))].sort();
  return Object.fromEntries(
    names.map((name) => [name, figures(entries.filter((entry) => nameOf(entry) === name).map(figureOf))]),
  );
}

export function summary(
  seed: number,
  { result, load, judgement, seconds }: { result: Json; load: Load; judgement: Judgement; seconds: number },
) {
  const { lost, doubled, serializable, operations } = judgement;
  // Report databases, which are on no request's path, and whole-cluster crashes separately.
  const single = result.restarts.filter(({ role }: Json /*?*/) => role !== "everything" && role !== "database");
  const ms = (entry: Json /*?*/) => entry.ms;
  const isRight = lost === 0 && doubled === 0 && serializable;
  return {
    passed: isRight && operations > 0 && load.unanswered.length === 0 && load.harmed.length === 0,
    cycles: result.cycles,
    operations,
    lost,
    doubled,
    serializable,
    seconds: Math.round(seconds),
    seed,
    kinds: result.kinds,
    repeated: load.repeated,
    unanswered: load.unanswered.length,
    harmed: load.harmed.length,
    restartP99Ms: percentile(single.map(ms), 0.99),
    restartMs: byName(result.restarts, ({ role }) => role, ms),
    withoutAnswerMs: byName(result.gapsMs, ({ kind }) => kind, ms),
    problems: [...judgement.problems, ...load.unanswered, ...load.harmed].slice(0, 20),
  };
}
