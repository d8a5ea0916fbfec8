/** Keeps each subscribed Alertmanager in step with the open incidents: it gets every change, and all firing alerts again regularly. */
import type { AlertSubscription, ClaimedDelivery } from "@redoubt/database";
import { type AlertmanagerAlert, AlertmanagerClient, type Outcome } from "@redoubt/delivery";
import { inert } from "@redoubt/shared";
import { serialQueue } from "../../../runtime/async/promises.ts";
import { type Translation, VERBATIM } from "../../api/pseudonyms.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { AlertContent } from "./alert-deliverer.ts";

export interface AlertmanagerSenderParts {
  readonly database: ManagerDatabase;
  readonly pseudonyms?: Translation;
  readonly clusterName: string;
  readonly console: { readonly url: string };
}

type Message = Pick<ClaimedDelivery, "id" | "message" | "createdAt">;

interface Target {
  readonly client: AlertmanagerClient;
  /** One request at a time: a re-send must not overtake the message that resolves its alert. */
  readonly serially: ReturnType<typeof serialQueue>;
}

export class AlertmanagerSender {
  readonly #parts: AlertmanagerSenderParts;
  readonly #targets = new Map<string, Target>();

  constructor(parts: AlertmanagerSenderParts) {
    this.#parts = parts;
  }

  /** Also resolves the alerts that the incident had at other severities. */
  async send(delivery: ClaimedDelivery): Promise<Outcome> {
    const { subscription, incidentId } = delivery;
    const history = incidentId
      ? await this.#parts.database.persistently((store) => store.outbox.history(subscription.id, incidentId))
      : [];
    const attempted = history.filter(({ attempts }) => attempts > 0).map((message) => this.#alertOf(message));
    const alert = this.#alertOf(delivery);
    const others = new Set(attempted.map(({ severity }) => severity).filter((severity) => severity !== alert.severity));
    const replaced = [...others].map((severity) => ({ ...alert, severity, isResolved: true }));
    const current = { ...alert, startedAtMs: attempted[0]?.startedAtMs ?? alert.startedAtMs };
    return this.#inOrder(subscription, (client) => client.send([current, ...replaced]));
  }

  /** Sends the alerts of the open incidents again, and lets those expire that are not wanted. Undefined when there are none. */
  resend(
    subscription: AlertSubscription,
    isWanted: (incidentId: bigint) => Promise<boolean>,
  ): Promise<Outcome | undefined> {
    return this.#inOrder(subscription, async (client) => {
      const latest = await this.#parts.database.persistently((store) => store.outbox.ofOpenIncidents(subscription.id));
      const wanted = await Promise.all(latest.map(({ incidentId }) => incidentId !== null && isWanted(incidentId)));
      const firing = latest
        .filter((_, index) => wanted[index])
        .map((message) => this.#alertOf(message))
        .filter(({ isResolved }) => !isResolved);
      return firing.length === 0 ? undefined : client.send(firing);
    });
  }

  /** An empty list needs the same access as an alert, and notifies nobody. */
  check(subscription: AlertSubscription): Promise<Outcome> {
    return this.#inOrder(subscription, (client) => client.send([]));
  }

  forget(subscriptionId: string): void {
    this.#targets.delete(subscriptionId);
  }

  #inOrder<Result>({ id, address }: AlertSubscription, work: (client: AlertmanagerClient) => Promise<Result>) {
    const target = this.#targets.get(id) ?? { client: new AlertmanagerClient(address), serially: serialQueue() };
    this.#targets.set(id, target);
    return target.serially(() => work(target.client));
  }

  #alertOf({ id, message, createdAt }: Message): AlertmanagerAlert {
    const { pseudonyms = VERBATIM } = this.#parts;
    const { incident, event, direct, subject, text } = pseudonyms.conceal(message as unknown as AlertContent);
    return {
      id: incident?.id ?? direct?.id ?? id,
      cluster: this.#parts.clusterName,
      severity: incident?.severity ?? event?.severity ?? (direct ? "critical" : "info"),
      isResolved: incident?.stage === "over" || direct?.isResolved === true,
      subject: inert(subject),
      text: inert(text),
      link: `${this.#parts.console.url}${incident?.path ?? ""}`,
      startedAtMs: createdAt.getTime(),
    };
  }
}
