/** The interface of a feature that Redoubt builds out of ordinary objects and operations. */
import type { AcceptanceView } from "../../authoring/views.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import type { Invariants } from "../constraints/check-values.ts";
import type { AcceptanceRoutine } from "./application.ts";
import type { AcceptanceRecord } from "./record.ts";

export interface BuiltIn {
  /**
   * The handlers of its operations, by name. They run in the execution server's worker and are not trusted. Their last
   * arguments are the contract and its predicates.
   */
  readonly handlers?: Readonly<Record<string, unknown>>;
  /** Acceptance tests of its operations, by name. */
  readonly routines?: Readonly<Record<string, AcceptanceRoutine>>;
}

/** A successful change, as the check of a built-in feature sees it. Its writes include those to the feature's objects. */
export interface JudgedChange extends Invariants {
  readonly operation: OperationContract;
  readonly record: AcceptanceRecord;
  readonly view: AcceptanceView;
}
