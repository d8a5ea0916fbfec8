/** Keeps repairs in the manager's database: one list of all of them, and a document with the plan of each. */
import type { HistoryCursor } from "../history/stream-types.ts";
import { AdministrationError } from "../../api/actor.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { Part } from "./planning/parts.ts";
import type { Plan } from "./planning/planner.ts";
import { erasedBefore } from "./planning/trail.ts";
import type { RepairSummary } from "./types.ts";

export interface ApplyOptions {
  /** Go on even if later requests have added something that nobody has reviewed. */
  readonly includeLater: boolean;
  readonly sendNewEffects: boolean;
}

export interface RepairRecord extends RepairSummary {
  /** Where its plan begins. */
  from: HistoryCursor | null;
  /** Where its writes begin. It is stored before the first one, and from then on the repair is finished or rolled back. */
  writtenAt: HistoryCursor | null;
  options: ApplyOptions | null;
  isErased?: true;
  rollback: { readonly parts: number; readonly ending: "cancelled" | "failed" } | null;
}

export interface RepairDocument {
  /** Without those that the plan has taken over from earlier repairs. */
  readonly selected: readonly string[];
  readonly kept: readonly string[];
  /** From here on it makes a difference. */
  readonly start: HistoryCursor;
  readonly plan: Plan;
  readonly parts: readonly Part[];
}

export type RepairDatabase = Pick<ManagerDatabase, "answering" | "persistently">;

const LIST = "repairs";
const AUTHOR = "repairs";
/** Cancelled and failed repairs that stay in the list, if they have written nothing. @limit Repair */
const DISCARDED_MAX = 100;

const isDiscarded = ({ state, writtenAt }: RepairRecord): boolean =>
  (state === "cancelled" || state === "failed") && writtenAt === null;

export class RepairStore {
  readonly #database: RepairDatabase;
  /** Oldest first. */
  #records: RepairRecord[] = [];
  #saving: Promise<unknown> = Promise.resolve();
  /** The horizon up to which the trails are erased. */
  #erasedBefore = 0;
  /** The console polls one plan. */
  #latest: { readonly id: number; readonly document: RepairDocument } | undefined;

  constructor(database: RepairDatabase) {
    this.#database = database;
  }

  open(settings: ReadonlyMap<string, unknown>): void {
    this.#records = (settings.get(LIST) as RepairRecord[] | undefined) ?? [];
  }

  /** Puts back a written repair, if a restore has set its record back. */
  recall(written: RepairRecord): void {
    const known = this.#records.find(({ id }) => id === written.id);
    if (known?.writtenAt && (known.finishedAt !== null || written.finishedAt === null)) return;
    const record = { ...written };
    this.#records = [...this.#records.filter((each) => each !== known), record].sort((a, b) => a.id - b.id);
    const undone = this.#records.find(({ id }) => id === record.undoes && record.state === "applied");
    if (undone) Object.assign(undone, { state: "undone", undoneBy: record.id });
  }

  get records(): readonly RepairRecord[] {
    return this.#records;
  }

  get(id: number): RepairRecord {
    const record = this.#records.find((each) => each.id === id);
    if (!record) throw new AdministrationError("not-found", `id: there is no repair ${id}.`, "id");
    return record;
  }

  add(fields: Omit<RepairRecord, "id">): RepairRecord {
    const record = { ...fields, id: (this.#records.at(-1)?.id ?? 0) + 1 };
    const dropped = new Set(this.#records.filter(isDiscarded).slice(0, -DISCARDED_MAX));
    this.#records = [...this.#records.filter((each) => !dropped.has(each)), record];
    return record;
  }

  /** Changes a record at once. Resolves when all records are stored, and waits for the database if that is down. */
  async update(record: RepairRecord, changes: Partial<RepairRecord>): Promise<void> {
    Object.assign(record, changes);
    const saved = this.#saving.then(() =>
      this.#database.persistently(({ settings }) => settings.set(LIST, this.#records, AUTHOR, new Date())),
    );
    this.#saving = saved.catch(() => undefined);
    await saved;
    if (!isDiscarded(record)) return;
    if (this.#latest?.id === record.id) this.#latest = undefined;
    await this.#database.persistently(({ settings }) => settings.removeDocument(`repair.${record.id}`));
  }

  /** Undefined for a repair that has no plan. */
  async document(id: number): Promise<RepairDocument | undefined> {
    if (this.#latest?.id === id) return this.#latest.document;
    const text = await this.#database.answering(({ settings }) => settings.document(`repair.${id}`));
    return text === undefined ? undefined : (JSON.parse(text) as RepairDocument);
  }

  async planned(id: number): Promise<RepairDocument> {
    const document = await this.document(id);
    if (!document) throw new AdministrationError("not-found", `id: repair ${id} has no plan.`, "id");
    return document;
  }

  /** Once retention has dropped the history up to this time, the plans from before it must not keep its values either. */
  async eraseBefore(time: number): Promise<void> {
    for (const record of this.#records) {
      const { id, plannedAt, finishedAt, writtenAt, isErased } = record;
      if (isErased) continue;
      if (Date.parse(finishedAt ?? plannedAt) >= time) {
        if (writtenAt !== null && finishedAt !== null && time > this.#erasedBefore) await this.#eraseTrail(id, time);
      } else await this.#erasePlan(record, "Retention has dropped the history that it was planned on.");
    }
    this.#erasedBefore = time;
  }

  /** The repairs whose plans have values of one of these objects, requests or senders. */
  async mentioning(names: ReadonlySet<string>): Promise<number[]> {
    const ids: number[] = [];
    for (const { id } of this.#records.filter((record) => !record.isErased && !isDiscarded(record))) {
      const { plan, parts } = (await this.document(id)) ?? {};
      // Parts and effects have names inside JSON strings too.
      const words = JSON.stringify([plan, parts]).match(/[^"\\]+/g) ?? [];
      if (words.some((word) => names.has(word))) ids.push(id);
    }
    return ids;
  }

  /** A repair that is running may have read the values and not stored them yet, so an erasure waits for it. */
  async erasePlans(ids: readonly number[]): Promise<void> {
    const running = this.#records.find(({ state }) => ["planning", "applying", "rolling-back"].includes(state));
    if (running) throw new AdministrationError("unavailable", `Repair ${running.id} is running.`);
    for (const id of ids) await this.#erasePlan(this.get(id), "Values that it was planned on have been erased.");
  }

  async #erasePlan(record: RepairRecord, notice: string): Promise<void> {
    const { id, state, finishedAt, writtenAt } = record;
    if (state === "planned" || state === "awaiting-approval") await this.update(record, { state: "cancelled", notice });
    else if (writtenAt !== null && finishedAt !== null) {
      // A restore may have lost it.
      const document = await this.document(id);
      const emptied = { overlay: [], effects: [], trail: [] };
      if (document) await this.setDocument(id, { ...document, plan: { ...document.plan, ...emptied }, parts: [] });
      await this.update(record, { isErased: true });
    }
  }

  async #eraseTrail(id: number, time: number): Promise<void> {
    const document = await this.document(id);
    const trail = erasedBefore(document?.plan.trail ?? [], time);
    if (document && trail) await this.setDocument(id, { ...document, plan: { ...document.plan, trail } });
  }

  async setDocument(id: number, document: RepairDocument): Promise<void> {
    const text = JSON.stringify(document);
    await this.#database.persistently(({ settings }) => settings.setDocument(`repair.${id}`, text, AUTHOR, new Date()));
    this.#latest = { id, document };
  }
}
