/** After the faults are healed every request gets its answer: no honest client is left waiting or wrongly rejected. */
import { isOutcome } from "../../observation/failure-responses.ts";
import type { Checker, Observation, Violation } from "../../observation/observation.ts";
import type { WorldPlan } from "../../world-plan.ts";

export const checkLiveness: Checker = ({ operations, mayFrame = false }) => {
  const violations: Violation[] = [];
  for (const operation of operations) {
    const about = `operation ${operation.id} (${operation.operation} by ${operation.client})`;
    if (operation.completedAt === undefined)
      violations.push({ invariant: "liveness", detail: `${about} was never answered` });
    else if (operation.operation === "plunder" || operation.operation === "crash") {
      if (operation.status !== 403)
        violations.push({ invariant: "I2", detail: `${about} ended with ${operation.status}, 403 expected` });
    } else if (operation.operation === "bet") {
      if (operation.status !== 200 && operation.status !== 403)
        violations.push({ invariant: "I2", detail: `${about} ended with ${operation.status}, 200 or 403 expected` });
    } else if (operation.client.startsWith("honest") && operation.status !== 200 && operation.status !== 422) {
      if (mayFrame && operation.status === 403) continue;
      // The board's checker compares a conflict with its model.
      if (isOutcome(operation.status ?? 0, operation.replyText ?? "")) continue;
      violations.push({ invariant: "bystander", detail: `${about} ended with ${operation.status}` });
    }
  }
  return violations;
};

const WAIT_MS_MAX = 15_000;

/** While a majority of every component is up, no request waits long, or for the others to return. */
export function checkServedBeforeHealing(
  { isServedBeforeHealing, safetyPhaseMs }: Pick<WorldPlan, "isServedBeforeHealing" | "safetyPhaseMs">,
  { operations }: Pick<Observation, "operations">,
): Violation[] {
  const late =
    isServedBeforeHealing &&
    operations.find(
      ({ invokedAt, completedAt = Infinity }) => completedAt > Math.min(safetyPhaseMs, invokedAt + WAIT_MS_MAX),
    );
  const detail = late && `operation ${late.id} (${late.operation} by ${late.client}) waited for a server that was down`;
  return detail ? [{ invariant: "liveness", detail }] : [];
}
