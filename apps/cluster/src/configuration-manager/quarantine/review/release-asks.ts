/** Releases that await a second person. What was asked is a note on each of their requests. */
import { randomBytes } from "node:crypto";
import type { QuarantineBrief, QuarantineRow } from "@redoubt/database";
import type { QuarantineState, RequestId } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";

const PREFIX = "asks for release: ";
/** Requests that the approval inbox lists. Later ones appear as these are decided. @limit Quarantine */
const AWAITING_LISTED_MAX = 5_000;

interface Note {
  readonly at: string;
  readonly text: string;
  readonly ask?: { readonly id: string; readonly rerun: boolean; readonly count: number };
}

export interface ReleaseAsk {
  readonly id: string;
  readonly by: string;
  readonly at: string;
  readonly reason: string;
  readonly rerun: boolean;
  /** How many requests it named. */
  readonly count: number;
  /** Those that still wait, oldest first. */
  readonly rows: QuarantineBrief[];
}

function askOf({ notes, releaseRequestedBy }: Omit<QuarantineRow, "detail">): ReleaseAsk {
  const { ask, at, text } = (notes as unknown as Note[]).findLast((note) => note.ask) as Required<Note>;
  return { ...ask, by: releaseRequestedBy ?? "unknown", at, reason: text.slice(PREFIX.length), rows: [] };
}

/** Whether the approved release runs its rejected requests. The second person cannot change that. */
export function askedRerun(asks: readonly ReleaseAsk[], given: boolean): boolean {
  const asked = new Set(asks.filter(({ rows }) => rows.some(({ held }) => !held)).map(({ rerun }) => rerun));
  if (asked.has(false) && (given || asked.has(true)))
    throw new AdministrationError(
      "conflict",
      "This would run a request for which only unblocking was asked. Approve or decline what was asked.",
      "rerun",
    );
  return given || asked.has(true);
}

export class ReleaseAsks {
  readonly #parts: BaseParts<"database" | "feed">;

  constructor(parts: BaseParts<"database" | "feed">) {
    this.#parts = parts;
  }

  /** All, or only as far as they concern these requests. */
  async list(among?: readonly string[]): Promise<ReleaseAsk[]> {
    const rows = await this.#parts.database.answering((store) =>
      store.releaseApprovals.waiting(AWAITING_LISTED_MAX, among),
    );
    const asks = new Map<string, ReleaseAsk>();
    for (const row of rows) {
      const own = askOf(row);
      const ask = asks.get(own.id) ?? own;
      ask.rows.push(row);
      asks.set(ask.id, ask);
    }
    return [...asks.values()];
  }

  async add(rows: readonly QuarantineBrief[], rerun: boolean, reason: string, { name: by }: Actor): Promise<void> {
    const ask = { id: `release-${randomBytes(6).toString("hex")}`, rerun, count: rows.length };
    const note = { at: new Date(), by, text: PREFIX + reason, ask };
    const moved = await this.#parts.database.answering((store) => store.releaseApprovals.ask(idsOf(rows), note));
    this.#announce(rows, moved, "waiting-second", by);
  }

  /** Returns its requests to the review. */
  async drop({ rows }: ReleaseAsk, text: string, { name: by }: Actor): Promise<void> {
    const note = { at: new Date(), by, text };
    const moved = await this.#parts.database.answering((store) => store.releaseApprovals.drop(idsOf(rows), note));
    this.#announce(rows, moved, "new", by);
  }

  #announce(rows: readonly QuarantineBrief[], moved: readonly string[], to: QuarantineState, by: string): void {
    if (moved.length === 0) throw new AdministrationError("conflict", "These requests have been decided meanwhile.");
    const event = { kind: "quarantine.changed", severity: "info", to, by: by.slice(0, 200) } as const;
    for (const { requestId, state } of rows)
      if (moved.includes(requestId))
        void this.#parts.feed.record({ ...event, requestId, from: state as QuarantineState });
  }
}

export const idsOf = (rows: readonly QuarantineBrief[]): RequestId[] =>
  rows.map(({ requestId }) => requestId as RequestId);
