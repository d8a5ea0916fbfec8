/** Decides whether an execution server is asked to report failures as entries that testers verify (docs/internals/protocol.md §3). */
import { type DispatchOrder, isSystemPrincipal } from "@redoubt/shared";
import type { PendingRequest } from "../logs/index.ts";
import { isUnproven } from "./circuit-breaker/canary.ts";
import { applicationOf } from "./circuit-breaker/versions.ts";
import type { AttributionContext } from "./state.ts";

type Mode = Pick<DispatchOrder, "verifiesFailures" | "keepsBugsOpen" | "keepsViolationsOpen">;

const REPORTED: Mode = {};
const VERIFIED: Mode = { verifiesFailures: true };
const WITH_OPEN_BUGS: Mode = { verifiesFailures: true, keepsBugsOpen: true };
const ALL_OPEN: Mode = { ...WITH_OPEN_BUGS, keepsViolationsOpen: true };

/** Redoubt's own operations rely on being closed when they fail. */
export const verifiesFailures = ({ record, internal }: PendingRequest): boolean =>
  internal !== "genesis" && !record.operation.startsWith("$");

export function failureModeOf(regulator: AttributionContext, request: PendingRequest): Mode {
  if (!verifiesFailures(request)) return REPORTED;
  const { record, internal } = request;
  // No outsider can send these at will. Any other violation is final, or exploits could roll back the version that stops them.
  if (internal !== undefined || record.released === true || isSystemPrincipal(record.clientId)) return ALL_OPEN;
  return mayRunAgain(regulator, request) ? WITH_OPEN_BUGS : VERIFIED;
}

/** An outcome is final. A request that would be withheld for a corrected version, or held for review, must not get one. */
function mayRunAgain(regulator: AttributionContext, request: PendingRequest): boolean {
  const { record } = request;
  const { applicationVersion, operation } = record;
  return (
    isUnproven(regulator, request) ||
    applicationOf(regulator, record).operationOf(operation)?.holdMs !== undefined ||
    regulator.attribution.breaker.isSuspect(applicationVersion, operation, regulator.step.wall)
  );
}
