/**
 * Queues what subscribers are owed about open incidents that nobody has acknowledged: the alerts that they have missed, because they
 * were not subscribed, were paused or a silence applied, and the repeats of critical ones. The outbox records what was sent when, so
 * a new manager continues.
 */
import type { IncidentDelivery, NewDelivery } from "@redoubt/database";
import { findingKey, type IncidentGroup, type Silence } from "@redoubt/protocol";
import type { BaseParts } from "../../../links/base-parts.ts";
import { incidentDelivery } from "../alert-queue.ts";
import { incidentContent } from "../alert-text.ts";
import { awaitsAnnouncement, follows, incidentOf, isSent, isSettled, owedTo, repeatable, toldBy } from "./owed.ts";
import { receiverOf, type Subscriber, type Subscribers } from "../subscribers/subscribers.ts";

/** Open incidents that are repeated, or sent to a subscriber who has missed them: the newest, critical ones first. @limit Administration */
const FOLLOWED_UP_MAX = 20;
/** Includes those that are silenced. */
const READ_MAX = 200;

interface FollowUpParts extends BaseParts<"database"> {
  readonly subscribers: Subscribers;
  readonly clusterName: string;
  readonly console: { readonly url: string };
  readonly silence: Silence;
  readonly onQueued: () => void;
}

/** The messages of an incident to a subscription, in their order. */
type History = (group: IncidentGroup, subscriber: Subscriber) => readonly IncidentDelivery[];

const isWaiting = ({ state }: IncidentDelivery): boolean => state === "queued" || state === "sending";

export class FollowUps {
  readonly #parts: FollowUpParts;

  constructor(parts: FollowUpParts) {
    this.#parts = parts;
  }

  /** Two polls at once queue each message once. */
  async poll(nowMs: number): Promise<void> {
    const { database, subscribers, silence, onQueued } = this.#parts;
    const active = await subscribers.active();
    const groups = active.length === 0 ? [] : await this.#announced();
    if (groups.length === 0) return;
    const history = await this.#history(groups);
    const now = new Date(nowMs);
    const deliveries = groups
      .filter((group) => repeatable(group, silence).length > 0)
      .slice(0, FOLLOWED_UP_MAX)
      .flatMap((group) => this.#repeats(group, active, history, now));
    for (const subscriber of active) {
      const wanted = groups.filter((group) => owedTo(subscriber, group, null, silence) !== null);
      for (const group of wanted.slice(0, FOLLOWED_UP_MAX))
        deliveries.push(...(await this.#missed(group, subscriber, history(group, subscriber), now)));
    }
    if (deliveries.length === 0) return;
    await database.answering(({ outbox }) => outbox.enqueue(deliveries));
    onQueued();
  }

  /** Without those whose next message is about to be queued. Newer incidents never push a critical one past the limit. */
  async #announced(): Promise<IncidentGroup[]> {
    const filter = { limit: READ_MAX, openOnly: true, state: "unacknowledged" } as const;
    const lists = await this.#parts.database.answering(({ incidentGroups }) =>
      Promise.all([incidentGroups.list({ ...filter, severity: "critical" }), incidentGroups.list(filter)]),
    );
    const byId = new Map(lists.flat().map(({ id, state }) => [id, state as unknown as IncidentGroup]));
    return [...byId.values()].filter((group) => group.told !== null && !awaitsAnnouncement(group, this.#parts.silence));
  }

  async #history(groups: readonly IncidentGroup[]): Promise<History> {
    const ids = groups.map(({ id }) => BigInt(id));
    const lists = new Map<string, IncidentDelivery[]>();
    for (const delivery of await this.#parts.database.answering(({ outbox }) => outbox.aboutIncidents(ids))) {
      const key = `${delivery.incidentId} ${delivery.subscriptionId}`;
      lists.set(key, [...(lists.get(key) ?? []), delivery]);
    }
    return (group, subscriber) => lists.get(`${group.id} ${subscriber.id}`) ?? [];
  }

  /** A message that waits will report the present state, so it is only brought forward. */
  async #missed(
    group: IncidentGroup,
    subscriber: Subscriber,
    history: readonly IncidentDelivery[],
    now: Date,
  ): Promise<NewDelivery[]> {
    const { database, silence, clusterName, console, onQueued } = this.#parts;
    const owed = owedTo(subscriber, group, toldBy(history.filter(isSettled)), silence);
    if (owed === null) return [];
    const notBefore = owed.dueAt > now ? owed.dueAt : now;
    if (!history.some(isWaiting)) {
      const message = { ...incidentContent(owed, clusterName, console.url), basis: { isLate: true } };
      const key = `incident:${group.id}:missed:${history.length}`;
      return [incidentDelivery(subscriber.id, key, message, now, notBefore)];
    }
    const late = history.filter((each) => isWaiting(each) && each.lastReply === null && each.nextAttemptAt > notBefore);
    if (late.length === 0) return [];
    await database.answering(({ outbox }) =>
      outbox.hasten(
        late.map(({ id }) => id),
        notBefore,
      ),
    );
    onQueued();
    return [];
  }

  /** At most one for each address. Nothing is added while a message is still on its way. */
  #repeats(group: IncidentGroup, active: readonly Subscriber[], history: History, now: Date): NewDelivery[] {
    const { silence, clusterName, console } = this.#parts;
    const [lead] = repeatable(group, silence);
    const wanting = active.filter((each) => each.repeatMinutes > 0 && follows(each, group));
    const receivers = new Set<string>();
    return wanting
      .sort((one, other) => one.repeatMinutes - other.repeatMinutes)
      .flatMap((subscriber) => {
        const all = history(group, subscriber);
        const [last, receiver] = [all.at(-1), receiverOf(subscriber)];
        if (!lead || !last || toldBy(all.filter(isSent))?.severity !== "critical" || receivers.has(receiver)) return [];
        receivers.add(receiver);
        const lastAtMs = Math.max(...all.map(({ sentAt, createdAt }) => (sentAt ?? createdAt).getTime()));
        if (all.some(isWaiting) || lastAtMs + subscriber.repeatMinutes * 60_000 > now.getTime()) return [];
        // The stage stays, so that programs see no change and the outbox keeps its order.
        const notice = { group: { ...group, headline: lead.headline }, stage: incidentOf(last).stage };
        const repeat = { number: last.repeat + 1, nowMs: now.getTime() };
        const message = {
          ...incidentContent(notice, clusterName, console.url, repeat),
          basis: { lead: findingKey(lead) },
        };
        return [incidentDelivery(subscriber.id, `repeat:${last.id}`, message, now, now)];
      });
  }
}
