/**
 * Bounds what repeated failures cost (docs/security/sanctions.md). A failed attempt costs an execution server and an epoch, and a
 * failed shadow run only a worker. So after a reproduced failure its operation is restricted: callers who are not
 * established take the suspect lane, which starts with a shadow run. `learning/lane.ts` runs the lane;
 * `lane-needs.ts` says who needs it.
 */
import { type Digest, isEndUser, trimOldest } from "@redoubt/shared";
import type { AdmittedRecord } from "../types.ts";

/** How long an operation stays restricted after its last reproduced failure. @limit Sanctions */
export const RESTRICTION_MS = 10 * 60_000;
/** Time without a failure after which callers skip a busy lane. It doubles whenever a failure gets past it. @limit Sanctions */
const CALM_MS = 30_000;
/** Shadow runs that must have passed since the last failure, too. */
const CALM_PASSES = 8;
/** Writes of end users who are not established that start with a shadow run, per operation, after an end user's attempt has failed. @limit Sanctions */
const SAMPLES = 3;
const RESTRICTIONS_MAX = 1_024;
const REMEMBERED_MAX = 10_000;

export type Call = Pick<AdmittedRecord, "applicationVersion" | "operation" | "clientId" | "inputDigest">;

/** Times are milliseconds since 1970. */
interface Restriction {
  readonly since: number;
  failedAt: number;
  calmMs: number;
  passes: number;
  readonly failuresByUser: Map<string, number>;
  /** Inputs that have cost a server and not passed since. With poisoned data, every victim sends the same one. */
  readonly payloads: Set<Digest>;
}

const nameOf = ({ applicationVersion, operation }: Call): string => `${applicationVersion} ${operation}`;

export const isCalm = ({ failedAt, calmMs, passes }: Restriction, wall: number): boolean =>
  wall - failedAt >= calmMs && passes >= CALM_PASSES;

export class Restrictions {
  readonly #restrictions = new Map<string, Restriction>();
  /** Number of requests whose failure is being attributed, by operation. */
  readonly #attributing = new Map<string, number>();
  /** Whoever has found one defect tries the other operations too. `passes` is by operation. */
  #sampling: { readonly until: number; readonly passes: Map<string, number> } | undefined;

  get isEmpty(): boolean {
    return this.#restrictions.size === 0 && !this.#sampling;
  }

  /** The cause is not known yet. */
  attemptFailed({ clientId }: Call, wall: number): void {
    if (isEndUser(clientId)) this.#sampling = { until: wall + RESTRICTION_MS, passes: new Map() };
  }

  lacksSamples({ operation }: Call, wall: number): boolean {
    if (this.#sampling && wall >= this.#sampling.until) this.#sampling = undefined;
    return this.#sampling !== undefined && (this.#sampling.passes.get(operation) ?? 0) < SAMPLES;
  }

  of(call: Call, wall: number): Restriction | undefined {
    const restriction = this.#restrictions.get(nameOf(call));
    if (!restriction || wall - restriction.failedAt < RESTRICTION_MS) return restriction;
    this.#restrictions.delete(nameOf(call));
    return undefined;
  }

  /** `wasAttempt`: it failed outside the lane, and cost a server. */
  failed(call: Call, wall: number, wasAttempt: boolean): void {
    const fresh = { since: wall, failedAt: wall, calmMs: CALM_MS, passes: 0 };
    const restriction = this.of(call, wall) ?? { ...fresh, failuresByUser: new Map(), payloads: new Set() };
    if (wasAttempt && isCalm(restriction, wall)) restriction.calmMs *= 2;
    restriction.failedAt = wall;
    restriction.passes = 0;
    if (wasAttempt) restriction.payloads.add(call.inputDigest);
    if (isEndUser(call.clientId))
      restriction.failuresByUser.set(call.clientId, (restriction.failuresByUser.get(call.clientId) ?? 0) + 1);
    trimOldest(restriction.payloads, REMEMBERED_MAX);
    trimOldest(restriction.failuresByUser, REMEMBERED_MAX);
    this.#restrictions.set(nameOf(call), restriction);
    trimOldest(this.#restrictions, RESTRICTIONS_MAX);
  }

  /** A shadow run has passed. */
  passed(call: Call, wall: number): void {
    this.#sampling?.passes.set(call.operation, (this.#sampling.passes.get(call.operation) ?? 0) + 1);
    const restriction = this.of(call, wall);
    if (!restriction) return;
    restriction.passes++;
    restriction.payloads.delete(call.inputDigest);
  }

  countAttribution({ operation }: Call, change: 1 | -1): void {
    const count = (this.#attributing.get(operation) ?? 0) + change;
    if (count > 0) this.#attributing.set(operation, count);
    else this.#attributing.delete(operation);
  }

  isAttributing({ operation }: Call): boolean {
    return this.#attributing.size > 0 && this.#attributing.has(operation);
  }
}
