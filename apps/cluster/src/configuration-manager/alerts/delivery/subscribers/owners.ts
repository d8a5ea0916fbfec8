/**
 * Pauses the subscriptions of disabled users, and hands subscriptions over. Those made with an API token follow the user who created
 * the token: revoking a token after it has set up a cluster must not end the alerts.
 */
import { serialQueue } from "../../../../runtime/async/promises.ts";
import { AdministrationError, type Role } from "../../../api/actor.ts";
import type { ManagerDatabase } from "../../../storage/database.ts";
import type { DeadChannels } from "../dead-channels.ts";
import type { HandOver, OwnedSubscriptions, Subscription } from "../types.ts";
import { type Subscribers, sharesTopic } from "./subscribers.ts";

/** Everybody who can own a subscription. */
interface Account {
  readonly name: string;
  /** The user's own name, or for an API token that of its creator. */
  readonly user: string;
  readonly isDisabled: boolean;
  readonly role: Role;
}

interface OwnerParts {
  readonly database: ManagerDatabase;
  readonly subscribers: Subscribers;
  readonly channels: Pick<DeadChannels, "removed">;
  readonly list: () => Promise<Subscription[]>;
  /** Subscriptions may have been resumed. */
  readonly onChanged: () => void;
}

const hearsOfOutages = ({ state, isPaused, kinds, topics }: Subscription): boolean =>
  state === "active" &&
  !isPaused &&
  (kinds.length === 0 ? sharesTopic(topics, ["availability"]) : kinds.includes("incident.opened"));

export class SubscriptionOwners {
  readonly #parts: OwnerParts;
  /** So that an older reading of the accounts does not undo a newer one. */
  readonly #inOrder = serialQueue();
  #accounts: () => Promise<readonly Account[]> = async () => [];

  constructor(parts: OwnerParts) {
    this.#parts = parts;
  }

  /** Users and tokens are available only once the administration API starts. */
  use(accounts: () => Promise<readonly Account[]>): void {
    this.#accounts = accounts;
  }

  /** To be called after a user is disabled or enabled, and regularly in case that call was interrupted. */
  sync(): Promise<void> {
    const { subscribers, channels, list, onChanged } = this.#parts;
    return this.#inOrder(async () => {
      await subscribers.setOwners(await this.#accounts());
      for (const { subscriptionId, isPaused, state } of await list())
        if (isPaused && state === "flagged") await channels.removed(subscriptionId, "the subscription is paused");
      onChanged();
    });
  }

  /** What is paused while this user is disabled. */
  async of(user: string): Promise<OwnedSubscriptions> {
    const [accounts, all] = await Promise.all([this.#accounts(), this.#parts.list()]);
    const names = new Set([user, ...accounts.filter((each) => each.user === user).map(({ name }) => name)]);
    const hearing = all.filter(hearsOfOutages);
    const isLast = hearing.every(({ owner }) => names.has(owner));
    return {
      subscriptions: all.filter(({ owner }) => names.has(owner)),
      lastForOutages: isLast ? hearing.map(({ subscriptionId }) => subscriptionId) : [],
    };
  }

  /** @param from the user who is about to be disabled, and must still own them all */
  async check({ to, subscriptionIds }: HandOver, from?: string): Promise<void> {
    const heir = (await this.#accounts()).find(({ name, user }) => name === to && user === to);
    if (heir === undefined) throw new AdministrationError("not-found", `No user has the address ${to}.`, "to");
    if (heir.isDisabled || to === from)
      throw new AdministrationError("invalid", `Choose another user: ${to} would get no alerts.`, "to");
    const known = from === undefined ? await this.#parts.list() : (await this.of(from)).subscriptions;
    const missing = subscriptionIds.find((id) => !known.some(({ subscriptionId }) => subscriptionId === id));
    if (missing === undefined) return;
    const owner = from === undefined ? "There is" : `${from} has`;
    throw new AdministrationError("not-found", `${owner} no subscription ${missing}.`, "subscriptionIds");
  }

  /** The addresses stay verified. */
  async handOver(order: HandOver): Promise<Subscription[]> {
    const { database, list, onChanged } = this.#parts;
    await this.check(order);
    await database.answering((store) => store.subscriptions.setOwner(order.subscriptionIds, order.to));
    onChanged();
    return (await list()).filter(({ subscriptionId }) => order.subscriptionIds.includes(subscriptionId));
  }
}
