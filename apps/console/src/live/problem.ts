/** The error message shown for a failed call: the manager's own message, never a stack trace or a bare code. */
import type { AdministrationRouter } from "@redoubt/cluster/api";
import { TRPCClientError } from "@trpc/client";

export interface Problem {
  sentence: string;
  /** The resource does not exist, so retrying will not help. */
  isMissing: boolean;
  /** The role lacks the permission, so retrying will not help. */
  isForbidden: boolean;
  /** The manager gave no answer, so the page recovers by itself. */
  isTemporary: boolean;
  /** Per input field, for forms. */
  fields: Record<string, string>;
}

export const needsLogIn = (error: unknown): boolean =>
  error instanceof TRPCClientError && error.data?.code === "UNAUTHORIZED";

/** The errors of calls that change something. */
export const errorsOfChanges = new WeakSet<object>();

const UNANSWERED = "No answer arrived, so this may or may not have taken effect. Check before you repeat it.";

/** An error for a form to show that does not come from the manager, such as a wrong password. */
export class FormProblem extends Error {
  readonly fields: Problem["fields"];
  constructor(message: string, field?: string) {
    super(message);
    this.fields = field === undefined ? {} : { [field]: message };
  }
}

export function problemOf(error: unknown): Problem {
  if (error instanceof FormProblem)
    return { sentence: error.message, isMissing: false, isForbidden: false, isTemporary: false, fields: error.fields };
  if (error instanceof TRPCClientError) {
    const known = error as TRPCClientError<AdministrationRouter>;
    const fields = Object.fromEntries((known.data?.fields ?? []).map(({ field, expected }) => [field, expected]));
    const code = known.data?.code;
    const sentence = code === "UNAUTHORIZED" ? "Your session has ended. Log in again." : known.message;
    if (code !== undefined) {
      const isTemporary = code === "SERVICE_UNAVAILABLE";
      return { sentence, isMissing: code === "NOT_FOUND", isForbidden: code === "FORBIDDEN", isTemporary, fields };
    }
  }
  return {
    sentence: errorsOfChanges.has(error as object) ? UNANSWERED : "The configuration manager cannot be reached.",
    isMissing: false,
    isForbidden: false,
    isTemporary: true,
    fields: {},
  };
}
