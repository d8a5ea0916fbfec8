/**
 * Alert subscriptions and their outbox. A delivery is retried, across restarts, until it is accepted or rejected, and
 * every attempt is recorded. An address receives only its verification code until that code is confirmed.
 */
import { randomUUID } from "node:crypto";
import type { AlertSubscription, ManagerOpening, NewDelivery } from "@redoubt/database";
import { withoutToken } from "@redoubt/delivery";
import { adviceFor, type Finding, type IncidentFact } from "@redoubt/protocol";
import { messageOf } from "../../../archive/file-errors.ts";
import { serialQueue } from "../../../runtime/async/promises.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { hasSeveralMachines, type LayoutParts } from "../../replication/placement/layout.ts";
import { type AlertContent, AlertDeliverer } from "./alert-deliverer.ts";
import { AlertQueue, CURSOR } from "./alert-queue.ts";
import { AlertResender } from "./alert-resender.ts";
import { type AlertSenderParts, AlertSenders } from "./alert-senders.ts";
import { Answers } from "./answers.ts";
import { ChannelChecks } from "./checks/channel-checks.ts";
import { DeadChannels } from "./dead-channels.ts";
import { DeliveryGate } from "./decisions/delivery-gate.ts";
import { type DirectAlertParts, DirectAlerts } from "./direct-alerts.ts";
import { FollowUps } from "./decisions/follow-ups.ts";
import { type MaintainedNodes, Maintenance } from "./maintenance.ts";
import { Silences } from "./silences.ts";
import { checkCodeLimit, codeHash, newCode } from "./subscribers/codes.ts";
import { SubscriptionOwners } from "./subscribers/owners.ts";
import { SUBSCRIBERS_SETTING, Subscribers } from "./subscribers/subscribers.ts";
import { toDelivery, toSubscription, type Viewer } from "./subscribers/views.ts";
import type { Delivery, NewSubscription, Subscription } from "./types.ts";
import { UnsubscribeLinks } from "./unsubscribe.ts";
import { singleFlight } from "../../../runtime/async/promises.ts";

/** Alert subscriptions of all users together. @limit Administration */
const SUBSCRIPTIONS_MAX = 1_000;
const POLL_MS = 30_000;
/** Nothing else notices that a silence or a pause has expired. */
const FOLLOW_UP_MS = 10_000;

/** For people. A program that opens a ticket for each message has to ask for repeats. */
const REPEAT_MINUTES = 60;

export interface AlertsParts extends BaseParts<"log" | "feed">, AlertSenderParts, MaintainedNodes {
  readonly incidents: Pick<Incidents, "report" | "close">;
  readonly membership?: LayoutParts["membership"];
  readonly recorded?: DirectAlertParts["recorded"];
  /** The setting of the subscribers in the same record. */
  readonly recordedSubscribers?: unknown;
  /** How often open incidents are sent to Alertmanager again. */
  readonly resendMs?: number;
}

export class Alerts {
  readonly #parts: AlertsParts;
  readonly #deliverer: AlertDeliverer;
  readonly #resender: AlertResender;
  readonly #queue: AlertQueue;
  readonly silences: Silences;
  readonly maintenance: Maintenance;
  readonly answers: Answers;
  readonly senders: AlertSenders;
  readonly direct: DirectAlerts;
  readonly owners: SubscriptionOwners;
  readonly followUps: FollowUps;
  readonly links: UnsubscribeLinks;
  readonly checks: ChannelChecks;
  readonly #subscribers: Subscribers;
  readonly #channels: DeadChannels;
  readonly #codesInOrder = serialQueue();
  readonly #timers: NodeJS.Timeout[] = [];

