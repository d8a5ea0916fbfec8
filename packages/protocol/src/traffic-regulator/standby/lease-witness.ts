/**
 * A state master's record of the primary regulator's heartbeats (ADR 0040). Standbys on other hosts take over on the
 * evidence of a majority of these, so one that merely cannot reach the primary itself deposes nobody.
 */
import type { Epoch, RegulatorProbeMessage, RegulatorSilenceMessage, ServerName } from "@redoubt/shared";

/** A standby takes over when a majority of the masters has not heard the primary for this long. */
export const TAKEOVER_SILENCE_MS = 2_500;
/** A primary whose connection has closed gets this long to connect again. */
const RECONNECT_MS = 700;
/** A longer pause between probes means that this master was paused or cut off, which is no evidence about the primary. */
const PROBE_GAP_MAX_MS = 500;

export class LeaseWitness {
  #epoch: Epoch = 0;
  #holder: ServerName | undefined;
  #silentMs = 0;
  #probedAt: number | undefined;

  answer(from: ServerName, probe: RegulatorProbeMessage, now: number): RegulatorSilenceMessage {
    this.#silentMs += Math.min(PROBE_GAP_MAX_MS, now - (this.#probedAt ?? now));
    this.#probedAt = now;
    if (probe.epoch > 0 && probe.epoch >= this.#epoch) {
      this.#epoch = probe.epoch;
      this.#holder = from;
      this.#silentMs = probe.hasResigned ? TAKEOVER_SILENCE_MS : 0;
    }
    return { kind: "regulatorSilence", askedAt: probe.askedAt, epoch: this.#epoch, silentMs: this.#silentMs };
  }

  connectionClosed(server: ServerName): void {
    if (server === this.#holder) this.#silentMs = Math.max(this.#silentMs, TAKEOVER_SILENCE_MS - RECONNECT_MS);
  }
}
