/**
 * Bounds the share of the machine that learning and the suspect lane take together. While ordinary traffic is heavy,
 * every run of theirs is followed by a pause several times as long. On a quiet cluster they do not pause.
 */

/** Pause after a probe or a request in the suspect lane, as a multiple of its duration, under heavy traffic. @limit Learning */
const PAUSE_FACTOR = 8;
const PAUSE_MAX_MS = 30_000;
/** The lane and the audits of rejections yield sooner: a flood can keep them busy without end, while probes have a budget. */
const HEAVY_PER_SECOND = { probe: 10, lane: 5 } as const;

export interface RunStart {
  readonly at: number;
  readonly verified: number;
}

export class MachineShare {
  /** Number of verified requests so far. */
  verified = 0;
  /** The end of the lane's pause, which holds for probes too. */
  pausedUntil = 0;
  /** A pause after a probe does not hold for the lane, where clients wait. */
  #probesPausedUntil = 0;

  get probesPausedUntil(): number {
    return Math.max(this.pausedUntil, this.#probesPausedUntil);
  }

  begin(now: number): RunStart {
    return { at: now, verified: this.verified };
  }

  end(kind: keyof typeof HEAVY_PER_SECOND, start: RunStart, now: number): void {
    const durationMs = now - start.at;
    const others = this.verified - start.verified - 1;
    if (others <= (HEAVY_PER_SECOND[kind] * durationMs) / 1_000) return;
    const extended = (until: number): number =>
      Math.min(now + PAUSE_MAX_MS, Math.max(now, until) + PAUSE_FACTOR * durationMs);
    if (kind === "lane") this.pausedUntil = extended(this.pausedUntil);
    else this.#probesPausedUntil = extended(this.#probesPausedUntil);
  }
}
