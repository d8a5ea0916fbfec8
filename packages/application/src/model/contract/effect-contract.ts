/** Effects as a compiled contract holds them. */
import type { JsonSchema } from "./contract-json.ts";
import type { WebhookScheme } from "./http-contract.ts";
import type { SerializedSchema } from "./serialized-schema.ts";

/** Limits of effects. @limit Contracts and queries */
export const EFFECT_LIMITS = {
  /** Effects that one request may emit. */
  perRequestMax: 64,
  /** Nesting depth of an effect's payload. @limit Sizes */
  payloadDepthMax: 64,
  /** Latest due time of an effect, in milliseconds since 1970 (the end of the year 9999). */
  atMax: 253_402_300_799_999,
  /** Default `attempts` of a call; the last one is made after about 13 minutes. */
  callAttempts: 6,
  /** Largest `attempts` of a call. They take about 16 hours, and providers keep idempotency keys for a day. */
  callAttemptsMax: 11,
  /** Default `keyLifetimeSeconds` of a call: how long its provider remembers an idempotency key. */
  keyLifetimeSeconds: 86_400,
  /** Largest `keyLifetimeSeconds`. */
  keyLifetimeSecondsMax: 365 * 86_400,
  /** Default `toleranceSeconds` of an incoming webhook: how far its timestamp may be from the regulator's clock. */
  toleranceSeconds: 300,
  /** Largest `toleranceSeconds`. */
  toleranceSecondsMax: 86_400,
} as const;

/** How a provider wants its requests. */
export interface CallOptions {
  /** Appended to the operator's URL, such as `/orders/{order}/capture`. Its parameters are fields of the payload. */
  readonly path?: string;
  /**
   * A value `"{field}"` stands for that field of the payload, and `"{$key}"` for the idempotency key. Default: the payload
   * without the path's parameters.
   */
  readonly body?: Readonly<Record<string, unknown>>;
  /** Sent with every request. Execution servers can read them, so they are no place for a credential. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * The header by which the provider recognises a repeat. Without it, a request that may have been carried out is not repeated.
   * Null: the request has no key, and gets one automatic attempt.
   */
  readonly idempotencyHeader?: string | null;
  /** How long the provider remembers a key. Later, only an operator can repeat a request. Default: a day. */
  readonly keyLifetimeSeconds?: number;
}

export interface CallContract extends CallOptions {
  readonly response: SerializedSchema;
  readonly encoding: "json" | "form";
  readonly attempts: number;
}

/** `incoming` is the queue of a route with `verify`. It is named after the route's secret, and no operation emits it. */
export type EffectKind = "mail" | "webhook" | "operation" | "call" | "incoming";

/** What an operation may emit, by effect name. */
export type EffectAllowances = Readonly<Record<string, { readonly max: number }>>;

export interface EffectContract {
  readonly name: string;
  readonly kind: EffectKind;
  /** The operation that runs. Except in a call, the payload is its input. */
  readonly operation?: string;
  readonly call?: CallContract;
  /** With kind `incoming`. */
  readonly scheme?: WebhookScheme;
  readonly payload: JsonSchema;
  readonly rules: SerializedSchema;
}
