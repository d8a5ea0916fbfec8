/** Principals under which the cluster itself makes requests. No client id contains a colon, so no client can have one of them. */

/** Reads and updates the outbox through its built-in operations. */
export const OUTBOX_PRINCIPAL = "system:outbox";
/** Builds and removes indexes. */
export const INDEX_PRINCIPAL = "system:indexes";
export const INDEX_BUILD_OPERATION = "$index-build";
export const INDEX_DROP_OPERATION = "$index-drop";
/** Runs the operations that an application has scheduled. */
export const SCHEDULER_PRINCIPAL = "system:scheduler";
/** Writes a repair of history that an administrator has authorised. */
export const REPAIR_PRINCIPAL = "system:repair";
/** Every application has this operation, and no bundle contains its code. */
export const REPAIR_OPERATION = "$repair";
/** In `allow`: no caller has this role, whatever its list of roles says, so only the scheduler reaches the operation. */
export const SCHEDULER_ONLY = "$scheduler";
/** Sends the test request that the regulator always quarantines, as virus scanners do with their test file. */
export const DRILL_PRINCIPAL = "system:drill";
export const DRILL_OPERATION = "$drill";
/** The name of the built-in signature that matches it. */
export const DRILL_SIGNATURE = "drill";

export const isDrill = ({ reason, check }: { readonly reason: string; readonly check: string }): boolean =>
  reason === "signature" && check === DRILL_SIGNATURE;

/** By principal: how the names of the built-in operations begin that it alone may call. */
export const OWN_OPERATIONS: ReadonlyMap<string | undefined, string> = new Map([
  [OUTBOX_PRINCIPAL, "$outbox-"],
  [INDEX_PRINCIPAL, "$index-"],
]);

export const isSystemPrincipal = (principal: string | undefined): boolean =>
  OWN_OPERATIONS.has(principal) ||
  principal === SCHEDULER_PRINCIPAL ||
  principal === DRILL_PRINCIPAL ||
  principal === REPAIR_PRINCIPAL;

/** A built-in operation that only the manager can call. */
export const isManagerOperation = (operation: string): boolean =>
  operation.startsWith("$") && [...OWN_OPERATIONS.values()].some((prefix) => operation.startsWith(prefix));

export const isOutboxOperation = (operation: string): boolean => operation.startsWith("$outbox-");
