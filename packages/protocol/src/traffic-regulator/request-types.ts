/** A request as the driver hands it to the traffic regulator's core, and what is kept of its hold or its erasure. Types only. */
import type { Digest, IndexStep, ObjectClusterNumber, RequestId } from "@redoubt/shared";

/** An input field that violates the contract. `field` is a JSON pointer ("" = the whole body). */
export interface FieldProblem {
  readonly field: string;
  readonly expected: string;
  readonly got?: string;
}

/** The request body is invalid: not JSON, too large, or in violation of the contract. */
export interface InputProblem {
  readonly status: 400 | 413 | 415;
  /** Sentence for the client; names the field and what was expected. */
  readonly detail: string;
  readonly errors: readonly FieldProblem[];
}

/** An end user whom the driver has authenticated. */
export interface EndUser {
  /** Null: anonymous. */
  readonly id: string | null;
}

/** A client's request, before admission. */
export interface AdmitRequest {
  /** Names the HTTP exchange (or the simulator's) that waits for the answer; unique while it waits. */
  readonly exchange: string;
  /** SHA-256 of the bearer key, 64 hexadecimal digits; absent when the request carried none. */
  readonly credentialDigest?: string;
  /** The `Authorization` header as it came. The driver reads and removes it; the core never gets it. */
  readonly authorization?: string;
  /** Already authenticated client, where the driver knows it (simulator, multiplexed connections). */
  readonly clientId?: string;
  /** Socket address of the client, or what a trusted proxy says it is. */
  readonly address: string;
  readonly operation: string;
  /** Chosen by the client; without one the regulator makes it. */
  readonly key?: string;
  /** Canonical JSON text of the input: what is hashed. */
  readonly inputText: string;
  readonly inputProblem?: InputProblem;
  /** The version by whose contract the driver has validated the input already. */
  readonly validatedBy?: string;
  readonly endUser?: EndUser;
  /** The version by whose contract the driver authenticated the end user and replaced secrets. No other version admits it. */
  readonly sealedFor?: string;
  /** Only for a system principal: the loaded version that admits it instead of the active one. */
  readonly applicationVersion?: string;
  readonly indexStep?: IndexStep;
}

/** The masters have decided an erasure. The replies of these requests go, and those of all reads, which no history lists. */
export interface RepliesErasedRecord {
  readonly kind: "repliesErased";
  readonly number: number;
  readonly at: number;
  readonly requestIds: readonly RequestId[];
}

/** The expiry of a hold in L1, and what is needed to readmit the request under the same ID. */
export interface Hold {
  /** When it is rejected, in milliseconds since 1970. */
  readonly until: number;
  readonly home: ObjectClusterNumber;
  readonly admittedAt: number;
  readonly seed: Digest;
  /** Highest attempt number used. */
  readonly attempts: number;
}
