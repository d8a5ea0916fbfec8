/** I8: all masters decide the same commands for the same slot. Seen from outside: their decision streams agree. */
import { type Decision, withoutSummary } from "@redoubt/shared";
import type { Checker, Violation } from "../../observation/observation.ts";

/** JSON would write the summary as an object with a key for each byte. */
const compact = (decision: Decision): unknown =>
  decision.kind === "verified" && decision.summary ? [withoutSummary(decision), decision.summary.toBase64()] : decision;

export const checkAgreement: Checker = ({ decisions }) => {
  const violations: Violation[] = [];
  const bySlot = new Map<number, { text: string; master: string }>();
  for (const [master, stream] of decisions) {
    let previous = 0;
    for (const slot of stream) {
      if (slot.slot <= previous)
        violations.push({ invariant: "I8", detail: `${master} applied slot ${slot.slot} after ${previous}` });
      previous = slot.slot;
      const text = JSON.stringify(slot.decisions.map(compact));
      const other = bySlot.get(slot.slot);
      if (!other) bySlot.set(slot.slot, { text, master });
      else if (other.text !== text) {
        violations.push({
          invariant: "I8",
          detail: `slot ${slot.slot}: ${master} and ${other.master} decided differently`,
        });
      }
    }
  }
  return violations;
};