  constructor(parts: AlertsParts) {
    this.#parts = parts;
    const subscribers = new Subscribers(parts.database, parts.recordedSubscribers);
    this.#subscribers = subscribers;
    this.answers = new Answers(parts.database);
    this.senders = new AlertSenders(
      parts,
      (from, text) => this.answers.answer("xmpp", from, text),
      (id, outcome) => void this.#deliverer.bounced(id, outcome),
    );
    this.#channels = new DeadChannels(parts.database, parts.incidents);
    this.silences = new Silences(parts.database);
    this.maintenance = new Maintenance(parts.database, parts);
    const common = {
      ...parts,
      subscribers,
      senders: this.senders,
      channels: this.#channels,
      // When a silence ends, the finding is checked again and maintenance may still apply.
      silence: (finding: Finding) => this.silences.until(finding) ?? this.maintenance.until(finding.headline),
      onQueued: () => this.#deliverer.wake(),
    };
    this.owners = new SubscriptionOwners({ ...common, list: () => this.list(null), onChanged: () => this.#followUp() });
    this.links = new UnsubscribeLinks({ ...common, remove: (id) => this.remove(id) });
    this.checks = new ChannelChecks(common);
    const gate = new DeliveryGate(common);
    this.#resender = new AlertResender({ ...common, gate, sender: this.senders.alertmanager });
    this.#deliverer = new AlertDeliverer({ ...common, gate, wasSentDirectly: (each) => this.direct.hasSent(each) });
    this.direct = new DirectAlerts({ ...common, isSilenced: (fact) => this.#isSilenced(fact) });
    this.followUps = new FollowUps(common);
    this.#queue = new AlertQueue({
      ...common,
      hasSeveralMachines: () => hasSeveralMachines(parts.membership?.nodes ?? []),
    });
  }

  #isSilenced({ kind, subject, node }: IncidentFact): boolean {
    if (this.silences.until({ subjects: node === undefined ? [subject] : [subject, node] }) !== null) return true;
    return node !== undefined && adviceFor(kind).isDowntime === true && this.maintenance.until({ away: node }) !== null;
  }

  /** Resumes after the last event that was read. */
  async open({ settings }: Pick<ManagerOpening, "settings">): Promise<void> {
    const { database, feed } = this.#parts;
    this.#subscribers.open(settings.get(SUBSCRIBERS_SETTING));
    this.silences.open({ settings });
    this.maintenance.open({ settings });
    const stored =
      settings.get(CURSOR) ??
      (await database.persistently((store) => store.settings.ensure(CURSOR, feed.latest, "manager", new Date())));
    this.#queue.open(typeof stored === "number" ? stored : feed.latest);
    this.senders.xmpp.open();
    this.#deliverer.start();
    this.#resender.loop.wake();
    this.#regularly("open incidents could not be followed up", () => this.followUps.poll(Date.now()), FOLLOW_UP_MS);
    this.#regularly("alert channels could not be checked", () => this.checks.poll(performance.now()));
    this.#regularly("the owners of subscriptions could not be checked", () => this.owners.sync());
  }

  #regularly(failure: string, work: () => Promise<void>, everyMs = POLL_MS): void {
    const run = singleFlight(work, (error) =>
      this.#parts.log.warn({ error: messageOf(error) }, `${failure}; retrying`),
    );
    this.#timers.push(setInterval(run, everyMs));
  }

  /** Resolves when the sends in progress are recorded. */
  async close(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    this.#queue.close();
    this.#resender.loop.close();
    const closed = this.#deliverer.close();
    this.senders.pacer.dismiss();
    await closed;
    this.senders.close();
  }

  /** Suppressed alerts that are still open are sent now. */
  async endSilence(silenceId: string, actor: Actor): Promise<void> {
    await this.silences.end(silenceId, actor);
    this.notifySilenced();
  }

  /** Anything that is still down raises an alert now. */
  async endMaintenance(windowId: string, actor: Actor): Promise<void> {
    await this.maintenance.end(windowId, actor);
    this.notifySilenced();
  }

  get awaited(): AlertQueue["awaited"] {
    return this.#queue.awaited;
  }

  /** To be called when a silence ends early. */
  notifySilenced(): void {
    this.#queue.notifySilenced();
    this.#followUp();
  }

