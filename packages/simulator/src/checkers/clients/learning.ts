/**
 * Learning harms no honest client and exempts no attack. A learned signature rejects no request of an honest client,
 * and blocks nobody. Once an operation has a signature, no variant of the attack on it reaches a shared worker.
 */
import type { Checker, Violation } from "../../observation/observation.ts";

export const checkLearning: Checker = ({ learning, operations }) => {
  if (!learning) return [];
  const violations: Violation[] = [];
  const report = (detail: string): void => void violations.push({ invariant: "learning", detail });
  for (const [requestId, client] of learning.stopped) {
    if (client.startsWith("honest")) report(`a learned signature stopped request ${requestId} of ${client}`);
    if (learning.blockedFor.has(requestId)) report(`${client} was blocked for matching a learned signature`);
  }
  for (const { client, operation, input, requestId = "", invokedAt } of operations) {
    const isOrdinary = "amount" in input && Number(input.amount) > 0;
    if (!client.startsWith("variant") || isOrdinary) continue;
    const learnedAt = learning.learnedAt.get(operation) ?? Number.POSITIVE_INFINITY;
    if (invokedAt < learnedAt) report(`nothing was learned about ${operation} before ${client} sent its variant`);
    else if (learning.inSharedWorker.has(requestId)) report(`the variant of ${client} ran in a shared worker`);
  }
  return violations;
};
