/** The verified changes of the application's objects, for copies outside the cluster. Opening a feed is audited, not each page. */
import { randomUUID } from "node:crypto";
import { type ContractJson, isReserved, maskedFieldsOf, maskerOf } from "@redoubt/application/internal";
import { isErased, parseStored, trimOldest } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { compareCursors } from "./cursor.ts";
import type { History, HistoryChange, HistoryWrite } from "./stream-types.ts";
import type { Timeline } from "./timeline.ts";
import type { FeedChange, FeedPage } from "./types.ts";

const JOB = "A change feed";
const OPEN_MAX = 100;
/** A follower opens its feed again after this long, so the audit log shows that it is still reading. */
const OPEN_MS = 3_600_000;
/** A page ends after this many characters of values, or after this long. */
const PAGE_CHARACTERS = 1024 * 1024;
const PAGE_MS = 3_000;

export interface FeedScope {
  /** Empty: all types. */
  readonly types: readonly string[];
  readonly unmask: boolean;
}

interface OpenFeed extends FeedScope {
  readonly owner: string;
  readonly endsAt: number;
}

export interface FeedParts {
  readonly history: History;
  readonly timeline: Timeline;
  readonly applications: { readonly contracts: readonly ContractJson[] };
}

const typeOf = (object: string): string => object.slice(0, object.indexOf("/"));

export class ChangeFeed {
  readonly #parts: FeedParts;
  readonly #open = new Map<string, OpenFeed>();

  constructor(parts: FeedParts) {
    this.#parts = parts;
  }

  /** `start` is the oldest cursor. */
  async open(scope: FeedScope, actor: Actor): Promise<{ feed: string; start: string; droppedBefore: string | null }> {
    const known = new Set(this.#parts.applications.contracts.flatMap(({ objects }) => Object.keys(objects)));
    const types = [...known].filter((type) => !isReserved(type));
    const unknown = scope.types.find((type) => !types.includes(type));
    if (unknown !== undefined)
      throw new AdministrationError("invalid", `types: expected ${types.join(" or ")}, not ${unknown}`, "types");
    const { cursor, droppedBefore } = await this.#parts.history.start();
    const feed = randomUUID();
    this.#open.set(feed, { ...scope, owner: actor.name, endsAt: performance.now() + OPEN_MS });
    trimOldest(this.#open, OPEN_MAX);
    return {
      feed,
      start: this.#parts.timeline.publish(cursor),
      droppedBefore: droppedBefore === null ? null : new Date(droppedBefore).toISOString(),
    };
  }

  async read(feed: string, published: string, actor: Actor): Promise<FeedPage> {
    const open = this.#open.get(feed);
    if (open?.owner !== actor.name || performance.now() > open.endsAt)
      throw new AdministrationError("not-found", "This change feed is closed. Open it again.");
    const { history, timeline } = this.#parts;
    const from = await timeline.resolve(published);
    const objects = (object: string): boolean =>
      !isReserved(object) && (open.types.length === 0 || open.types.includes(typeOf(object)));
    const hidden = open.unmask ? new Map() : this.#maskedFields();
    const [to, endsAt] = [await history.end(), performance.now() + PAGE_MS];
    const page: FeedPage = { changes: [], cursor: from, isAtEnd: false };
    let characters = 0;
    for await (const { changes, cursor } of history.read({ job: JOB, from, to, objects, withoutReads: true })) {
      for (const change of changes) {
        // A later version of the object always follows an erased one.
        const writes = change.writes.filter(({ after }) => !isErased(after));
        if (writes.length > 0)
          page.changes.push(feedChangeOf({ ...change, writes }, timeline.publish(change.cursor), hidden));
        for (const { after } of change.writes) characters += 200 + after.length;
      }
      page.cursor = cursor;
      if (characters > PAGE_CHARACTERS || performance.now() > endsAt) break;
    }
    return { ...page, cursor: timeline.publish(page.cursor), isAtEnd: compareCursors(page.cursor, to) >= 0 };
  }

  /** By type, as any version declares them. */
  #maskedFields(): Map<string, Set<string>> {
    const fields = new Map<string, Set<string>>();
    for (const { objects } of this.#parts.applications.contracts)
      for (const [type, object] of Object.entries(objects))
        for (const field of maskedFieldsOf(object))
          fields.set(type, (fields.get(type) ?? new Set<string>()).add(field));
    return fields;
  }
}

function feedChangeOf(
  change: HistoryChange,
  cursor: string,
  hidden: ReadonlyMap<string, ReadonlySet<string>>,
): FeedChange {
  const writeOf = ({ object, number, after }: HistoryWrite): FeedChange["writes"][number] => {
    const type = typeOf(object);
    const { schemaVersion, text } = parseStored(after);
    const value = maskerOf([...(hidden.get(type) ?? [])], () => undefined)(JSON.parse(text));
    return { type, key: object.slice(type.length + 1), version: number, schemaVersion, value };
  };
  const { now, requestId, operation, writes } = change;
  return { cursor, at: new Date(now).toISOString(), requestId, operation, writes: writes.map(writeOf) };
}
