/**
 * Audits the local indexes, which no checksum of the masters covers (docs/internals/protocol.md §10): with each scrub, for
 * `data verify`, and when the regulator doubts them. An index that differs from the objects is built again and reported.
 */
import {
  type AuditIndexMessage,
  INDEX_EXAMPLES_MAX,
  type IndexFinding,
  LIMITS,
  type ServerName,
  trimOldest,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import { IndexScan } from "./index-scan.ts";

/** Between two lists of keys of an audit that nobody waits for. */
const PAUSE_MS = 100;
const ASKED_MAX = 256;
const TITLE_MAX = 256;
const MALFORMED: IndexFinding = { differences: ["pages"], examples: [] };

/** An audit that the manager has asked for. */
interface Asked {
  finding?: IndexFinding;
}

interface Order {
  readonly definition: string;
  isUrgent: boolean;
  readonly asked: Asked[];
}

interface Running {
  readonly order: Order;
  readonly scan: IndexScan;
  /** Infinite while it waits for keys. */
  dueAt: number;
}

export class IndexAudits {
  /** By definition. */
  readonly #queue = new Map<string, Order>();
  readonly #asked = new Map<string, Asked>();
  /** The damaged indexes that this process has reported. */
  readonly #reported = new Set<string>();
  #running: Running | undefined;
  /** Negative, to differ from those of builds. */
  #token = 0;

  #order(definition: string, isUrgent: boolean, asked: readonly Asked[] = []): void {
    const order = this.#queue.get(definition) ?? { definition, isUrgent, asked: [] };
    order.isUrgent ||= isUrgent;
    order.asked.push(...asked);
    this.#queue.set(definition, order);
  }

  scrub({ store }: Replica): void {
    for (const definition of store.indexes.wanted) this.#order(definition, false);
  }

  /** Until its audit has ended, an index would give the same wrong results, and get this replica convicted. */
  doubt({ store: { indexes } }: Replica): void {
    for (const definition of indexes.wanted) {
      const index = indexes.complete(definition);
      if (!index || index.isDoubted) continue;
      index.doubt();
      this.#order(definition, true);
      // It may have passed the damage already.
      if (this.#running?.scan.index === index) this.#order(definition, true, this.#stop().asked);
    }
  }

  receive({ store }: Replica, step: Step, from: ServerName, { query, audit, definition }: AuditIndexMessage): void {
    const known = this.#asked.get(audit);
    const isKept = store.indexes.wanted.has(definition);
    if (!known && isKept) {
      const asked: Asked = {};
      this.#asked.set(audit, asked);
      trimOldest(this.#asked, ASKED_MAX);
      this.#order(definition, true, [asked]);
    }
    const finding = known?.finding;
    const state = finding ? "done" : !isKept ? "absent" : known ? "running" : "begun";
    put(step, send("configuration-manager", from, { kind: "indexAudited", query, state, ...(finding && { finding }) }));
  }

  listed({ store: { indexes } }: Replica, { now }: Step, token: number, keys: readonly string[]): void {
    const running = this.#running;
    if (token !== this.#token || !running || indexes.complete(running.order.definition) !== running.scan.index) return;
    const { index } = running.scan;
    const finding = indexes.using(index, () => running.scan.take(keys));
    running.dueAt = now + PAUSE_MS;
    if (!finding) return;
    if (finding.differences.length > 0) indexes.rebuild(index.definition);
    index.isDoubted = false;
    conclude(this.#stop(), finding);
  }

  #stop(): Order {
    const { order, scan } = this.#running as Running;
    scan.index.watcher = undefined;
    this.#running = undefined;
    return order;
  }

  get wakeAt(): number {
    return this.#running?.dueAt ?? Number.POSITIVE_INFINITY;
  }

  /** Call at the end of each step. */
  run(replica: Replica, step: Step): void {
    const { indexes } = replica.store;
    const previous = this.#running;
    if (previous && indexes.complete(previous.order.definition) !== previous.scan.index) {
      const order = this.#stop();
      // Otherwise a snapshot has replaced the index.
      if (indexes.damaged.has(order.definition)) conclude(order, MALFORMED);
      else this.#order(order.definition, order.isUrgent, order.asked);
    }
    if (indexes.damaged.size > 0) this.#report(replica, step);
    if (!this.#running && this.#queue.size > 0) this.#begin(replica, step);
    const running = this.#running;
    if (!running || running.dueAt === Number.POSITIVE_INFINITY) return;
    if (step.now < running.dueAt && ![running.order, ...this.#queue.values()].some(({ isUrgent }) => isUrgent)) return;
    running.dueAt = Number.POSITIVE_INFINITY;
    put(step, { kind: "listKeys", token: --this.#token, ...running.scan.nextKeys() });
  }

  /** An index that is being built waits for its turn. */
  #begin({ store, journal }: Replica, { now }: Step): void {
    for (const definition of this.#queue.keys())
      if (!store.indexes.wanted.has(definition)) this.#queue.delete(definition);
    const ready = [...this.#queue.values()].filter(({ definition }) => store.indexes.has(definition));
    const order = ready.find(({ isUrgent }) => isUrgent) ?? ready[0];
    const index = order && store.indexes.complete(order.definition);
    if (!order || !index) return;
    this.#queue.delete(order.definition);
    const scan = new IndexScan(index, store.objects.verified, `${journal.identity} ${now}`);
    index.watcher = scan;
    this.#running = { order, scan, dueAt: now };
  }

  /** Also reports what a query or a write has found. */
  #report({ store: { indexes }, applications, journal, damage }: Replica, { now, wall }: Step): void {
    for (const definition of indexes.damaged) {
      const report = (state: "found" | "repaired"): void => {
        const index = (applications.openIndex(definition)?.title ?? "an index").slice(0, TITLE_MAX);
        damage.add({ state, identity: journal.identity, record: -1, object: "", version: 0, index }, now, wall);
      };
      if (!this.#reported.has(definition)) report("found");
      this.#reported.add(definition);
      if (indexes.wanted.has(definition) && !indexes.has(definition)) continue;
      report("repaired");
      this.#reported.delete(definition);
      indexes.repaired(definition);
    }
  }
}

function conclude({ asked }: Order, { differences, examples }: IndexFinding): void {
  const named = examples.filter(({ length }) => length <= LIMITS.objectNameBytesMax).sort();
  for (const each of asked) each.finding = { differences, examples: named.slice(0, INDEX_EXAMPLES_MAX) };
}
