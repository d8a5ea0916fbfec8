/** Requests that the manager makes through the regulator, and their replies. */
import type { IndexStep } from "./index-builds.ts";

/** Manager → regulator: a request under one of the cluster's own principals, or `$logout` for an end user. */
export type SystemRequestMessage = {
  readonly kind: "systemRequest";
  readonly query: string;
  readonly principal: string;
  readonly operation: string;
  /** Idempotency key. */
  readonly key?: string;
  /** Canonical JSON text. */
  readonly inputText: string;
  /** The loaded version that admits it; by default the active one. */
  readonly applicationVersion?: string;
  readonly indexStep?: IndexStep;
};
/** Regulator → manager. */
export type SystemReplyMessage = {
  readonly kind: "systemReply";
  readonly query: string;
  readonly status: number;
  readonly bodyText: string;
  /** `replied`: the operation ran. `closed`: it never will under this key. `open`: it may yet. */
  readonly outcome: "replied" | "closed" | "open";
};
