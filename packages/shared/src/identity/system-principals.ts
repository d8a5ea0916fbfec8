/** Principals under which the cluster itself makes requests. No client id contains a colon, so no client can have one of them. */

/** Reads and updates the outbox through its built-in operations. */
export const OUTBOX_PRINCIPAL = "system:outbox";
/** Runs the operations that an application has scheduled. */
export const SCHEDULER_PRINCIPAL = "system:scheduler";
/** Writes a repair of history that an administrator has authorised. */
export const REPAIR_PRINCIPAL = "system:repair";
/** Every application has this operation, and no bundle contains its code. */
export const REPAIR_OPERATION = "$repair";
/** Sends the test request that the regulator always quarantines, as virus scanners do with their test file. */
export const DRILL_PRINCIPAL = "system:drill";
export const DRILL_OPERATION = "$drill";
/** The name of the built-in signature that matches it. */
export const DRILL_SIGNATURE = "drill";

export const isDrill = ({ reason, check }: { readonly reason: string; readonly check: string }): boolean =>
  reason === "signature" && check === DRILL_SIGNATURE;

export const isSystemPrincipal = (principal: string | undefined): boolean =>
  principal === OUTBOX_PRINCIPAL ||
  principal === SCHEDULER_PRINCIPAL ||
  principal === DRILL_PRINCIPAL ||
  principal === REPAIR_PRINCIPAL;

export const isOutboxOperation = (operation: string): boolean => operation.startsWith("$outbox-");
