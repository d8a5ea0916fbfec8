/**
 * Request data that the ticket carries besides the input. Every server derives `$user`, `$new` and `$now` from it
 * independently.
 */
import { nameHash } from "../values/name-hash.ts";
import { userOf } from "./names.ts";

export interface RequestFacts {
  /** A client's id, `user:<id>` or `anonymous:<address>`. */
  readonly principal: string;
  /** Admission time, milliseconds since 1970. */
  readonly now: number;
  /** 32 hexadecimal digits, different for each label and the same on every attempt. */
  id(label: string): string;
}

/** What handlers and acceptance tests both know about a request. */
export interface RequestValues<Data = unknown, Type extends string = string> extends RequestFacts {
  /** The value of `{$user}`: the end user's id, or null for an API client or an anonymous caller. */
  readonly user: string | null;
  /** The value of `{$new}`. */
  newId(): string;
  /** The value of `{$newNumber}`. */
  newNumber(): number;
  /** What the access entries with `as` found, as it was before the request. */
  readonly data: Data;
  /** The name of the object that a value in `data` belongs to. */
  nameOf(value: object): `${Type}/${string}`;
}

export interface TicketValues extends RequestFacts {
  /** Whether an object's name contains an id that was derived from this ticket so far. */
  hasOwnId(object: string): boolean;
  /** The value of `{$new}`, if it was derived so far. */
  usedNewId(): string | undefined;
}

export function factsOfTicket(ticket: { principal: string; now: number; seed?: string }): TicketValues {
  const ids = new Map<string, string>();
  const id = (label: string): string => {
    const derived = ids.get(label) ?? derivedId(nameHash, ticket.seed ?? "", label);
    ids.set(label, derived);
    return derived;
  };
  const hasOwnId = (object: string): boolean => {
    for (const [label, derived] of ids)
      if (object.includes(label === "$newNumber" ? String(newNumberOf({ id })) : derived)) return true;
    return false;
  };
  return { principal: ticket.principal, now: ticket.now, id, hasOwnId, usedNewId: () => ids.get("$new") };
}

/** The value of `{$new}`. */
export const newIdOf = (facts: Pick<RequestFacts, "id">): string => facts.id("$new");

/** The value of `{$newNumber}`: a positive integer of 52 bits. */
export const newNumberOf = (facts: Pick<RequestFacts, "id">): number =>
  Number.parseInt(facts.id("$newNumber").slice(0, 13), 16) + 1;

/** For a caller who is not an end user, `$user` has no value: it matches nothing, and never drops a filter. */
export function ticketValues(name: string, facts: RequestFacts): unknown[] {
  if (name === "$new") return [newIdOf(facts)];
  if (name === "$newNumber") return [newNumberOf(facts)];
  if (name === "$now") return [facts.now];
  if (name.startsWith("$effect")) return [facts.id(name)];
  const user = userOf(facts.principal);
  return user === undefined ? [] : [user];
}

/** `context.id(label)`: the same on every attempt of a request, because all attempts have one seed. */
export const derivedId = (sha256: (text: string) => string, seed: string, label: string): string =>
  sha256(`${seed}\n${label}`).slice(0, 32);
