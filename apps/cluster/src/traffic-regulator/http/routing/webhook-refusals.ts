/** Counts refused webhooks for the health report. Names come from the contract, so senders cannot add entries. */
import { OPERATIONS_REPORTED_MAX, type RefusedWebhooks } from "@redoubt/shared";

const FAILING_COUNT = 3;
/** Anybody can send forgeries. This soon after an accepted webhook, they are no sign that the secret is wrong. */
const PROVEN_MS = 60_000;
const KEPT_MS = 24 * 3_600_000;

export class WebhookRefusals {
  readonly #refused = new Map<string, RefusedWebhooks & { readonly at: number }>();
  readonly #acceptedAt = new Map<string, number>();

  accepted(name: string, now: number): void {
    this.#refused.delete(name);
    this.#acceptedAt.set(name, now);
  }

  refused(name: string, status: number, cause: string, now: number): void {
    const count = (this.#refused.get(name)?.count ?? 0) + 1;
    const isProven = now < (this.#acceptedAt.get(name) ?? -Infinity) + PROVEN_MS;
    this.#refused.set(name, { name, count, status, cause, isFailing: count >= FAILING_COUNT && !isProven, at: now });
  }

  secretChanged(name: string): void {
    this.#refused.delete(name);
    this.#acceptedAt.delete(name);
  }

  /** Also drops what is too old. */
  report(now: number): RefusedWebhooks[] {
    for (const [name, { at }] of this.#refused) if (now - at >= KEPT_MS) this.#refused.delete(name);
    return [...this.#refused.values()].slice(0, OPERATIONS_REPORTED_MAX).map(({ at: _, ...refused }) => refused);
  }
}
