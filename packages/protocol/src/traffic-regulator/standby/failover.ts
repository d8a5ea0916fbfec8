/**
 * Decides what a standby regulator does next (ADR 0026). Safety does not depend on it, because a claim names the lease
 * it replaces and the masters grant only one. It picks the standby with the newest logs and keeps two standbys from
 * competing.
 */
import type { Epoch, ServerName } from "@redoubt/shared";

/** Without a complete copy, a standby waits this long for the former primary to return with its own logs. */
export const TIMEOUT_MS = 10_000;

export interface FailoverView {
  readonly self: ServerName;
  /** All configured regulators, including this one. */
  readonly regulators: readonly ServerName[];
  /**
   * The lease holder according to the masters; undefined until they answer. The name is empty if there never was one.
   */
  readonly lease: { readonly server: ServerName; readonly epoch: Epoch } | undefined;
  /** Epoch of the lease whose logs are completely copied. */
  readonly copied: Epoch | undefined;
  /** A primary is responding, which overrides all other information. */
  readonly isPrimaryHeard: boolean;
  /** Time since a primary last responded, or since the masters named one. */
  readonly silentMs: number;
  /** This process has bound the client address, so its previous owner no longer serves clients. */
  readonly hasListener: boolean;
}

export type FailoverDecision =
  | { readonly kind: "wait" }
  /** Bind the client address. Once it is free, the former primary cannot serve clients. */
  | { readonly kind: "takeListener" }
  /** Become primary with the local journal or the copy. `replaces` is the lease that this ends. */
  | { readonly kind: "lead"; readonly logs: "own" | "copied"; readonly replaces: Epoch | undefined };

export function decideFailover(view: FailoverView): FailoverDecision {
  const logs = logsToLeadWith(view);
  if (!logs) return { kind: "wait" };
  return view.hasListener ? { kind: "lead", ...logs } : { kind: "takeListener" };
}

function logsToLeadWith({
  self,
  regulators,
  lease,
  copied,
  isPrimaryHeard,
  silentMs,
}: FailoverView): Omit<Extract<FailoverDecision, { kind: "lead" }>, "kind"> | undefined {
  if (!lease || isPrimaryHeard) return undefined;
  // This regulator held the last lease, so its own logs are the newest.
  if (lease.server === self) return { logs: "own", replaces: undefined };
  const replaces = lease.epoch === 0 ? undefined : lease.epoch;
  const isFirst = regulators.every((name) => self <= name);
  if (lease.epoch === 0) return isFirst || silentMs >= TIMEOUT_MS ? { logs: "own", replaces } : undefined;
  if (copied === lease.epoch) return { logs: "copied", replaces };
  return silentMs >= TIMEOUT_MS ? { logs: "own", replaces } : undefined;
}
