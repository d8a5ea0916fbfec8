/** The waiting period: which deleted objects are due, and what keeps one from being erased. */
import type { DeletionRow } from "@redoubt/database";
import { isAbsent } from "@redoubt/shared";
import { erasableOf, heldOf, keptAs, targetOf } from "./held.ts";
import { ERASED_OBJECTS_MAX } from "./orders.ts";
import { keptForItsType, type SelectionParts } from "./selection.ts";
import type { ErasureTarget, KeptObject, WaitingDeletion } from "./types.ts";

/** What is due waits for the next pass for at most this share of the period: a day, by default. */
const PASS_SHARE = 1 / 30;
const PAGE = 2_000;

export const passEveryMsOf = (delayMs: number): number => Math.max(1_000, Math.round(delayMs * PASS_SHARE));

export class Waiting {
  readonly #parts: SelectionParts;

  constructor(parts: SelectionParts) {
    this.#parts = parts;
  }

  async *#rows(deletedBy?: Date): AsyncGenerator<DeletionRow[], void> {
    for (let after: DeletionRow | undefined; ;) {
      const page = await this.#parts.database.answering(({ deletions }) =>
        deletions.list({ deletedBy, after, limit: PAGE }),
      );
      if (page.length > 0) yield page;
      after = page[PAGE - 1];
      if (!after) return;
    }
  }

  /** Lets the holds warn of the deadlines that they are about to delay. */
  async review(delayMs: number): Promise<void> {
    const rows = delayMs === 0 ? [] : ((await this.#rows().next()).value ?? []);
    await this.#parts.holds.review(
      rows.map((row) => ({ ...erasableOf(targetOf(row), row), dueAt: row.deletedAt.getTime() + delayMs })),
    );
  }

  /** By object. */
  async #keptAmong(rows: readonly DeletionRow[]): Promise<Map<string, KeptObject>> {
    const types = this.#parts.types();
    const kept = await heldOf(
      this.#parts,
      rows.map((row) => erasableOf(targetOf(row), row)),
    );
    for (const { object } of rows) if (types.keepsHistory(object)) kept.set(object, keptForItsType(object));
    return kept;
  }

  /** What was deleted by this time and is not held, oldest first. */
  async due(deletedBy: number, limit = ERASED_OBJECTS_MAX): Promise<ErasureTarget[]> {
    const targets = new Map<string, ErasureTarget>();
    // Erasing up to a later deletion of an object would also erase what is held of an earlier one.
    const kept = new Set<string>();
    for await (const page of this.#rows(new Date(deletedBy))) {
      const delivered = await this.#delivered(page);
      const rows = page.map((row) => ({ ...row, version: row.version || (delivered.get(row.object) ?? 0) }));
      for (const object of (await this.#keptAmong(rows)).keys()) kept.add(object);
      for (const row of rows) {
        if (row.version > 1 && !kept.has(row.object)) targets.set(row.object, targetOf(row));
        if (targets.size >= limit) return [...targets.values()];
      }
    }
    return [...targets.values()];
  }

  /** The versions that have deleted the effects among these rows. */
  async #delivered(rows: readonly DeletionRow[]): Promise<Map<string, number>> {
    const effects = rows.flatMap(({ object, version }) => (version === 0 ? object : []));
    if (effects.length === 0) return new Map();
    const { history } = this.#parts;
    const values = await history.valuesAt(effects, await history.end());
    return new Map([...values].flatMap(([object, { number, bytes }]) => (isAbsent(bytes) ? [[object, number]] : [])));
  }

  async list(search: { user?: string | undefined; limit: number }, delayMs: number): Promise<WaitingDeletion[]> {
    const { database } = this.#parts;
    const users = search.user === undefined ? undefined : [search.user];
    const rows = await database.answering(({ deletions }) => deletions.list({ users, limit: search.limit }));
    const kept = await this.#keptAmong(rows);
    return rows.map((row) => {
      const { object, version, user, deletedAt, principal: deletedBy, requestId } = row;
      return {
        object,
        user,
        deletedAt: version === 0 ? null : deletedAt.toISOString(),
        deletedBy,
        requestId,
        dueAt: delayMs === 0 && version > 0 ? null : new Date(deletedAt.getTime() + delayMs).toISOString(),
        kept: kept.get(object) ?? (version === 0 ? keptUntilDelivered(object) : null),
      };
    });
  }
}

export const keptUntilDelivered = (object: string): KeptObject =>
  keptAs(object, "undelivered", "This effect stays until it is delivered or discarded.", "/effects");
