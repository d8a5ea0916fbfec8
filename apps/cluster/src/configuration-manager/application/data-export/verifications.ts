/** Compares the indexes with the objects in one snapshot. Like an export, it advances only while its caller asks. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { IndexAudit, type IndexDifference, type ObjectContract, partsOf } from "@redoubt/application";
import { parseStored } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { HistoryCursor } from "../history/stream-types.ts";
import { titleOf } from "../versions/bundle-store.ts";
import { Upgrader } from "../versions/current-values.ts";
import { chosenTypes, type ExportParts } from "./exports.ts";
import { valuePages } from "./object-names.ts";
import { OpenSnapshots } from "./open-snapshots.ts";

/** A call works for about this long. While the cluster serves requests, it then rests as long. */
const STEP_MS = 500;
const PAGES_PER_READ = 256;

export interface VerificationParts extends Omit<ExportParts, "timeline"> {
  readonly isDeploying: () => boolean;
  readonly hasTraffic: () => boolean;
}

export interface VerifiedIndex {
  type: string;
  kind: "index" | "unique";
  /** The name under which it is stored. */
  stored: string;
  title: string;
  /** The number of objects of its type. */
  objects: number;
  /** Empty if it agrees with them. */
  differences: IndexDifference[];
  /** Some of the objects concerned. */
  examples: string[];
}

/** Yields its progress after each read. */
type Steps<Result> = AsyncGenerator<string, Result>;

const parsed = (bytes: string | null | undefined): unknown => (bytes ? JSON.parse(parseStored(bytes).text) : null);

class Verification {
  readonly #parts: VerificationParts;
  readonly #cursor: HistoryCursor;
  readonly #upgrader: Upgrader;
  readonly steps: Steps<VerifiedIndex[]>;
  readonly release: () => void;

  constructor(parts: VerificationParts, cursor: HistoryCursor, types: readonly ObjectContract[]) {
    this.#parts = parts;
    this.#cursor = cursor;
    this.#upgrader = new Upgrader(join(parts.bundles, parts.applications.current));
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
        verified.push({ type: type.type, kind, stored, title, objects, ...audit.result });
      }
    }
    return verified;
  }

  async *#readObjects(type: ObjectContract, audits: readonly IndexAudit[]): Steps<number> {
    const prefix = `${type.type}/`;
    let count = 0;
    for await (const page of valuePages(this.#parts, prefix, this.#cursor)) {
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
    for (let step = walk.next(), pages = 0; !step.done; ) {
      pages += step.value.length;
      step = walk.next(await this.#values(step.value));
      yield `${title}: ${pages} pages read`;
    }
    if (audit.derivedPrefix === undefined) return;
    let count = 0;
    for await (const page of valuePages(this.#parts, audit.derivedPrefix, this.#cursor)) {
      for (const [object, bytes] of page) audit.takeDerived(object, parsed(bytes));
      count += page.length;
      yield `${title}: ${count} values read`;
    }
  }

  async #values(names: readonly string[]): Promise<unknown[]> {
    const found = await this.#parts.history.valuesAt(names, this.#cursor);
    return names.map((object) => parsed(found.get(object)?.bytes));
  }
}

export class Verifications {
  readonly #parts: VerificationParts;
  readonly #running = new OpenSnapshots<Verification>("verification");

  constructor(parts: VerificationParts) {
    this.#parts = parts;
  }

  async start(asked: readonly string[] | undefined, actor: Actor) {
    const { history, applications, isDeploying } = this.#parts;
    const { current } = applications;
    const cursor = await history.end();
    // Otherwise it is not known whose indexes the snapshot has.
    if (isDeploying() || applications.current !== current)
      throw new AdministrationError("conflict", "A deployment or a rebuild is running; verify when it has ended.");
    const contract = applications.contractOf(current);
    const types = asked ? chosenTypes(contract, asked) : Object.values(contract.objects);
    return { id: this.#running.open(actor, () => new Verification(this.#parts, cursor, types)), cursor };
  }

  /** `indexes` is null until everything has been compared. That, or an error, ends the verification. */
  async step(id: string, actor: Actor): Promise<{ progress: string; indexes: VerifiedIndex[] | null }> {
    const { steps } = this.#running.use(id, actor);
    const limit = performance.now() + STEP_MS;
    try {
      let step = await steps.next();
      while (!step.done && performance.now() < limit) step = await steps.next();
      // It may have been closed meanwhile.
      this.#running.use(id, actor);
      if (step.done) {
        this.#running.close(id);
        return { progress: "done", indexes: step.value };
      }
      if (this.#parts.hasTraffic()) await pause(STEP_MS);
      return { progress: step.value, indexes: null };
    } catch (error) {
      this.#running.close(id);
      throw error;
    }
  }
}