  /** Somebody may be owed an alert now. If this fails, the next poll does it. */
  #followUp(): void {
    this.followUps.poll(Date.now()).catch(() => undefined);
  }

  async list(viewer: Viewer | null): Promise<Subscription[]> {
    const rows = await this.#parts.database.answering((store) => store.subscriptions.list(viewer?.owner ?? null));
    return rows.map((row) => toSubscription(row, this.#subscribers, viewer));
  }

  /** Sends a verification code through the channel itself. */
  async add(request: NewSubscription, actor: Actor): Promise<Subscription> {
    const { database } = this.#parts;
    const id = randomUUID();
    const { channel, address, kinds: events, minimumSeverity, afterMinutes, topics = [] } = request;
    const { repeatMinutes = channel === "webhook" || channel === "alertmanager" ? 0 : REPEAT_MINUTES } = request;
    const { hash: verificationCodeHash, message } = newCode(id, channel, this.#parts.webhookKey);
    await database.answering(async (store) => {
      if ((await store.subscriptions.list(null)).length >= SUBSCRIPTIONS_MAX)
        throw new AdministrationError("refused", `There are ${SUBSCRIPTIONS_MAX} subscriptions already.`);
      const filter = { events, minimumSeverity, afterMinutes };
      const owner = actor.name;
      await store.subscriptions.add({
        id,
        owner,
        channel,
        address,
        ...filter,
        verificationCodeHash,
        createdAt: new Date(),
      });
    });
    await this.#subscribers.setOptions(id, { topics, repeatMinutes });
    const added = await this.#one(id);
    await this.#enqueue(deliveryOf(id, message));
    return added;
  }

  /** Sends a new code. Earlier ones stop working. */
  resendCode(subscriptionId: string): Promise<Subscription> {
    const { database, webhookKey } = this.#parts;
    return this.#codesInOrder(async () => {
      const subscription = await this.#one(subscriptionId);
      if (subscription.verifiedAt !== null)
        throw new AdministrationError("refused", "This address is verified already.");
      const { hash, message } = newCode(subscriptionId, subscription.channel, webhookKey);
      await database.answering(async ({ subscriptions }) => {
        checkCodeLimit(await subscriptions.codeTimes(subscriptionId), Date.now());
        await subscriptions.renewCode(subscriptionId, hash, deliveryOf(subscriptionId, message));
      });
      this.#deliverer.wake();
      return subscription;
    });
  }

  async verify({ subscriptionId, code }: { subscriptionId: string; code: string }): Promise<Subscription> {
    const { database } = this.#parts;
    const outcome = await database.answering((store) =>
      store.subscriptions.verify(subscriptionId, codeHash(subscriptionId, code), new Date()),
    );
    if (outcome === "not-found")
      throw new AdministrationError("not-found", "There is no such subscription.", "subscriptionId");
    if (outcome === "wrong-code")
      throw new AdministrationError("invalid", "This is not the code that was sent.", "code");
    if (outcome === "void") throw new AdministrationError("refused", "Too many wrong codes: send a new code.", "code");
    return this.#changed(subscriptionId);
  }

  /** @param until null: until it is resumed */
  async pause(subscriptionId: string, until: Date | null): Promise<Subscription> {
    await this.#row(subscriptionId);
    if (until !== null && until.getTime() <= Date.now())
      throw new AdministrationError("invalid", "expected a time in the future", "until");
    await this.#subscribers.setOptions(subscriptionId, { pausedUntil: until?.toISOString() ?? null });
    return this.#changed(subscriptionId);
  }

  async resume(subscriptionId: string): Promise<Subscription> {
    await this.#row(subscriptionId);
    await this.#subscribers.setOptions(subscriptionId, { pausedUntil: undefined });
    return this.#changed(subscriptionId);
  }

  async #changed(subscriptionId: string): Promise<Subscription> {
    this.#followUp();
    await this.direct.refresh();
    return this.#one(subscriptionId);
  }

  async remove(subscriptionId: string): Promise<void> {
    const address = withoutToken((await this.#row(subscriptionId)).address);
    await this.#parts.database.answering((store) => store.subscriptions.remove(subscriptionId, address, new Date()));
    await this.direct.refresh();
    this.senders.alertmanager.forget(subscriptionId);
    void this.#channels.removed(subscriptionId);
    await this.#subscribers.setOptions(subscriptionId, undefined);
  }

  /** Changes which alerts a subscription gets, and when. It stays verified. */
  async update(subscriptionId: string, filter: Omit<NewSubscription, "channel" | "address">): Promise<Subscription> {
    const { kinds: events, minimumSeverity, afterMinutes } = filter;
    const before = await this.#one(subscriptionId);
    const { topics = before.topics, repeatMinutes = before.repeatMinutes } = filter;
    await this.#subscribers.setOptions(subscriptionId, { topics, repeatMinutes });
    await this.#parts.database.answering(async (store) => {
      await store.subscriptions.update(subscriptionId, { events, minimumSeverity, afterMinutes });
      await store.outbox.reschedule(subscriptionId, afterMinutes);
    });
    this.#deliverer.wake();
    return this.#changed(subscriptionId);
  }

  /** A new address gets a subscription of its own: the signing key and unsubscribe links of the old one must stop working. */
  async replace(subscriptionId: string, request: NewSubscription, actor: Actor): Promise<Subscription> {
    const pausedUntil = this.#subscribers.pauseOf(subscriptionId)?.until;
    const { subscriptionId: added } = await this.add(request, actor);
    await this.#subscribers.setOptions(added, { pausedUntil });
    await this.remove(subscriptionId);
    return this.#one(added);
  }

  /** The sender of this channel was reconfigured, so its deliveries need not wait for their back-off. */
  async retryNow(channel: Subscription["channel"]): Promise<void> {
    this.checks.changed(channel);
    await this.#parts.database.answering((store) => store.outbox.retryNow({ channel }, new Date()));
    this.#deliverer.wake();
  }

  /** Through the same outbox as real alerts. */
  async testSend(subscriptionId: string): Promise<Delivery> {
    const subscription = await this.#one(subscriptionId);
    if (subscription.verifiedAt === null)
      throw new AdministrationError("refused", "This address has not been verified: enter its code first.");
    const text = "This is a test.\nReal alerts are delivered the same way.\n";
    const test = deliveryOf(subscriptionId, { purpose: "test", subject: "Redoubt test alert", text });
    await this.#enqueue(test);
    const found = (await this.deliveries(null, 100)).find(({ deliveryId }) => deliveryId === test.id);
    if (!found) throw new AdministrationError("unavailable", "The test was queued and is not visible yet.");
    return found;
  }

  /** Newest first. `after`: the last delivery of the previous page. */
  async deliveries(viewer: Viewer | null, limit: number, after?: string): Promise<Delivery[]> {
    const owner = viewer?.owner ?? null;
    const rows = await this.#parts.database.answering((store) => store.outbox.list({ owner, limit, after }));
    return rows.map((row) => toDelivery(row, viewer));
  }

  async #row(subscriptionId: string): Promise<AlertSubscription> {
    const row = await this.#parts.database.answering((store) => store.subscriptions.get(subscriptionId));
    if (!row) throw new AdministrationError("not-found", "There is no such subscription.", "subscriptionId");
    return row;
  }

  /** As its owner sees it. */
  async #one(subscriptionId: string): Promise<Subscription> {
    const row = await this.#row(subscriptionId);
    return toSubscription(row, this.#subscribers, { name: row.owner, owner: row.owner });
  }

  async #enqueue(delivery: NewDelivery): Promise<void> {
    await this.#parts.database.answering((store) => store.outbox.enqueue([delivery]));
    this.#deliverer.wake();
  }
}

/** A code or a test, which is due at once. */
function deliveryOf(subscriptionId: string, message: AlertContent): NewDelivery {
  const [id, now] = [randomUUID(), new Date()];
  const { purpose, subject } = message;
  const times = { notBefore: now, createdAt: now };
  return { id, subscriptionId, purpose, eventNumber: null, dedupeKey: `${purpose}:${id}`, subject, message, ...times };
}
