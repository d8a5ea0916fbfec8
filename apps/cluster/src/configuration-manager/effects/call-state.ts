/**
 * What is known about a call's earlier attempts. The schema of an outbox entry is part of each bundle, including those that are
 * deployed already, so this is stored as a tag before the entry's `error`: `[sent 120] 503 Service Unavailable`.
 */
import { OUTBOX_ERROR_LENGTH_MAX, type OutboxEntry } from "@redoubt/application/internal";

export interface CallState {
  /**
   * - `unsent`: the provider had not acted by `at`.
   * - `sent`: it may have acted, at `at` or later.
   * - `unknown`: the same, and no further attempt can settle it.
   * - `resend`: at `at`, an operator allowed another attempt in spite of that.
   * - `closed`: the operation that it runs, or its follow-up, has not run, and its next key is unused.
   */
  readonly kind: "unsent" | "sent" | "unknown" | "resend" | "closed";
  readonly at: number;
  /** With `sent`: a digest of where the request went. */
  readonly to?: string | undefined;
}

/** The number is in milliseconds after `emittedAt`. */
const TAG = /^\[(unsent|sent|unknown|resend|closed) (-?\d+)(?: (\w+))?\] /;

export function withState({ emittedAt }: OutboxEntry, { kind, at, to }: CallState, text: string): string {
  // Cutting may split a surrogate pair.
  return Buffer.from(
    `[${kind} ${at - emittedAt}${to ? ` ${to}` : ""}] ${text}`.slice(0, OUTBOX_ERROR_LENGTH_MAX),
  ).toString();
}

export const withoutState = (error: string | null): string | null => error?.replace(TAG, "") ?? null;

function storedState({ error, emittedAt, due }: OutboxEntry): CallState {
  if (error === null) return { kind: "unsent", at: Math.max(emittedAt, due) };
  // An earlier release did not record whether its attempt arrived.
  const [, kind = "sent", afterMs = 0, to] = TAG.exec(error) ?? [];
  return { kind: kind as CallState["kind"], at: emittedAt + Number(afterMs), to };
}

/** @param restoredAt of the last restore. A backup does not show what was sent between it and that time. */
export function callStateOf(entry: OutboxEntry, restoredAt = 0): CallState {
  const state = storedState(entry);
  return state.kind !== "unknown" && state.at < restoredAt ? { ...state, kind: "sent" } : state;
}

export const isOutcomeUnknown = (entry: OutboxEntry): boolean =>
  entry.state === "failed" && storedState(entry).kind === "unknown";

export const hasUnusedKey = (entry: OutboxEntry): boolean => storedState(entry).kind === "closed";
