/** The order of the steps. */
import type { SeededRandom } from "@redoubt/simulator";

export function shuffled<Step>(steps: readonly Step[], random: SeededRandom): Step[] {
  const left = [...steps];
  return steps.flatMap(() => left.splice(random.below(left.length), 1));
}

/** A random Eulerian circuit: every step directly follows every step, itself too, exactly once. */
export function allPairs<Step>(steps: readonly Step[], random: SeededRandom): Step[] {
  const unused = new Map(steps.map((step) => [step, shuffled(steps, random)]));
  const walk: Step[] = [];
  const visit = (step: Step): void => {
    const successors = unused.get(step) ?? [];
    for (let next = successors.pop(); next !== undefined; next = successors.pop()) visit(next);
    walk.unshift(step);
  };
  visit(random.pick(steps));
  return walk;
}

/** A shard such as `2/15`. It begins with the last step of the one before, so no pair is lost between them. */
export function shardOf<Step>(walk: readonly Step[], shard: string): Step[] {
  const [number = 0, count = 0] = /^\d+\/\d+$/.test(shard) ? shard.split("/").map(Number) : [];
  if (number < 1 || number > count) throw new Error(`expected a shard such as 2/15, not ${shard}`);
  const endOf = (each: number): number => Math.floor((each * (walk.length - 1)) / count);
  return walk.slice(endOf(number - 1), endOf(number) + 1);
}
