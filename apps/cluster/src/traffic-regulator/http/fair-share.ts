/**
 * Shares the cluster's capacity for large inputs between senders. Every server on a request's path parses its input, so the work
 * grows with bytes and JSON values, not with the number of requests. The cost is estimated before the body is parsed, which makes
 * a refusal cheap. Small requests cost nothing here and are never refused; the core limits their number.
 */

/** The total cost in progress: a little more than the densest body of 256 KiB that holds empty objects. */
export const COST_CAPACITY = 200_000;
const BYTES_PER_UNIT = 32;
/** An ordinary request stays below this. */
const FREE_COST = 64;
/** The cluster keeps working on a request whose client has disconnected, and no response marks its end. */
const ABANDONED_MS = 2_000;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/** By byte: 1 for the characters that introduce a JSON value or key. */
const INTRODUCES = Uint8Array.from({ length: 256 }, (_, byte) => Number("{[,:".includes(String.fromCharCode(byte))));

/** One unit for each JSON value or key, and for every 32 bytes. A query string counts like dense JSON. */
export function requestCost(body: Uint8Array, queryLength = 0): number {
  let values = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at] as number;
    if (byte !== QUOTE) values += INTRODUCES[byte] as number;
    else for (at++; at < body.length && body[at] !== QUOTE; at++) if (body[at] === BACKSLASH) at++;
  }
  return Math.max(0, values + Math.floor(body.length / BYTES_PER_UNIT + queryLength / 4) - FREE_COST);
}

export interface Charge {
  readonly sender: string;
  readonly cost: number;
  /** The charge is not released before this time. */
  heldUntil: number;
}

export class FairShare {
  readonly #capacity: number;
  readonly #bySender = new Map<string, number>();
  /** Charges of finished requests that are still held. */
  #held: Charge[] = [];
  #nextExpiry = Number.POSITIVE_INFINITY;
  #total = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /**
   * Undefined if the sender has to wait. Each sender with work in progress may use an equal part of the capacity. A request that
   * is larger than that part is accepted only as its sender's sole one, and only while the capacity is not used up.
   */
  charge(sender: string, cost: number, now: number): Charge | undefined {
    this.#expire(now);
    const own = this.#bySender.get(sender) ?? 0;
    const senders = this.#bySender.size + (own === 0 ? 1 : 0);
    const fits = own + cost <= this.#capacity / senders || (own === 0 && this.#total < this.#capacity);
    if (!fits) return undefined;
    this.#add(sender, cost);
    return { sender, cost, heldUntil: now };
  }

  /**
   * Holds the charge for as long again as parsing took. Otherwise a sender whose requests are answered at once (invalid ones,
   * replays) could keep the regulator parsing all the time.
   */
  parsed(charge: Charge, now: number): void {
    charge.heldUntil = now + (now - charge.heldUntil);
  }

  answered(charge: Charge, now: number): void {
    if (charge.heldUntil <= now) this.#add(charge.sender, -charge.cost);
    else {
      this.#held.push(charge);
      this.#nextExpiry = Math.min(this.#nextExpiry, charge.heldUntil);
    }
  }

  abandoned(charge: Charge, now: number): void {
    charge.heldUntil = now + ABANDONED_MS;
    this.answered(charge, now);
  }

  #expire(now: number): void {
    if (now < this.#nextExpiry) return;
    const held = this.#held;
    this.#held = [];
    this.#nextExpiry = Number.POSITIVE_INFINITY;
    for (const charge of held) this.answered(charge, now);
  }

  #add(sender: string, cost: number): void {
    const own = (this.#bySender.get(sender) ?? 0) + cost;
    if (own > 0) this.#bySender.set(sender, own);
    else this.#bySender.delete(sender);
    this.#total += cost;
  }
}
