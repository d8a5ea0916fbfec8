/** A review has one reason, in the decision panel. Reading the payload and replaying use it too. */
import type { Reason } from "../shell/reason-field";

export const reviewReasonId = "review-reason";

/** If the reason is missing, shows the error at its field and moves the focus there. */
export function requireReason(reason: Reason): boolean {
  if (reason.isGiven()) return true;
  document.querySelector<HTMLElement>(`#${reviewReasonId} textarea`)?.focus();
  return false;
}
