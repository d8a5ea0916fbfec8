/**
 * Counts responses to clients by outcome. This happens outside the core so that it includes the 503s sent while the core is not
 * ready or its disk is full.
 */
import { PROBLEM_TYPE_BASE } from "@redoubt/protocol";
import type { Answer } from "./http/index.ts";

const REJECTED = `{"type":"${PROBLEM_TYPE_BASE}rejected"`;
const OVERLOADED = `{"type":"${PROBLEM_TYPE_BASE}overloaded"`;

/** Undefined for rejected and held requests, which the core counts by their cause. */
export function outcomeOf({
  status,
  headers,
  bodyText,
}: Answer): "succeeded" | "clientErrors" | "serverErrors" | undefined {
  if (status === 403 && bodyText.startsWith(REJECTED)) return undefined;
  if (status === 202 && headers["retry-after"] !== undefined) return undefined;
  // Only a full suspect lane names the request. An attacker who fills it must not be able to fake an outage.
  if (status === 503 && headers["redoubt-request-id"] && bodyText.startsWith(OVERLOADED)) return "clientErrors";
  if (status >= 500) return "serverErrors";
  return status >= 400 ? "clientErrors" : "succeeded";
}

const COUNTERS = {
  succeeded: "responses.succeeded",
  clientErrors: "responses.clientErrors",
  serverErrors: "responses.serverErrors",
} as const;

export class ResponseCounts {
  readonly totals = { [COUNTERS.succeeded]: 0, [COUNTERS.clientErrors]: 0, [COUNTERS.serverErrors]: 0 };

  count(answer: Answer): void {
    const outcome = outcomeOf(answer);
    if (outcome !== undefined) this.totals[COUNTERS[outcome]] += 1;
  }
}
