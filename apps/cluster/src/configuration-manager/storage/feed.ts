/**
 * Records the console's event feed: numbers events through the database, caches the newest in memory, and notifies
 * listeners in order. An event that arrives while the database is down is queued and delivered later, not dropped.
 */
import type { ManagerOpening } from "@redoubt/database";
import { type FeedEvent, type FeedFact, feedEventSchema, type TrafficCounters } from "@redoubt/shared";
import type { Logger } from "pino";
import type { EventFeed } from "../api/feed.ts";
import type { ManagerDatabase } from "./database.ts";

const REMEMBERED_MAX = 4_000;
const BATCH_MAX = 200;
const WAITING_MAX = 50_000;
const KEPT_MAX = 200_000;

interface Waiting {
  readonly facts: readonly FeedFact[];
  readonly sources: readonly (string | undefined)[];
  readonly recorded: (events: FeedEvent[]) => void;
}

export class ManagerFeed implements EventFeed {
  readonly #database: ManagerDatabase;
  readonly #log: Logger;
  readonly #listeners = new Set<(event: FeedEvent) => void>();
  readonly #trafficListeners = new Set<(counters: TrafficCounters) => void>();
  #remembered: FeedEvent[] = [];
  #waiting: Waiting[] = [];
  #isWorking = false;
  /** The time of the events that are being written. */
  #writingAtMs: number | undefined;
  #latest = 0;
  #oldest = 1;
  /** The sources of the last events that earlier managers recorded. */
  #recordedBefore: ReadonlySet<string> = new Set();

  constructor(database: ManagerDatabase, log: Logger) {
    this.#database = database;
    this.#log = log;
  }

  /** To be called before the feed is served. Until then its position is 0. */
  open({ feed, newestSources }: Pick<ManagerOpening, "feed" | "newestSources">): void {
    this.#latest = Math.max(this.#latest, feed.latest);
    this.#oldest = Math.max(1, feed.oldest);
    this.#recordedBefore = newestSources;
  }

  get latest(): number {
    return this.#latest;
  }

  get oldest(): number {
    return this.#oldest;
  }

  /** Every event with an earlier time has been published. */
  get completeUntilMs(): number {
    return this.#writingAtMs ?? Date.now();
  }

  async since(after: number, limit: number): Promise<readonly FeedEvent[]> {
    const first = this.#remembered[0];
    if (after >= this.#latest) return [];
    if (first !== undefined && after + 1 >= first.number) {
      const from = after + 1 - first.number;
      return this.#remembered.slice(from, from + limit);
    }
    return this.#database.answering((store) => store.feed.after(after, limit));
  }

  subscribe(listener: (event: FeedEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  subscribeTraffic(listener: (counters: TrafficCounters) => void): () => void {
    this.#trafficListeners.add(listener);
    return () => this.#trafficListeners.delete(listener);
  }

  traffic(counters: TrafficCounters): void {
    for (const listener of this.#trafficListeners) listener(counters);
  }

  /** Resolves with the numbered events once they are durable and listeners have been notified. */
  record(...facts: FeedFact[]): Promise<FeedEvent[]> {
    return this.#record(facts.map((fact) => ({ fact, source: undefined })));
  }

  /**
   * Like `record`, for events that are replayed if this manager is killed before it saves its cursor. The next manager
   * skips those that are already recorded.
   * @param source identifies the cause; the same source must always give the same events
   */
  recordOnce(source: string, ...facts: FeedFact[]): Promise<FeedEvent[]> {
    const named = facts.map((fact, index) => ({ fact, source: `${source} ${index}` }));
    return this.#record(named.filter((each) => !this.#recordedBefore.has(each.source)));
  }

  #record(named: readonly { readonly fact: FeedFact; readonly source: string | undefined }[]): Promise<FeedEvent[]> {
    const fit = named.filter(({ fact }) => this.#isInCatalogue(fact));
    if (fit.length === 0) return Promise.resolve([]);
    return new Promise((recorded) => {
      this.#waiting.push({ facts: fit.map(({ fact }) => fact), sources: fit.map(({ source }) => source), recorded });
      if (this.#waiting.length > WAITING_MAX) {
        this.#log.error("too many events are queued for the database; dropping the oldest");
        this.#waiting.shift()?.recorded([]);
      }
      if (!this.#isWorking) void this.#work();
    });
  }

  /** An event outside the catalogue is a bug. It is logged and dropped, so that it does not block later events. */
  #isInCatalogue(fact: FeedFact): boolean {
    const parsed = feedEventSchema.safeParse({ ...fact, number: 1, at: new Date().toISOString() });
    if (!parsed.success)
      this.#log.error(
        { kind: fact.kind, problem: parsed.error.message },
        "ignoring an event that does not match its schema",
      );
    return parsed.success;
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.splice(0, BATCH_MAX);
      const facts = batch.flatMap((waiting) => waiting.facts);
      const sources = batch.flatMap((waiting) => waiting.sources);
      const at = new Date();
      this.#writingAtMs = at.getTime();
      let events: FeedEvent[] = [];
      try {
        events = await this.#database.persistently((store) => store.feed.append(facts, at, sources));
      } catch (error) {
        this.#log.error({ error: error instanceof Error ? error.message : error }, "events could not be recorded");
      }
      this.#publish(events);
      let from = 0;
      for (const waiting of batch) {
        waiting.recorded(events.slice(from, from + waiting.facts.length));
        from += waiting.facts.length;
      }
    }
    this.#writingAtMs = undefined;
    this.#isWorking = false;
  }

  #publish(events: readonly FeedEvent[]): void {
    for (const event of events) {
      this.#latest = event.number;
      this.#remembered.push(event);
      if (this.#remembered.length > 2 * REMEMBERED_MAX) this.#remembered = this.#remembered.slice(-REMEMBERED_MAX);
      for (const listener of this.#listeners) listener(event);
    }
  }

  /** Deletes the oldest events beyond the limit, but none from `heldFrom` on. */
  async prune(heldFrom: Date): Promise<void> {
    const oldest = await this.#database.answering((store) => store.feed.prune(KEPT_MAX, heldFrom));
    this.#oldest = Math.max(this.#oldest, oldest);
  }
}
