/** The numbers that identify the processes of unchecked-baseline.ts on their links, and the messages that they exchange. */
import type { ServiceReply } from "./http-service.ts";
import type { OrderedRequest } from "./ordered-link.ts";

export const ENTRY = 0;
export const EXECUTOR = 1;
export const REPLICAS: readonly number[] = [2, 3, 4];

export type BareMessage =
  | ({ readonly kind: "request" } & OrderedRequest)
  | { readonly kind: "change"; readonly id: number; readonly reply: ServiceReply; readonly writes: readonly unknown[] }
  | { readonly kind: "answer"; readonly id: number; readonly reply: ServiceReply };
