/**
 * Decides whether a call may be sent, and what an answer proves in view of the earlier attempts. A request that may have been
 * carried out is repeated only while the provider knows its key, and a refusal of the repeat says nothing about the original.
 */
import { createHash } from "node:crypto";
import {
  type CallContract,
  type CallOutcome,
  callRequest,
  EFFECT_LIMITS,
  isRepeatable,
  keyHeaderOf,
  type OutboxEffect,
} from "@redoubt/application/internal";
import { type Retry, TOO_MANY_REQUESTS } from "@redoubt/delivery";
import { messageOf } from "../../archive/file-errors.ts";
import { callProvider, failedCall, type UnsuccessfulAttempt } from "./call-provider.ts";
import { type CallState, callStateOf, withoutState, withState } from "./call-state.ts";
import type { CallDestination, Destinations } from "./destinations.ts";
import type { CallOutbox } from "./system-requests.ts";

export interface CallParts {
  readonly destinations: Pick<Destinations, "of">;
  readonly outbox: CallOutbox;
  /** The time of the last restore from a backup. */
  readonly restoredAt?: number | undefined;
}

type Settlement =
  /** Null if the call has left the outbox. */
  | { readonly kind: "stored"; readonly outcome: CallOutcome | null }
  | Retry
  | { readonly kind: "failed"; readonly reply: string };

/** Makes at most one attempt, and stores the outcome if there is one. */
export function settleCall(parts: CallParts, call: CallContract, effect: OutboxEffect): Promise<Settlement> {
  const settling = new Settling(parts, call, effect);
  return settling.run().catch((error: unknown) => settling.waiting("retry", messageOf(error)));
}

/** A key protects only a repeat that reaches the same endpoint in the same header. The URL's credentials and query may change. */
function addresseeOf({ url }: CallDestination, call: CallContract): string {
  const { origin, pathname } = new URL(url);
  const parts = JSON.stringify([origin, pathname, call.path, keyHeaderOf(call)]);
  return createHash("sha256").update(parts).digest("hex").slice(0, 8);
}

class Settling {
  readonly #parts: CallParts;
  readonly #call: CallContract;
  readonly #effect: OutboxEffect;
  readonly #hasKey: boolean;
  #state: CallState;

  constructor(parts: CallParts, call: CallContract, effect: OutboxEffect) {
    this.#parts = parts;
    this.#call = call;
    this.#effect = effect;
    this.#hasKey = isRepeatable(call);
    this.#state = callStateOf(effect, parts.restoredAt);
  }

  async run(): Promise<Settlement> {
    const { id, name, payload, due, attempts, error, closedKeys } = this.#effect;
    const before = this.#state;
    const last = withoutState(error) ?? "It was due before the cluster was restored.";
    if (before.kind === "unknown") return this.waiting("failed", last);
    const destination = this.#parts.destinations.of(name);
    if (destination?.kind !== "call") return this.waiting("failed", `No call destination is configured for ${name}.`);
    if (before.kind === "sent" && !this.#isKeyKnown(destination)) return this.#unrepeatable(last);
    const to = addresseeOf(destination, this.#call);
    if (before.kind === "sent" && (before.to ?? to) !== to)
      return this.#unknown("the call may have been carried out under another URL or idempotency header", last);
    const request = callRequest(this.#call, id, payload);
    if (!request.ok) return this.#judge({ kind: "final", status: null, reply: request.error, mayHaveActed: false });
    const sent: CallState = before.kind === "sent" ? before : { kind: "sent", at: Date.now(), to };
    if (before.kind !== "sent") {
      // Persist before send: the next manager must know of this attempt.
      const note = withState(this.#effect, sent, "An attempt was started, and no answer is recorded.");
      const update = [{ id, state: "pending" as const, due, attempts: attempts + 1, error: note, closedKeys }];
      const { changed } = await this.#parts.outbox("$outbox-record", { remove: [], update });
      if (changed === 0) return { kind: "stored", outcome: null };
    }
    this.#state = sent;
    const attempt = await callProvider(destination, this.#call, request.value);
    if (attempt.kind === "answered") return this.#store(attempt.outcome);
    // If a refusal cannot be stored, a request without a key must still not be repeated.
    if (!attempt.mayHaveActed && (this.#hasKey || attempt.kind !== "final")) this.#state = before;
    return this.#judge(attempt, before);
  }

  waiting(kind: "retry" | "failed", text: string, afterMs?: number): Settlement {
    return { kind, reply: withState(this.#effect, this.#state, text), ...(afterMs !== undefined && { afterMs }) };
  }

  /** The key must last until the attempt has ended. */
  #isKeyKnown({ timeoutSeconds }: CallDestination): boolean {
    const { keyLifetimeSeconds = EFFECT_LIMITS.keyLifetimeSeconds } = this.#call;
    return this.#hasKey && Date.now() < this.#state.at + (keyLifetimeSeconds - timeoutSeconds) * 1_000;
  }

  async #judge(attempt: UnsuccessfulAttempt, before = this.#state): Promise<Settlement> {
    const { kind, status, reply, mayHaveActed, isReplayed, afterMs } = attempt;
    if (kind === "final") {
      if (mayHaveActed) return this.#unknown("the provider failed, and asks for no retry", reply);
      if (before.kind === "unsent" || isReplayed) return this.#store(failedCall("rejected", status, reply));
      return this.#unknown("a repeat was refused, but an earlier attempt may have been carried out", reply);
    }
    if (!this.#hasKey && mayHaveActed) return this.#unrepeatable(reply);
    const isLast = this.#effect.attempts + 1 >= this.#call.attempts;
    if ((isLast && !this.#hasKey) || kind === "misdirected") return this.waiting("failed", reply);
    if (isLast) return this.#store(failedCall("unavailable", status, reply));
    return { ...this.waiting("retry", reply, afterMs), ...(status === TOO_MANY_REQUESTS && { isThrottled: true }) };
  }

  #unrepeatable(last: string): Settlement {
    const cause = this.#hasKey
      ? "the provider may have forgotten its key"
      : 'the contract does not say that a repeat is safe. If the provider has such keys, add idempotencyHeader: "Idempotency-Key" to the effect';
    return this.#unknown(`the call may have been carried out, and ${cause}`, last);
  }

  #unknown(cause: string, last: string): Settlement {
    this.#state = { ...this.#state, kind: "unknown" };
    return this.waiting("failed", `Outcome unknown: ${cause}. ${last}`);
  }

  async #store(outcome: CallOutcome): Promise<Settlement> {
    return { kind: "stored", ...(await this.#parts.outbox("$outbox-resolve", { id: this.#effect.id, outcome })) };
  }
}
