/**
 * The outbox of events for the configuration manager (`regulatorFacts` on the wire). Events are numbered, journalled
 * and resent until acknowledged, so they survive a crash of either side.
 */
import type { NumberedFact, RegulatorFact } from "@redoubt/shared";

const FACTS_PER_MESSAGE_MAX = 64;
const CHARACTERS_PER_MESSAGE_MAX = 1_000_000;
/** Estimated size of a `quarantined` event without its payload. Most of it is the trace. */
const QUARANTINED_CHARACTERS = 16_000;
/** Limit on unacknowledged events in memory. Events come from attribution, never directly from client input. */
const UNREAD_MAX = 20_000;
const REPEAT_MS = 500;
/** More events than a standby's copy can lack. The manager would drop a reused number as a duplicate. */
const SKIPPED_BY_SUCCESSOR = 10_000;

export class EventOutbox {
  #last = 0;
  #unread: NumberedFact[] = [];
  #sentThrough = 0;
  #repeatAt: number | undefined;

  /** Numbers an event; the caller journals it. */
  add(fact: RegulatorFact, at: number): NumberedFact {
    const numbered = { number: ++this.#last, at, fact };
    this.restore(numbered);
    return numbered;
  }

  restore(fact: NumberedFact): void {
    this.#last = Math.max(this.#last, fact.number);
    this.#unread.push(fact);
    if (this.#unread.length > UNREAD_MAX) this.#unread.shift();
  }

  /**
   * On failover, skips past every number that the regulator of `epoch` may have used, even if its events are unknown.
   */
  skip(epoch: number): void {
    this.#last = Math.max(this.#last, epoch * SKIPPED_BY_SUCCESSOR) + SKIPPED_BY_SUCCESSOR;
  }

  export(): { readonly last: number; readonly unread: readonly NumberedFact[] } {
    return { last: this.#last, unread: [...this.#unread] };
  }

  restoreAll({ last, unread }: ReturnType<EventOutbox["export"]>): void {
    for (const fact of unread) this.restore(fact);
    this.#last = Math.max(this.#last, last);
  }

  /** Returns true if this acknowledges any new event. */
  acknowledge(through: number): boolean {
    const before = this.#unread.length;
    if (through > this.#last) return false;
    this.#unread = this.#unread.filter((fact) => fact.number > through);
    if (this.#unread.length === 0) this.#repeatAt = undefined;
    return this.#unread.length < before;
  }

  /** Events to send now: new ones immediately, and all unacknowledged ones again after a timeout. */
  due(now: number): readonly NumberedFact[] {
    if (this.#unread.length === 0) return [];
    const repeat = this.#repeatAt !== undefined && now >= this.#repeatAt;
    if (repeat) this.#sentThrough = 0;
    const batch: NumberedFact[] = [];
    let characters = 0;
    for (const fact of this.#unread) {
      if (fact.number <= this.#sentThrough) continue;
      characters += fact.fact.kind === "quarantined" ? fact.fact.payload.length + QUARANTINED_CHARACTERS : 500;
      if (batch.length >= FACTS_PER_MESSAGE_MAX || (batch.length > 0 && characters > CHARACTERS_PER_MESSAGE_MAX)) break;
      batch.push(fact);
    }
    const last = batch.at(-1);
    if (last) {
      this.#sentThrough = last.number;
      this.#repeatAt = now + REPEAT_MS;
    }
    return batch;
  }

  /** When there is something to send or to repeat. */
  wakeAt(now: number): number | undefined {
    const last = this.#unread.at(-1);
    if (!last) return undefined;
    return last.number > this.#sentThrough ? now : this.#repeatAt;
  }

  get unread(): number {
    return this.#unread.length;
  }
}
