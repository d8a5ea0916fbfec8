/** An application as a tester holds it: the contract, bound to the functions of acceptance.ts. */
import type { ChangeView } from "../../authoring/change-types.ts";
import type { Check, CheckFailure } from "../../authoring/define-acceptance.ts";
import type { EffectRuleView, Policy } from "../../authoring/policy-types.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import type { Invariants } from "../constraints/check-values.ts";

/** An acceptance test without its contract's types, as the infrastructure uses it. */
export interface AcceptanceRoutine {
  /** May be absent in a derived operation that is read-only or has a `change`. */
  readonly accept?: (view: AcceptanceView) => CheckFailure | undefined;
  readonly change?: (view: ChangeView) => unknown;
  readonly reply?: (view: AcceptanceView) => unknown;
  /** The application's `$guards`. */
  readonly guards?: Readonly<Record<string, (view: ChangeView) => unknown>>;
  readonly refusals?: Readonly<Record<string, (view: AcceptanceView) => boolean>> | undefined;
}

/** A contract ready to test changes with. */
export interface AcceptanceApplication extends Invariants {
  readonly routines: ReadonlyMap<string, AcceptanceRoutine>;
  /** The `upgrades` export of acceptance.ts: the upgrade steps for object schemas. */
  readonly upgrades: unknown;
  readonly policies?: Policies | undefined;
}

/** The application's `$policies`, `$effects` and `$across`, without their contract's types. */
export interface Policies {
  readonly byType: Readonly<Record<string, Policy>>;
  readonly effects: Readonly<Record<string, "open" | ((view: EffectRuleView) => boolean)>>;
  readonly across: Readonly<Record<string, Check<AcceptanceView>>>;
}
