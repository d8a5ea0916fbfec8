/** Effects as a contract declares them, and the types that are inferred from the declarations. */
import type { z } from "zod";
import type { CallOptions } from "../model/contract/effect-contract.ts";
import type { ContractDefinition, OperationName } from "./define-contract.ts";

export type EffectDefinition =
  | { readonly kind: "mail" }
  | { readonly kind: "webhook"; readonly payload: z.ZodType }
  | { readonly kind: "operation"; readonly operation: string }
  | CallDefinition;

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

export interface Effect {
  readonly name: string;
  readonly payload: unknown;
  readonly at: number;
}
