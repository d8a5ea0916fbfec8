/**
 * Resends open incidents to every subscribed Alertmanager periodically, because it drops alerts when it restarts or
 * they are not refreshed.
 */
import { WakeLoop } from "@redoubt/delivery";
import { messageOf } from "../../../archive/file-errors.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { AlertmanagerSender } from "./alertmanager-sender.ts";
import type { DeadChannels } from "./dead-channels.ts";
import type { DeliveryGate } from "./decisions/delivery-gate.ts";
import type { Subscriber, Subscribers } from "./subscribers/subscribers.ts";

export interface ResenderParts extends BaseParts<"log"> {
  readonly subscribers: Subscribers;
  readonly sender: AlertmanagerSender;
  readonly channels: DeadChannels;
  readonly gate: DeliveryGate;
  readonly resendMs?: number;
}

const RESEND_MS = 30_000;
/** Failures in a row after which the subscription is flagged: two and a half minutes, as for other messages. */
const DEAD_FAILURES = 5;

export class AlertResender {
  readonly #parts: ResenderParts;
  #failures = new Map<string, number>();
  /** Wake it at the start, because after a failover the alerts have not been refreshed for a while. */
  readonly loop: WakeLoop = new WakeLoop(async () => {
    await this.#resendAll().catch((error: unknown) => {
      if (!this.loop.isClosed) this.#parts.log.warn({ error: messageOf(error) }, "alerts could not be re-sent");
    });
    return this.#parts.resendMs ?? RESEND_MS;
  });

  constructor(parts: ResenderParts) {
    this.#parts = parts;
  }

  async #resendAll(): Promise<void> {
    const all = await this.#parts.subscribers.active();
    const subscriptions = all.filter(({ channel }) => channel === "alertmanager");
    const counted = subscriptions.map(async (each) => [each.id, await this.#resend(each)] as const);
    this.#failures = new Map(await Promise.all(counted));
  }

  /** Returns how many re-sends in a row have failed. */
  async #resend(subscription: Subscriber): Promise<number> {
    const { sender, channels, gate } = this.#parts;
    const outcome = this.loop.isClosed
      ? undefined
      : await sender.resend(subscription, (id) => gate.isWanted(subscription, id));
    if (outcome === undefined) return 0;
    if (outcome.kind === "sent") {
      if (subscription.flaggedAt !== null) await channels.succeeded(subscription.id);
      return 0;
    }
    if (outcome.kind === "retry" && outcome.isThrottled) return this.#failures.get(subscription.id) ?? 0;
    const failures = (this.#failures.get(subscription.id) ?? 0) + 1;
    if (failures === DEAD_FAILURES) await channels.failed(subscription, outcome.reply);
    return failures;
  }
}
