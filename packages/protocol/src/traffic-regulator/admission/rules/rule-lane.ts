/**
 * Bounds the requests that rules have sent to the suspect lane. Each needs a worker process of its own, so without a
 * bound they would fill L3 and crowd out all other requests.
 */
import type { PendingRequest } from "../../logs/index.ts";
import type { Refusal } from "../../problems.ts";

/** Pending requests that rules sent to the suspect lane; more get 503 `overloaded`. @limit Screening rules */
const RULE_LANE_MAX = 32;
/** Pending requests of one client or end user that rules sent to the suspect lane; more get 429 `too-many-requests`. @limit Screening rules */
const RULE_LANE_PER_CLIENT_MAX = 8;

export class RuleLane {
  #requests: PendingRequest[] = [];

  add(request: PendingRequest): void {
    this.#requests.push(request);
  }

  /** The refusal for a further request of this client, if there is no room. */
  refusalFor(clientId: string): Refusal | undefined {
    this.#requests = this.#requests.filter(({ state }) => state !== "ended");
    if (this.#requests.filter(({ record }) => record.clientId === clientId).length >= RULE_LANE_PER_CLIENT_MAX)
      return { problem: "too-many-requests", counted: "client-limit", clientId, retryAfterSeconds: 1 };
    if (this.#requests.length < RULE_LANE_MAX) return undefined;
    return { problem: "overloaded", counted: "overload", clientId, retryAfterSeconds: 1 };
  }
}
