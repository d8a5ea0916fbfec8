/** Principals under which the cluster itself makes requests. No client id contains a colon, so no client can have one of them. */

/** Reads and updates the outbox through its built-in operations. */
export const OUTBOX_PRINCIPAL = "system:outbox";
/** Runs the operations that an application has scheduled. */
export const SCHEDULER_PRINCIPAL = "system:scheduler";

export const isSystemPrincipal = (principal: string | undefined): boolean =>
  principal === OUTBOX_PRINCIPAL || principal === SCHEDULER_PRINCIPAL;

export const isOutboxOperation = (operation: string): boolean => operation.startsWith("$outbox-");
