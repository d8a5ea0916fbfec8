/** Records who is sanctioned for failed requests, and what the failures cost. */
import type { PublishedFact } from "@redoubt/protocol";
import type { RegulatorFact, RequestId, ServerName } from "@redoubt/shared";
import type { SimulatedClient } from "../cluster/clients.ts";

export interface FailureRecord {
  /** Sanctions of principals whose input caused no failure. */
  readonly undeserved: readonly { readonly principal: string; readonly what: string }[];
  /** Requests that failed on a server that was never compromised. */
  readonly failing: ReadonlySet<RequestId>;
  /** Processes of such servers that were discarded. */
  readonly discards: number;
  /** Requests that got another attempt after a failed one, without a passing shadow run. */
  readonly repeated: readonly RequestId[];
  /** Failed attempts of requests that a fresh account sent after the first failure had been reproduced. */
  readonly unrestricted: readonly RequestId[];
  /** The circuit opened although no established caller had failed. */
  readonly wasOpenedByFresh: boolean;
}

/** A client whose name begins with this is an end user who is not established. */
export const FRESH = "fresh";

export class FailureWatch implements FailureRecord {
  readonly undeserved: FailureRecord["undeserved"][number][] = [];
  readonly failing = new Set<RequestId>();
  discards = 0;
  readonly repeated: RequestId[] = [];
  readonly unrestricted: RequestId[] = [];
  wasOpenedByFresh = false;
  readonly #isInnocent: (server: ServerName) => boolean;
  readonly #attackers = new Set<string>();
  readonly #senders = new Map<RequestId, { readonly isFresh: boolean; readonly isLate: boolean }>();
  readonly #failedAttempts = new Set<RequestId>();
  #isReproduced = false;

  constructor(isInnocent: (server: ServerName) => boolean) {
    this.#isInnocent = isInnocent;
  }

  submitted({ name, principal, address, isAttacker }: SimulatedClient, requestId: RequestId): void {
    if (isAttacker) this.#attackers.add(principal).add(address);
    if (!this.#senders.has(requestId))
      this.#senders.set(requestId, { isFresh: name.startsWith(FRESH), isLate: this.#isReproduced });
  }

  reported(fact: RegulatorFact): void {
    if (fact.kind === "discardServer" && this.#isInnocent(fact.server)) this.discards++;
    if (fact.kind === "breakerTripped")
      this.wasOpenedByFresh ||= [...this.failing].every((requestId) => this.#senders.get(requestId)?.isFresh);
    if (fact.kind === "hostBlocked")
      for (const name of [fact.principal?.split("@")[0], fact.address]) this.#sanctioned(name, "blocked");
    if (fact.kind !== "quarantined") return;
    this.failing.add(fact.requestId);
    this.#isReproduced = true;
    if (fact.evidence.sanction) this.#sanctioned(fact.clientId, JSON.stringify(fact.evidence.sanction));
  }

  published(fact: PublishedFact): void {
    if (fact.kind === "dispatched" && this.#failedAttempts.has(fact.requestId)) this.repeated.push(fact.requestId);
    if (fact.kind !== "attemptFailed" || !fact.cause.startsWith("acceptance-test") || !this.#isInnocent(fact.server))
      return;
    const { requestId } = fact;
    this.failing.add(requestId);
    const sender = this.#senders.get(requestId);
    if (!sender?.isFresh) return;
    // The inputs of fresh accounts fail in every run, so none of their shadow runs can have passed.
    this.#failedAttempts.add(requestId);
    if (sender.isLate) this.unrestricted.push(requestId);
  }

  #sanctioned(principal: string | undefined, what: string): void {
    if (principal !== undefined && !this.#attackers.has(principal)) this.undeserved.push({ principal, what });
  }
}
