/** What the regulator remembers about callers: who has a record of verified requests, since when, and from where. */
import { anonymousAddressOf, isEndUser, trimOldest } from "@redoubt/shared";
import type { AdmittedRecord } from "../types.ts";

/** Verified requests after which a caller is established. @limit Sanctions */
const ESTABLISHED_REQUESTS = 20;
/** How long a caller is not established after one of its requests has failed in a learned signature's lane. @limit Learning */
const DISTRUST_MS = 3_600_000;
/** Established end users that are remembered; the least recently active are forgotten first. @limit Sanctions */
const ESTABLISHED_USERS_MAX = 50_000;
const CALLERS_MAX = 20_000;
/** Time since its first verified request after which an account is no longer fresh. @limit Sanctions */
const FRESH_MS = 3_600_000;
/** On a young service all accounts are young, so they are fresh only for this share of the service's age. */
const FRESH_SHARE = 0.01;
/** Signed-in users who make an address a shared one. One client with a key, or one established user, does too. @limit Sanctions */
const SHARING_USERS = 3;
/** How long a caller counts as using an address after its last verified request from there. @limit Sanctions */
const SHARING_MS = 86_400_000;

interface Reputation {
  count: number;
  /** Its first verified request, in milliseconds since 1970. */
  readonly since: number;
}

type Visit = [principal: string, at: number];

export interface SavedStandings {
  readonly verified: [principal: string, count: number, since: number][];
  readonly distrusted: [principal: string, until: number][];
  readonly addresses: [address: string, visits: Visit[]][];
  readonly firstAt?: number | undefined;
}

export class Reputations {
  /** Three tables, because any number of fresh accounts could push the others out of a shared one. */
  readonly #clients = new Map<string, Reputation>();
  readonly #newUsers = new Map<string, Reputation>();
  readonly #establishedUsers = new Map<string, Reputation>();
  readonly #distrustedUntil = new Map<string, number>();
  /** The latest callers at each address, oldest first. */
  readonly #addresses = new Map<string, Visit[]>();
  /** The first verified request of any caller. */
  #firstAt: number | undefined;

  #find(principal: string): Reputation | undefined {
    if (!isEndUser(principal)) return this.#clients.get(principal);
    return this.#establishedUsers.get(principal) ?? this.#newUsers.get(principal);
  }

  #put(principal: string, reputation: Reputation): void {
    if (!isEndUser(principal)) putNewest(this.#clients, principal, reputation, CALLERS_MAX);
    else if (reputation.count < ESTABLISHED_REQUESTS) putNewest(this.#newUsers, principal, reputation, CALLERS_MAX);
    else {
      this.#newUsers.delete(principal);
      putNewest(this.#establishedUsers, principal, reputation, ESTABLISHED_USERS_MAX);
    }
  }

  countVerified({ clientId, address, admittedAt }: Pick<AdmittedRecord, "clientId" | "address" | "admittedAt">): void {
    this.#firstAt ??= admittedAt;
    const reputation = this.#find(clientId) ?? { count: 0, since: admittedAt };
    const wasEstablished = reputation.count >= ESTABLISHED_REQUESTS;
    if (!wasEstablished) reputation.count++;
    if (!wasEstablished || isEndUser(clientId)) this.#put(clientId, reputation);
    if (anonymousAddressOf(clientId) === undefined) this.#visit(address, clientId, admittedAt);
  }

  #visit(address: string, principal: string, at: number): void {
    const visits = this.#addresses.get(address) ?? [];
    const known = visits.find(([other]) => other === principal);
    if (known) known[1] = at;
    // One more than needed, because the attacker may be among them.
    else putNewest(this.#addresses, address, [...visits.slice(-SHARING_USERS), [principal, at]], CALLERS_MAX);
  }

  distrust(principal: string, wall: number): void {
    putNewest(this.#distrustedUntil, principal, wall + DISTRUST_MS, CALLERS_MAX);
  }

  of(principal: string, wall: number): "established" | "new" | "distrusted" {
    if (wall < (this.#distrustedUntil.get(principal) ?? 0)) return "distrusted";
    return (this.#find(principal)?.count ?? 0) >= ESTABLISHED_REQUESTS ? "established" : "new";
  }

  isKnownSince(principal: string, wall: number): boolean {
    return (this.#find(principal)?.since ?? Number.POSITIVE_INFINITY) <= wall;
  }

  /** True if it has enough verified requests and is no fresh account, which no number of requests can make up for. */
  isEstablished(principal: string, wall: number): boolean {
    const freshMs = Math.min(FRESH_MS, FRESH_SHARE * (wall - (this.#firstAt ?? wall)));
    return this.of(principal, wall) === "established" && this.isKnownSince(principal, wall - freshMs);
  }

  /** True if enough of the callers at this address pass `counts`. It is then a proxy, or a network with many users. */
  isShared(address: string, wall: number, counts: (principal: string) => boolean, othersMin: number): boolean {
    const others = (this.#addresses.get(address) ?? []).filter(([name, at]) => wall - at < SHARING_MS && counts(name));
    if (others.length < othersMin) return false;
    return (
      others.length >= SHARING_USERS ||
      others.some(([name]) => !isEndUser(name) || this.of(name, wall) === "established")
    );
  }

  export(): SavedStandings {
    const all = [...this.#clients, ...this.#newUsers, ...this.#establishedUsers];
    return {
      verified: all.map(([principal, { count, since }]) => [principal, count, since]),
      distrusted: [...this.#distrustedUntil],
      addresses: [...this.#addresses],
      firstAt: this.#firstAt,
    };
  }

  restore({ verified, distrusted, addresses, firstAt }: SavedStandings): void {
    for (const [principal, count, since] of verified) this.#put(principal, { count, since });
    for (const [principal, until] of distrusted) this.#distrustedUntil.set(principal, until);
    for (const [address, visits] of addresses) this.#addresses.set(address, visits);
    this.#firstAt = firstAt;
  }
}

function putNewest<Value>(table: Map<string, Value>, key: string, value: Value, sizeMax: number): void {
  table.delete(key);
  table.set(key, value);
  trimOldest(table, sizeMax);
}
