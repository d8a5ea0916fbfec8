/** Effects as a contract declares them, and as they are kept in its JSON. */
import type { z } from "zod";
import type { JsonSchema } from "../contract/contract-json.ts";
import type { ContractDefinition, OperationName } from "../contract/define-contract.ts";
import type { WebhookScheme } from "../contract/http-contract.ts";
import type { ValueRules } from "../rules/value-rules.ts";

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

export type EffectDefinition =
  | { readonly kind: "mail" }
  | { readonly kind: "webhook"; readonly payload: z.ZodType }
  | { readonly kind: "operation"; readonly operation: string }
  | CallDefinition;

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

/** A POST request to a provider, whose outcome goes to an operation. */
export interface CallDefinition extends CallOptions {
  readonly kind: "call";
  readonly payload: z.ZodType;
  readonly response: z.ZodType;
  /** The follow-up operation. Its input is `callResult({ payload, response })`. */
  readonly then: string;
  /** Of the request's body. Default `json`. */
  readonly encoding?: "json" | "form";
  /** After so many attempts without a response, the follow-up gets the failure `unavailable`. */
  readonly attempts?: number;
}

export interface CallContract extends CallOptions {
  readonly response: ValueRules;
  readonly encoding: "json" | "form";
  readonly attempts: number;
}

/** `incoming` is the queue of a route with `verify`. It is named after the route's secret, and no operation emits it. */
export type EffectKind = EffectDefinition["kind"] | "incoming";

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
  readonly rules: ValueRules;
}

/** The payload of every mail effect. The sender is the operator's setting. */
export interface MailPayload {
  readonly to: string;
  readonly subject: string;
  readonly text: string;
}

type EffectsOf<Contract extends ContractDefinition> = NonNullable<Contract["effects"]>;

/** Names of the effects of a contract. */
export type EffectName<Contract extends ContractDefinition> = keyof EffectsOf<Contract> & string;

type PayloadOfDefinition<Contract extends ContractDefinition, Effect> = Effect extends { readonly kind: "mail" }
  ? MailPayload
  : Effect extends { readonly payload: infer Schema extends z.ZodType }
    ? z.input<Schema>
    : Effect extends { readonly operation: infer Name extends OperationName<Contract> }
      ? z.input<Contract["operations"][Name]["input"]>
      : unknown;

export type PayloadOf<Contract extends ContractDefinition, Name extends EffectName<Contract>> = PayloadOfDefinition<
  Contract,
  EffectsOf<Contract>[Name]
>;

/** One effect of a change. `at` is when it is due, in milliseconds since 1970: the request's time unless it was scheduled. */
export type EmittedEffect<Contract extends ContractDefinition = ContractDefinition> = {
  readonly [Name in EffectName<Contract>]: {
    readonly name: Name;
    readonly payload: PayloadOf<Contract, Name>;
    readonly at: number;
  };
}[EffectName<Contract>];
