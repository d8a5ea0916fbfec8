/**
 * A manager's lease in a cluster of several hosts (ADR 0040). The holder counts from the moment it sent its last
 * successful renewal, and stops a second early. It has therefore stopped before the database lets another manager start.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { LeaseStore } from "@redoubt/database";

interface LeaseTimes {
  /** How long the database grants the lease. */
  readonly lastsMs: number;
  /** How much earlier the holder stops. */
  readonly marginMs: number;
  readonly renewMs: number;
  /** How often a standby asks. */
  readonly pollMs: number;
  /** The head start of managers that reach a majority of the hosts, and how long their report of that counts. */
  readonly preferenceMs: number;
}

export const LEASE_MS = 8_000;
const TIMES: LeaseTimes = { lastsMs: LEASE_MS, marginMs: 1_000, renewMs: 1_000, pollMs: 500, preferenceMs: 3_000 };
const PRUNE_EVERY_RENEWALS = 60;

export interface LeaseParts {
  readonly store: Pick<LeaseStore, "claim" | "renew" | "release" | "prune">;
  /** Rejects if the lease must not be claimed now. */
  readonly beforeClaim?: () => Promise<void>;
  readonly server: string;
  readonly node: string;
  readonly reachesMajority: () => boolean;
  /** The manager must stop acting before this returns. */
  readonly onLost: (reason: string) => void;
}

export class ManagerLease {
  readonly #parts: LeaseParts;
  #epoch = 0;
  #heldUntil = Number.NEGATIVE_INFINITY;
  #deadline: NodeJS.Timeout | undefined;
  #renewals: NodeJS.Timeout | undefined;
  #renewed = 0;
  #lastError = "no answer";

  constructor(parts: LeaseParts) {
    this.#parts = parts;
  }

  get isHeld(): boolean {
    return performance.now() < this.#heldUntil;
  }

  /**
   * Resolves with the epoch once this manager holds the lease, and renews it from then on.
   * @param onWaiting called after each refused claim with the holder, and after each failed one with its error
   */
  async acquire(onWaiting: (holder: string | undefined, error?: unknown) => Promise<void>): Promise<number> {
    const { store, server, node, reachesMajority } = this.#parts;
    const { lastsMs, pollMs, preferenceMs: delayMs, renewMs } = TIMES;
    for (; ; await pause(pollMs)) {
      try {
        await this.#parts.beforeClaim?.();
        const sentAt = performance.now();
        const result = await store.claim({ server, node, lastsMs, delayMs, reachesMajority: reachesMajority() });
        if (!result.isGranted) {
          await onWaiting(result.holder);
          continue;
        }
        this.#epoch = result.epoch;
        this.#renewals = setInterval(() => void this.#renew(), renewMs);
        this.#extend(sentAt);
        return result.epoch;
      } catch (error) {
        await onWaiting(undefined, error);
      }
    }
  }

  /** Lets the next manager start at once. If the database is unreachable, the lease expires instead. */
  async release(): Promise<void> {
    if (this.#end()) await this.#parts.store.release(this.#epoch).catch(() => undefined);
  }

  /** Renewals overlap, so one that hangs on a dead connection does not delay the next. */
  async #renew(): Promise<void> {
    const { store, reachesMajority, onLost } = this.#parts;
    const sentAt = performance.now();
    try {
      const renewal = await store.renew(this.#epoch, TIMES.lastsMs);
      if (!this.#renewals) return;
      if (!renewal) return this.#lose("the database reports that the lease is over");
      this.#extend(sentAt);
      if (renewal.backupReadyAgoMs < TIMES.preferenceMs && !reachesMajority()) {
        await this.release();
        onLost("this host is cut off from most hosts, and a standby manager reaches them");
      } else if (++this.#renewed % PRUNE_EVERY_RENEWALS === 0) await store.prune();
    } catch (error) {
      this.#lastError = error instanceof Error ? error.message : String(error);
    }
  }

  #extend(sentAt: number): void {
    this.#heldUntil = Math.max(this.#heldUntil, sentAt + TIMES.lastsMs - TIMES.marginMs);
    clearTimeout(this.#deadline);
    this.#deadline = setTimeout(
      () => this.#lose(`the lease could not be renewed in time (${this.#lastError})`),
      this.#heldUntil - performance.now(),
    );
  }

  #lose(reason: string): void {
    if (this.#end()) this.#parts.onLost(reason);
  }

  /** False if the lease was not being renewed. */
  #end(): boolean {
    const wasRenewing = this.#renewals !== undefined;
    clearInterval(this.#renewals);
    clearTimeout(this.#deadline);
    this.#renewals = undefined;
    this.#heldUntil = Number.NEGATIVE_INFINITY;
    return wasRenewing;
  }
}
