/** The newest valid requests that admission has refused, such as over a rate limit. They are in no log, so only in memory. */
import { normaliseAddress } from "../addresses.ts";
import type { AdmitRequest } from "../request-types.ts";
import type { InvalidRequestRecord } from "../types.ts";

/** Requests that were turned away, such as with 429, and that the console can list. @limit Retention */
const TURNED_AWAY_MAX = 1_000;
export const TEXT_KEPT_MAX = 200;

export class TurnedAway {
  readonly #ring: InvalidRequestRecord[] = [];
  #count = 0;

  add(request: AdmitRequest, clientId: string, status: number, problem: string, wall: number): void {
    this.#ring[this.#count++ % TURNED_AWAY_MAX] = {
      kind: "unqualified",
      clientId,
      address: normaliseAddress(request.address),
      operation: request.operation.slice(0, TEXT_KEPT_MAX),
      status,
      problem,
      detail: "",
      omitted: 0,
      at: Math.trunc(wall),
    };
  }

  /** In no order. */
  get all(): readonly InvalidRequestRecord[] {
    return this.#ring;
  }
}
