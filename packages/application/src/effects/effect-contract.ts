/** Effects as a contract declares them, and as they are kept in its JSON. */
import type { z } from "zod";
import type { JsonSchema } from "../contract/contract-json.ts";
import type { ContractDefinition, OperationName } from "../contract/define-contract.ts";
import type { ValueRules } from "../rules/value-rules.ts";

/** Limits of effects. @limit Contracts and queries */
export const EFFECT_LIMITS = {
  /** Effects that one request may emit. */
  perRequestMax: 64,
  /** Nesting depth of an effect's payload. @limit Sizes */
  payloadDepthMax: 64,
  /** Latest due time of an effect, in milliseconds since 1970 (the end of the year 9999). */
  atMax: 253_402_300_799_999,
} as const;

export type EffectDefinition =
  | { readonly kind: "mail" }
  | { readonly kind: "webhook"; readonly payload: z.ZodType }
  | { readonly kind: "operation"; readonly operation: string };

export type EffectKind = EffectDefinition["kind"];

/** What an operation may emit, by effect name. */
export type EffectAllowances = Readonly<Record<string, { readonly max: number }>>;

export interface EffectContract {
  readonly name: string;
  readonly kind: EffectKind;
  /** With kind `operation`: the operation that runs. The payload is its input. */
  readonly operation?: string;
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
