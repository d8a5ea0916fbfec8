/**
 * Decides what a standby regulator does next (ADR 0026). Safety does not depend on it, because a claim names the lease
 * it replaces and the masters grant only one. It picks the backup with the newest logs and keeps two backups from
 * competing.
 */
import type { Epoch, ServerName } from "@redoubt/shared";

/** Without a whole copy the former primary is given this long to come back with its own logs. */
export const TIMEOUT_MS = 10_000;

export interface Standing {
  readonly self: ServerName;
  /** All regulators there are to be, this one too. */
  readonly regulators: readonly ServerName[];
  /** Who holds the lease, as the masters say; undefined: they have not answered. An empty name: nobody ever did. */
  readonly lease: { readonly server: ServerName; readonly epoch: Epoch } | undefined;
  /** Of the lease whose logs are copied in full. */
  readonly copied: Epoch | undefined;
  /** A primary answers: whatever else is known is older. */
  readonly isPrimaryHeard: boolean;
  /** Since one did, or since the masters said who should. */
  readonly silentMs: number;
  /** The clients' address is this process's: whoever had it before serves nobody any more. */
  readonly hasListener: boolean;
}

export type FailoverDecision =
  | { readonly kind: "wait" }
  /** The former primary is out of the way as soon as its address is free. */
  | { readonly kind: "takeDoor" }
  /** With the own journal, or with the copy; `replaces` is the lease that ends with it. */
  | { readonly kind: "lead"; readonly logs: "own" | "copied"; readonly replaces: Epoch | undefined };

export function decideFailover(standing: Standing): FailoverDecision {
  const logs = logsToLeadWith(standing);
  if (!logs) return { kind: "wait" };
  return standing.hasListener ? { kind: "lead", ...logs } : { kind: "takeDoor" };
}

function logsToLeadWith({
  self,
  regulators,
  lease,
  copied,
  isPrimaryHeard,
  silentMs,
}: Standing): Omit<Extract<FailoverDecision, { kind: "lead" }>, "kind"> | undefined {
  if (!lease || isPrimaryHeard) return undefined;
  // Its own logs are the newest there are.
  if (lease.server === self) return { logs: "own", replaces: undefined };
  const replaces = lease.epoch === 0 ? undefined : lease.epoch;
  const isFirst = regulators.every((name) => self <= name);
  if (lease.epoch === 0) return isFirst || silentMs >= TIMEOUT_MS ? { logs: "own", replaces } : undefined;
  if (copied === lease.epoch) return { logs: "copied", replaces };
  return silentMs >= TIMEOUT_MS ? { logs: "own", replaces } : undefined;
}
