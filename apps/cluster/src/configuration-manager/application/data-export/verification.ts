/** Compares the indexes, counters and predicates with the objects in one snapshot. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import {
  type ContractJson,
  definitionOf,
  IndexAudit,
  type ObjectContract,
  partsOf,
} from "@redoubt/application/internal";
import { INDEX_EXAMPLES_MAX, type IndexDifference, isAbsent, parseStored } from "@redoubt/shared";
import type { HistoryCursor } from "../history/stream-types.ts";
import { titleOf } from "../versions/bundle-store.ts";
import { CounterAudit } from "../versions/counter-audit.ts";
import { Upgrader } from "../versions/current-values.ts";
import type { ExportParts } from "./exports.ts";
import { type AuditSources, auditOnReplicas, type ReplicaAudit } from "./replica-audits.ts";

const PAGES_PER_READ = 256;

export type VerificationParts = Omit<ExportParts, "timeline"> & AuditSources;

export interface VerifiedIndex {
  type: string;
  kind: "index" | "unique" | "invariant";
  /** The name under which it is stored. */
  stored: string;
  title: string;
  /** The number of objects of its type. */
  objects: number;
  /** Empty if it agrees with them. `unchecked`: no replica has checked its pages, or one stopped while it did. */
  differences: (IndexDifference | "counters" | "objects" | "unchecked")[];
  /** Some of the objects concerned. */
  examples: string[];
  /** For an index that each replica keeps itself. */
  replicas?: ReplicaAudit[];
}

/** Yields its progress after each read. */
type Steps<Result> = AsyncGenerator<string, Result>;

const parsed = (bytes: string | null | undefined): unknown => (bytes ? JSON.parse(parseStored(bytes).text) : null);

export class Verification {
  readonly #parts: VerificationParts;
  readonly cursor: HistoryCursor;
  readonly #upgrader: Upgrader;
  readonly #contract: ContractJson;
  readonly steps: Steps<VerifiedIndex[]>;
  readonly release: () => void;

  constructor(parts: VerificationParts, cursor: HistoryCursor, types: readonly ObjectContract[]) {
    this.#parts = parts;
    this.cursor = cursor;
    this.#upgrader = new Upgrader(join(parts.bundles, parts.applications.current));
    this.#contract = parts.applications.contractOf(parts.applications.current);
    this.steps = this.#verify(types);
    const release = parts.history.hold("A verification of indexes", cursor);
    this.release = () => {
      release();
      this.#upgrader.close();
    };
  }

