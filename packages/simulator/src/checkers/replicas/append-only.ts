/**
 * Checks that journals are append-only (I1): every earlier state of a journal is a byte-for-byte prefix of every later
 * one.
 */
import type { Checker, Violation } from "../../observation/observation.ts";

export const checkAppendOnly: Checker = ({ snapshots }) => {
  const violations: Violation[] = [];
  const earlier = new Map<string, readonly string[]>();
  for (const { server, texts } of snapshots) {
    const before = earlier.get(server) ?? [];
    const changed = before.findIndex((text, record) => texts[record] !== text);
    if (changed >= 0) {
      const what = changed < texts.length ? "was overwritten" : "is gone";
      violations.push({ invariant: "I1", detail: `${server}: record ${changed} of its journal ${what}` });
    }
    earlier.set(server, texts);
  }
  return violations;
};
