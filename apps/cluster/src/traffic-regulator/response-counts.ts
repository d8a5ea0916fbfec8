/**
 * Counts responses to clients by outcome. This happens outside the core so that it includes the 503s sent while the core is not
 * ready or its disk is full.
 */
import { PROBLEM_TYPE_BASE } from "@redoubt/protocol";
import type { Answer } from "./http/index.ts";

const REJECTED = `{"type":"${PROBLEM_TYPE_BASE}rejected"`;

export class ResponseCounts {
  readonly totals = { "responses.succeeded": 0, "responses.clientErrors": 0, "responses.serverErrors": 0 };

  /** Rejected and held requests are left out: the core counts them as attacks or as blocked. */
  count({ status, headers, bodyText }: Answer): void {
    if (status === 403 && bodyText.startsWith(REJECTED)) return;
    if (status === 202 && headers["retry-after"] !== undefined) return;
    if (status >= 500) this.totals["responses.serverErrors"] += 1;
    else if (status >= 400) this.totals["responses.clientErrors"] += 1;
    else this.totals["responses.succeeded"] += 1;
  }
}
