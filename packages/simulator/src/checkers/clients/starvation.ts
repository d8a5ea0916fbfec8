/** Checks that no caller starves: while one waits for its next reply, no other gets more than a bounded number. */
import type { ClientOperation, Observation, Violation } from "../../observation/observation.ts";
import type { WorldPlan } from "../../world-plan.ts";

export function checkStarvation({ clients, overtakenMax }: WorldPlan, { operations }: Observation): Violation[] {
  if (overtakenMax === undefined) return [];
  const principals = new Map(clients.map(({ name, principal = name }) => [name, principal]));
  const endOf = ({ completedAt }: ClientOperation): number => completedAt ?? Number.POSITIVE_INFINITY;
  const callers = [...new Set(principals.values())].map((name) => ({
    name,
    own: operations
      .filter(({ client }) => principals.get(client) === name)
      .sort((one, other) => endOf(one) - endOf(other)),
  }));
  for (const { name, own } of callers)
    for (const [index, operation] of own.entries()) {
      const from = Math.max(
        own[index - 1]?.completedAt ?? 0,
        Math.min(...own.slice(index).map(({ invokedAt }) => invokedAt)),
      );
      for (const other of callers) {
        const count = other.own.filter((each) => endOf(each) > from && endOf(each) < endOf(operation)).length;
        if (count > overtakenMax)
          return [
            {
              invariant: "starvation",
              detail: `${name} got no reply after ${from} ms while ${other.name} got ${count}`,
            },
          ];
      }
    }
  return [];
}