  async *#verify(types: readonly ObjectContract[]): Steps<VerifiedIndex[]> {
    const verified: VerifiedIndex[] = [];
    for (const type of types) {
      const audits = partsOf(type).map((part) => new IndexAudit(type, part, randomUUID()));
      const objects = audits.length === 0 ? 0 : yield* this.#readObjects(type, audits);
      for (const audit of audits) {
        const { kind, stored } = audit.part;
        const title = titleOf({ ...audit.part, type: type.type });
        yield* this.#readIndex(audit, title);
        const found = { type: type.type, kind, stored, title, objects, ...audit.result };
        const isLocal = kind === "index" && type.indexes?.[stored]?.local;
        verified.push(isLocal ? yield* this.#askReplicas(definitionOf(type, stored), found) : found);
      }
      if (type.predicates) verified.push(yield* this.#checkPredicates(type));
    }
    return [...verified, ...(yield* this.#checkCounters(types.map(({ type }) => type)))];
  }

  async *#askReplicas(definition: string, found: VerifiedIndex): Steps<VerifiedIndex> {
    const audits = auditOnReplicas(this.#parts, definition);
    let step = await audits.next();
    for (; !step.done; step = await audits.next())
      yield `${found.title}: waiting for ${step.value} of the replicas to check their pages`;
    const replicas = step.value;
    const results = replicas.map(({ result }) => result);
    const isUnchecked = results.includes("interrupted") || results.every((result) => result === "absent");
    const differences = new Set([...found.differences, ...replicas.flatMap((each) => each.differences)]);
    const examples = new Set([...found.examples, ...replicas.flatMap((each) => each.examples)]);
    return {
      ...found,
      differences: isUnchecked ? [...differences, "unchecked"] : [...differences],
      examples: [...examples].sort().slice(0, INDEX_EXAMPLES_MAX),
      replicas,
    };
  }

  async *#checkPredicates(type: ObjectContract): Steps<VerifiedIndex> {
    const wrong: string[] = [];
    let objects = 0;
    for await (const page of this.#parts.history.pagesAt(`${type.type}/`, this.cursor)) {
      const rows = page.flatMap(([object, bytes]) =>
        bytes === null || isAbsent(bytes) ? [] : [[object, bytes] as const],
      );
      const violation =
        wrong.length < INDEX_EXAMPLES_MAX && (await this.#upgrader.violation(this.#contract, type, rows));
      if (violation) wrong.push(violation.object);
      objects += rows.length;
      yield `${type.type}: ${objects} objects checked`;
    }
    const differences = wrong.length > 0 ? ["objects" as const] : [];
    const title = `predicates of ${type.type}`;
    return { type: type.type, kind: "invariant", stored: "", title, objects, differences, examples: wrong };
  }

  async *#checkCounters(types: readonly string[]): Steps<VerifiedIndex[]> {
    const sources = { history: this.#parts.history, contract: this.#contract, upgrader: this.#upgrader };
    const verified: VerifiedIndex[] = [];
    for (const counter of await this.#upgrader.counters(this.#contract)) {
      const { name, holders: type, rows, field } = counter;
      if (!types.includes(type) && !types.includes(rows)) continue;
      const audit = new CounterAudit(sources, counter);
      const examples = (yield* audit.compare(this.cursor)).slice(0, INDEX_EXAMPLES_MAX);
      const differences = examples.length > 0 ? ["counters" as const] : [];
      const title = `invariant ${name} (${field} of ${type})`;
      verified.push({ type, kind: "invariant", stored: name, title, objects: audit.counted, differences, examples });
    }
    return verified;
  }

  async *#readObjects(type: ObjectContract, audits: readonly IndexAudit[]): Steps<number> {
    const prefix = `${type.type}/`;
    let count = 0;
    for await (const page of this.#parts.history.pagesAt(prefix, this.cursor)) {
      const rows = page.map(([object, bytes]) => [object, bytes ?? "null"] as const);
      const values = await this.#upgrader.currentValues(type, rows);
      const records = new Map<string | undefined, unknown[]>();
      for (const each of new Set(audits.flatMap(({ recordsPrefix }) => recordsPrefix ?? [])))
        records.set(each, await this.#values(rows.map(([object]) => each + object.slice(prefix.length))));
      for (const [at, [object, bytes]] of rows.entries()) {
        const [stored, value] = [parsed(bytes), values.get(object) ?? null];
        for (const audit of audits)
          audit.takeRow({ object, stored, value, record: records.get(audit.recordsPrefix)?.[at] ?? null });
      }
      count += values.size;
      yield `${type.type}: ${count} objects read`;
    }
    return count;
  }

  async *#readIndex(audit: IndexAudit, title: string): Steps<void> {
    const walk = audit.walk(PAGES_PER_READ);
    for (let step = walk.next(), pages = 0; !step.done;) {
      pages += step.value.length;
      step = walk.next(await this.#values(step.value));
      yield `${title}: ${pages} pages read`;
    }
    if (audit.derivedPrefix === undefined) return;
    let count = 0;
    for await (const page of this.#parts.history.pagesAt(audit.derivedPrefix, this.cursor)) {
      for (const [object, bytes] of page) audit.takeDerived(object, parsed(bytes));
      count += page.length;
      yield `${title}: ${count} values read`;
    }
  }

  async #values(names: readonly string[]): Promise<unknown[]> {
    const found = await this.#parts.history.valuesAt(names, this.cursor);
    return names.map((object) => parsed(found.get(object)?.bytes));
  }
}
