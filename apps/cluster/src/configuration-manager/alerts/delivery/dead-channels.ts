/**
 * The health of each subscription. One that receives nothing is flagged and raises an incident, so that others are alerted. It is
 * never switched off: alerts are still sent to it, and the first message that arrives clears the flag and closes the incident.
 */
import type { AlertSubscription } from "@redoubt/database";
import { replyCode } from "@redoubt/delivery";
import { serialQueue } from "../../../runtime/async/promises.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { nameOf } from "./subscribers/views.ts";

const KIND = "alerts-undelivered";
const keyOf = (subscriptionId: string): string => `${KIND}:${subscriptionId}`;

export class DeadChannels {
  readonly #database: ManagerDatabase;
  readonly #incidents: Pick<Incidents, "report" | "close">;
  /** So that a removal closes the incident of a failure that is still being recorded. */
  readonly #inOrder = serialQueue();

  constructor(database: ManagerDatabase, incidents: Pick<Incidents, "report" | "close">) {
    this.#database = database;
    this.#incidents = incidents;
  }

  failed(subscription: AlertSubscription, problem: string): Promise<void> {
    return this.#inOrder(() => this.#flag(subscription, problem));
  }

  async #flag(subscription: AlertSubscription, problem: string): Promise<void> {
    const { id, verifiedAt } = subscription;
    const exists = await this.#database.persistently((store) => store.subscriptions.flag(id, problem, new Date()));
    // It was removed during the send, so nothing would ever close an incident about it.
    if (!exists) return;
    // An unverified address raises no incident: its owner sees the error where they entered it.
    if (verifiedAt === null) return;
    // Every role and every subscriber reads the incident, so it has neither the address nor the receiver's words.
    const text = replyCode(problem);
    const title = `Alerts do not reach the ${nameOf(subscription)}: ${text}`;
    const evidence = { subscriptionId: id };
    await this.#incidents.report({
      key: keyOf(id),
      kind: KIND,
      title,
      severity: "warning",
      subject: `subscription ${id.slice(0, 8)}`,
      text,
      evidence,
    });
  }

  /** After a recovery, what was waiting is due at once, and failed alerts of incidents that are still open are sent again. */
  async succeeded(subscriptionId: string): Promise<void> {
    await this.#database.persistently(async (store) => {
      if (!(await store.subscriptions.get(subscriptionId))?.flaggedAt) return;
      await store.outbox.requeueFailed(subscriptionId);
      await store.outbox.retryNow({ id: subscriptionId }, new Date());
      await store.subscriptions.unflag(subscriptionId);
    });
    await this.#incidents.close(keyOf(subscriptionId), "the address works again");
  }

  removed(subscriptionId: string, resolution = "the subscription was removed"): Promise<void> {
    return this.#inOrder(() => this.#incidents.close(keyOf(subscriptionId), resolution));
  }
}
