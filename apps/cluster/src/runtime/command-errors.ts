/** Errors that the command line shows as one line, without a stack trace. */

/** The command is invalid, whatever the state of the machine. */
export class UsageError extends Error {}
/** The command is valid, but cannot be carried out in the current state. */
export class RefusedError extends Error {}
