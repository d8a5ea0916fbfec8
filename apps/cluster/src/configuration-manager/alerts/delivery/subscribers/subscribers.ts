/**
 * Who is alerted of what: each subscription's topics, repeat interval and pause, and the owners' states and roles. This is one
 * setting, which is kept in memory, so that it also applies while the manager's or the login database is down.
 */
import type { AlertSubscription } from "@redoubt/database";
import { type AlertTopic, alertTopics, type Role, roles } from "@redoubt/shared";
import { z } from "zod";
import { serialQueue } from "../../../../runtime/async/promises.ts";
import type { ManagerDatabase } from "../../../storage/database.ts";

export const SUBSCRIBERS_SETTING = "alerts.subscribers";

const optionsSchema = z.object({
  topics: z.array(z.enum(alertTopics)),
  repeatMinutes: z.int(),
  /** Null: until it is resumed. */
  pausedUntil: z.iso.datetime().nullable().optional(),
});
const storedSchema = z
  .object({
    options: z.record(z.string(), optionsSchema),
    pausedOwners: z.array(z.string()),
    roles: z.record(z.string(), z.enum(roles)).default({}),
  })
  .catch({ options: {}, pausedOwners: [], roles: {} });
type Stored = z.infer<typeof storedSchema>;
export type SubscriberOptions = z.infer<typeof optionsSchema>;
/** `role` is that of its owner. */
export type Subscriber = AlertSubscription & SubscriberOptions & { readonly role: Role };

/** Whether a subscription to `chosen` gets an incident with `topics`. An empty list stands for all. */
export const sharesTopic = (chosen: readonly AlertTopic[], topics: readonly AlertTopic[]): boolean =>
  chosen.length === 0 || topics.length === 0 || topics.some((topic) => chosen.includes(topic));

/**
 * The same for subscriptions that reach the same reader. A webhook subscription is a receiver of its own, because it has its own
 * signing key, and Alertmanager merges copies itself.
 */
export function receiverOf(subscription: Pick<AlertSubscription, "id" | "channel" | "address">): string {
  const { id, channel } = subscription;
  return channel === "webhook" || channel === "alertmanager" ? id : addressKey(subscription);
}

export const addressKey = ({ channel, address }: Pick<AlertSubscription, "channel" | "address">): string =>
  `${channel} ${channel === "email" ? address.toLowerCase() : address}`;

export class Subscribers {
  readonly #database: ManagerDatabase;
  readonly #inOrder = serialQueue();
  #stored: Stored;

  /** @param recorded the setting in this host's record of the database, which applies until {@link open} */
  constructor(database: ManagerDatabase, recorded?: unknown) {
    this.#database = database;
    this.#stored = storedSchema.parse(recorded);
  }

  open(setting: unknown): void {
    this.#stored = storedSchema.parse(setting);
  }

  /** Without stored options, a subscription has all topics and no repeats. */
  optionsOf(subscriptionId: string): SubscriberOptions {
    return this.#stored.options[subscriptionId] ?? { topics: [], repeatMinutes: 0 };
  }

  /** The pause that was asked for, if it has not ended. */
  pauseOf(subscriptionId: string): { until: string | null } | null {
    const { pausedUntil: until } = this.optionsOf(subscriptionId);
    return until === null || (until !== undefined && Date.parse(until) > Date.now()) ? { until } : null;
  }

  isOwnerDisabled({ owner }: Pick<AlertSubscription, "owner">): boolean {
    return this.#stored.pausedOwners.includes(owner);
  }

  isPaused(subscription: Pick<AlertSubscription, "id" | "owner">): boolean {
    return this.isOwnerDisabled(subscription) || this.pauseOf(subscription.id) !== null;
  }

  wants(subscription: AlertSubscription, topics: readonly AlertTopic[]): boolean {
    return !this.isPaused(subscription) && sharesTopic(this.optionsOf(subscription.id).topics, topics);
  }

  /** The subscriptions that are verified and not paused. */
  async active(): Promise<Subscriber[]> {
    const rows = await this.#database.persistently((store) => store.subscriptions.active());
    return rows.flatMap((row) => this.#ifActive(row) ?? []);
  }

  async ifActive(subscriptionId: string): Promise<Subscriber | undefined> {
    return this.#ifActive(await this.#database.persistently((store) => store.subscriptions.get(subscriptionId)));
  }

  #ifActive(row: AlertSubscription | null): Subscriber | undefined {
    if (!row?.verifiedAt || this.isPaused(row)) return undefined;
    // The data folder's administrator has no account.
    return { ...row, ...this.optionsOf(row.id), role: this.#stored.roles[row.owner] ?? "admin" };
  }

  /** @param options those that change; undefined when the subscription is removed */
  setOptions(subscriptionId: string, options: Partial<SubscriberOptions> | undefined): Promise<void> {
    return this.#change(({ options: { [subscriptionId]: _, ...others } }) => ({
      options: options ? { ...others, [subscriptionId]: { ...this.optionsOf(subscriptionId), ...options } } : others,
    }));
  }

  /** An owner who is not listed stays as before: the login database may have been lost. */
  setOwners(accounts: readonly { name: string; isDisabled: boolean; role: Role }[]): Promise<void> {
    const isDisabled = new Map(accounts.map(({ name, isDisabled }) => [name, isDisabled]));
    return this.#change(({ pausedOwners, roles: known }) => ({
      roles: { ...known, ...Object.fromEntries(accounts.map(({ name, role }) => [name, role])) },
      pausedOwners: [...new Set([...pausedOwners, ...isDisabled.keys()])].filter(
        (name) => isDisabled.get(name) ?? true,
      ),
    }));
  }

  #change(next: (stored: Stored) => Partial<Stored>): Promise<void> {
    return this.#inOrder(async () => {
      const stored = { ...this.#stored, ...next(this.#stored) };
      if (JSON.stringify(stored) === JSON.stringify(this.#stored)) return;
      await this.#database.answering(({ settings }) =>
        settings.set(SUBSCRIBERS_SETTING, stored, "manager", new Date()),
      );
      this.#stored = stored;
    });
  }
}
