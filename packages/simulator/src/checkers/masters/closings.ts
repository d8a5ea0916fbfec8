/**
 * Checks definite rejections (docs/internals/protocol.md §5, I4). An executed request gets 403 only after the masters have closed
 * it. They close it only after t+1 replicas of its home cluster have fenced it durably; only faulty replicas may have
 * claimed a fence without storing it.
 */
import type { Checker, Violation } from "../../observation/observation.ts";

export const checkClosings: Checker = ({ rejections, closings, faultyReplicas }) => {
  const violations: Violation[] = [];
  for (const { requestId, at, closed } of rejections) {
    if (!closed)
      violations.push({
        invariant: "I4",
        detail: `${requestId} was rejected at ${at.toFixed(1)} ms and is not closed`,
      });
  }
  for (const { requestId, fencedBy, faultsTolerated } of closings) {
    const needed = faultsTolerated + 1 - faultyReplicas.size;
    const fences = [...fencedBy].filter((replica) => !faultyReplicas.has(replica)).length;
    if (fences < needed)
      violations.push({
        invariant: "I4",
        detail: `${requestId} is closed with only ${fences} fences on correct replicas`,
      });
  }
  return violations;
};
