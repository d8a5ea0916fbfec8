import type { z } from "zod";
import type { InternalWrite } from "./data-types.ts";
import type { ContractDefinition, ObjectType } from "./define-contract.ts";
import type { EffectName, PayloadOf } from "./effect-types.ts";
import type { AcceptanceView } from "./views.ts";

/** The request and the state before it. */
export type ChangeView<View = AcceptanceView> = Omit<View, "after" | "reply" | "effects" | "reads" | "touched">;

/** Without `at`, an effect is due at once. */
type Effects<Contract extends ContractDefinition> = readonly {
  readonly [Name in EffectName<Contract>]: {
    readonly name: Name;
    readonly payload: PayloadOf<Contract, Name>;
    readonly at?: number;
  };
}[EffectName<Contract>][];

/**
 * New values by object name, where null deletes, and the effects to emit. TypeScript widens a computed key to `string`,
 * so it can require only that a value is of one of the contract's types.
 */
export interface ChangeOf<Contract extends ContractDefinition> {
  readonly effects?: Effects<Contract>;
  readonly [object: string]:
    | z.input<Contract["objects"][ObjectType<Contract>]["schema"]>
    | InternalWrite<Contract, ObjectType<Contract>>
    | Effects<Contract>
    | null
    | undefined;
}
