/** Disables a user, with everything that follows from it. */
import type { SubscriptionOwners } from "../../alerts/delivery/subscribers/owners.ts";
import type { HandOver, Subscription } from "../../alerts/delivery/types.ts";
import { type Actor, completionOf, UnconfirmedOrder } from "../../api/actor.ts";
import type { Grants } from "../staff/grants.ts";
import { addressOf, type People } from "./people.ts";
import type { Person } from "./types.ts";

interface DisablingParts {
  readonly people: Pick<People, "disable">;
  readonly grants: Pick<Grants, "endFor">;
  readonly owners: SubscriptionOwners;
}

export interface DisabledPerson extends Person {
  ended?: string[];
  handedOver: Subscription[];
  paused: Subscription[];
  /** The user's subscriptions were the last that get an outage's alert. */
  leavesOutagesUnheard: boolean;
}

export async function disableUser(
  { people, grants, owners }: DisablingParts,
  { email, reason, handOver }: { email: string; reason: string; handOver?: HandOver | undefined },
  actor: Actor,
): Promise<DisabledPerson> {
  const name = addressOf(email);
  if (handOver) await owners.check(handOver, name);
  const person = await people.disable(email, reason, actor);
  const settle = async () => {
    const handedOver = handOver ? await owners.handOver(handOver) : [];
    const { subscriptions, lastForOutages } = await owners.of(name);
    await owners.sync();
    const paused = subscriptions.map((each) => ({ ...each, isPaused: true, isOwnerDisabled: true }));
    return { handedOver, paused, leavesOutagesUnheard: lastForOutages.length > 0 };
  };
  const unconfirmed = (error: unknown): never => {
    const advice = "Their subscriptions are paused as soon as possible; check their owners under Alerts.";
    throw new UnconfirmedOrder(`${name} is disabled. ${advice} ${completionOf(error).error}`);
  };
  const [ended, subscriptions] = await Promise.all([grants.endFor(name, null), settle().catch(unconfirmed)]);
  return { ...person, ...ended, ...subscriptions };
}
