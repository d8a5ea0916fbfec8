/**
 * The application is repeatedly upgraded and rolled back, amid all the seed's other faults. A reply names the version
 * that made it, and any other version's acceptance test fails it. A request executed, tested, shadow-run or settled
 * under a version other than its ticket's would thus be classified as malformed, and the ordinary checkers would report
 * a wrongly rejected request.
 */
import type { WorldPlan } from "../world-plan.ts";

export const changingVersions = (plan: WorldPlan): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, changesVersions: true },
});
