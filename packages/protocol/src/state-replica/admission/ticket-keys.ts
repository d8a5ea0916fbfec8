/**
 * This replica's ticket keys, one per regulator epoch (docs/internals/protocol.md §3). The regulator sends the key when an epoch
 * opens. A replica that was down then, or has restarted since, requests it. Without the key it can neither serve
 * fetches nor accept changes, and must not blame their sender.
 */
import { type Epoch, trimOldest } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";

/** Older regulator epochs matter only for changes in flight. */
const KEYS_MAX = 16;
const ASK_AGAIN_MS = 200;

export class TicketKeys {
  readonly #keys = new Map<Epoch, string>();
  #askAt = 0;
  #isMissing = false;

  of(regulatorEpoch: Epoch): string | undefined {
    return this.#keys.get(regulatorEpoch);
  }

  has(regulatorEpoch: Epoch): boolean {
    return this.#keys.has(regulatorEpoch);
  }

  add(regulatorEpoch: Epoch, key: string): void {
    this.#keys.set(regulatorEpoch, key);
    trimOldest(this.#keys, KEYS_MAX);
  }

  /** Asks the regulator of the epoch that the masters named last. */
  run({ regulator }: Pick<Replica, "regulator">, step: Step): void {
    this.#isMissing = regulator.epoch > 0 && !this.#keys.has(regulator.epoch);
    if (!this.#isMissing || step.now < this.#askAt) return;
    this.#askAt = step.now + ASK_AGAIN_MS;
    const message = { kind: "askTicketKey", regulatorEpoch: regulator.epoch } as const;
    put(step, send("traffic-regulator", regulator.server, message));
  }

  get wakeAt(): number {
    return this.#isMissing ? this.#askAt : Number.POSITIVE_INFINITY;
  }
}
