/** The interface of a feature that Redoubt builds out of ordinary objects and operations. */
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import type { Invariants } from "../constraints/check-values.ts";
import type { AcceptanceRoutine } from "./application.ts";
import type { AcceptanceRecord } from "./record.ts";

export interface BuiltIn {
  /** Handlers of its operations, by name. They run in the execution server's worker and are not trusted. Their last arguments are the contract and its predicates. */
  readonly handlers?: Readonly<Record<string, unknown>>;
  /** Acceptance tests of its operations, by name. */
  readonly routines?: Readonly<Record<string, AcceptanceRoutine>>;
  /** A trusted check of every change that is not a refusal. `record.writes` includes the writes to its own objects. */
  readonly check?: (change: JudgedChange) => CheckFailure | undefined;
}

export interface JudgedChange extends Invariants {
  readonly operation: OperationContract;
  readonly record: AcceptanceRecord;
  readonly view: AcceptanceView;
}
