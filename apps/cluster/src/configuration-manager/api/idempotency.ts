/** How a change that is sent with an `Idempotency-Key` header runs only once. */
import type { TRPCError } from "@trpc/server";
import type { Actor } from "./actor.ts";
import type { FieldAtFault } from "./field-errors.ts";

/** How a change ended, as its caller sees it. */
export type ChangeOutcome =
  | { readonly ok: true; readonly data: unknown }
  | {
      readonly ok: false;
      readonly code: TRPCError["code"];
      readonly message: string;
      readonly fields: readonly FieldAtFault[];
    };

export interface KeyedChange {
  readonly actor: Actor;
  readonly key: string;
  readonly path: string;
  readonly input: unknown;
}

export interface IdempotencyKeyStore {
  /** Runs the change, unless the actor has sent it with this key before. Then it resolves with that outcome. */
  once(change: KeyedChange, run: () => Promise<ChangeOutcome>): Promise<ChangeOutcome>;
}

/** The idempotency key of one HTTP request. */
export interface Idempotency {
  readonly key: string;
  readonly store: IdempotencyKeyStore;
  /** The answer is the key's final one, so the caller needs a new key to try again. */
  onOutcome(isReplayed: boolean): void;
}

/** Characters of the idempotency key of an administrative change. @limit Administration */
export const ADMINISTRATION_KEY_LENGTH_MAX = 200;
