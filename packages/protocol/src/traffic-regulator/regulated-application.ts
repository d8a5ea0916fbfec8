/** The application as the regulator's core sees it. Types only. */
import type { Conflict, StoredField } from "@redoubt/shared";
import type { ApplicationPort } from "../application-port.ts";
import type { FieldProblem } from "./request-types.ts";

/** Canonical JSON texts. None equals the input that they were made from. */
export interface OrdinaryInputs {
  /** The fields that name objects are unchanged. */
  readonly onSameObjects: readonly string[];
  readonly onOtherObjects: readonly string[];
}

export interface RegulatedOperation {
  /** Roles of the principal that may call it; empty: everybody with a key. */
  readonly allow: readonly string[];
  /** How long a quarantined request is held for review, in milliseconds. If absent, it is rejected immediately. */
  readonly holdMs?: number;
  /** CPU time it may use; absent: what its deadline allows. */
  readonly cpuMs?: number;
  /** Its input has secret fields, which the driver replaces. */
  readonly hasSecrets?: boolean;
  /** Their paths, such as `user.password` or `cards[].number`. */
  readonly secretFields?: readonly string[];
  /** The names of the input's sensitive and confidential fields, at any depth. */
  readonly maskedFields?: ReadonlySet<string>;
  /** Its reply is computed by the acceptance module. If it is read-only too, it has no handler. */
  readonly isDerived?: boolean;
  /** The acceptance module computes its writes too. */
  readonly hasNoHandler?: boolean;
  /** It runs with all object clusters in one domain. */
  readonly spansClusters?: boolean;
  /** The field names that its input schema declares, at any depth. */
  readonly fields?: readonly string[];
  /** The plain fields of the objects that it may write. */
  readonly storedFields?: readonly StoredField[];
}

export interface RegulatedApplication extends ApplicationPort {
  /** The operation of that name, or undefined; total for names that a client chose. */
  operationOf(name: string): RegulatedOperation | undefined;
  /** The contract violations in an input (canonical JSON text); empty if it is valid. */
  validate(operation: string, inputText: string): readonly FieldProblem[];
  /** The input (canonical JSON text) as handlers see it: trimmed, with defaults, and so on. An invalid one is unchanged. */
  normaliseInput?(operation: string, inputText: string): string;
  /** The input with a dummy for each sealed secret, so that a dry run can use it without anybody's secret. */
  withDummySecrets?(operation: string, inputText: string): string;
  /**
   * Inputs with the shape of this one and ordinary values, best first. The values come from `examples`, which are verified
   * inputs, or are made up with `nonce`. Some may violate the contract.
   */
  ordinaryInputs?(operation: string, inputText: string, examples: readonly string[], nonce: string): OrdinaryInputs;
  /** The read-only operations whose replies members can compute without an execution server. */
  readonly derivedReads?: ReadonlySet<string>;
  /** Those of them that query a local index, so that their tickets need a pin. */
  readonly pinnedReads?: ReadonlySet<string>;
  /** The roles "user" and "anonymous" are those of end users. */
  readonly hasUsers?: boolean;
  /** By object type: differs between two versions if one cannot use the indexes that the other maintains. */
  readonly indexLayout?: ReadonlyMap<string, string>;
  /** The rule of the contract that an execution server's report names. */
  reportedConflict?(report: string): Conflict | undefined;
  /** The problem document of the refusal to which an operation maps a conflict. */
  refusalFor?(operation: string, conflict: Conflict): { readonly status: number } | undefined;
  /** Names of the contract's initial objects. */
  readonly genesisObjects: readonly string[];
}
