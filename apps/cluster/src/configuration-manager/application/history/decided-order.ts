/** Asks the masters, which are trusted, for the order of history and for its digests. */
import { setTimeout as pause } from "node:timers/promises";
import {
  type Digest,
  type HistoryBounds,
  type HistoryOrder,
  type HistoryQuestion,
  LISTED_OBJECTS_MAX,
  type ObjectListing,
  type ServerName,
  type Slot,
  type VersionsAt,
} from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import { METADATA_TIMEOUT_MS, type StateLink } from "../../links/state-link.ts";
import type { Place } from "./cursor.ts";

const QUERY_TIMEOUT_MS = 10_000;
/** A master writes to its database up to 2 s after it decides. */
const RETRY_MS = 200;
const RETRIES_FOR_MS = 15_000;

export const droppedHistory = (at: number): AdministrationError =>
  new AdministrationError(
    "refused",
    `Retention has dropped the history before ${new Date(at).toISOString()}, so it cannot be read (see docs/operate/retention.md).`,
  );

const noMaster = (): AdministrationError =>
  new AdministrationError("unavailable", "No state master can serve this part of the history at the moment.");

/** False for an error, and for no answer. */
const isBounds = (answer: unknown): answer is HistoryBounds =>
  typeof answer === "object" && answer !== null && "horizon" in answer;

export interface Listing extends ObjectListing {
  /** The name after which the next listing begins; undefined after the last. */
  readonly next: string | undefined;
}

export class DecidedOrder {
  readonly #state: Pick<StateLink, "masters" | "ask">;
  /** The master that gave the last usable answer. */
  #preferred: ServerName | undefined;
  readonly #roots = new Map<number, Digest>();

  constructor(state: Pick<StateLink, "masters" | "ask">) {
    this.#state = state;
  }

  /** Those of the master that is furthest ahead, among a majority that includes the primary if it answers. */
  async bounds(): Promise<HistoryBounds> {
    const { masters } = this.#state;
    const answers: HistoryBounds[] = [];
    const asked = masters.map(async (master) => {
      const answer = await this.#state.ask(master, { kind: "historyBounds" }, METADATA_TIMEOUT_MS);
      if (isBounds(answer)) answers.push(answer);
    });
    for (const answered of asked) {
      await answered;
      if (2 * answers.length > masters.length) break;
    }
    const [newest] = answers.toSorted((one, other) => other.decidedThrough - one.decidedThrough);
    if (!newest) throw noMaster();
    return newest;
  }

  /** Undefined if the masters have decided no erasure of this number. One that lags may not know it yet. */
  async erasureRoot(number: number): Promise<Digest | undefined> {
    let isAnswered = false;
    for (const master of this.#roots.has(number) ? [] : this.#state.masters) {
      const answer = await this.#state.ask(master, { kind: "erasureRoots", first: number }, METADATA_TIMEOUT_MS);
      const { roots } = (answer ?? {}) as { readonly roots?: readonly Digest[] };
      for (const [index, root] of roots?.entries() ?? []) this.#roots.set(number + index, root);
      isAnswered ||= roots !== undefined;
      if (this.#roots.has(number)) break;
    }
    if (!isAnswered && !this.#roots.has(number)) throw noMaster();
    return this.#roots.get(number);
  }

  async slotAt(time: number): Promise<Slot> {
    const { horizon, slotAtTime = 1 } = await this.#ask<HistoryBounds>({ kind: "historyBounds", time }, () => true);
    if (horizon && time < horizon.at) throw droppedHistory(horizon.at);
    return slotAtTime;
  }

  /** Covers at least this slot, which must be decided. */
  from(slot: Slot): Promise<HistoryOrder> {
    return this.#ask<HistoryOrder>({ kind: "historyOrder", after: slot - 1 }, ({ through }) => through >= slot, slot);
  }

  async versionsAt(objects: readonly string[], place: Place): Promise<NonNullable<VersionsAt["versions"]>> {
    const question = { kind: "versionsAt", objects, ...place } as const;
    return (await this.#ask<VersionsAt>(question, ({ versions }) => versions !== null, place.slot)).versions ?? [];
  }

  /** The objects with a prefix that follow a name. */
  async list(prefix: string, after: string, place: Place): Promise<Listing> {
    const question = { kind: "versionsAt", objects: [], listing: { prefix, after }, ...place } as const;
    const { listing } = await this.#ask<VersionsAt>(question, ({ versions }) => versions !== null, place.slot);
    if (!listing) throw noMaster();
    return { ...listing, next: listing.names[LISTED_OBJECTS_MAX - 1] };
  }

  async #ask<Answer extends HistoryBounds>(
    question: HistoryQuestion,
    isUsable: (answer: Answer) => boolean,
    neededSlot = Number.POSITIVE_INFINITY,
  ): Promise<Answer> {
    const limit = performance.now() + RETRIES_FOR_MS;
    for (let isBehind = true; isBehind && performance.now() < limit; await pause(RETRY_MS)) {
      isBehind = false;
      const isPreferred = (master: ServerName): number => Number(master === this.#preferred);
      // The primary has the most work, so it is asked last.
      for (const master of this.#state.masters.toReversed().sort((a, b) => isPreferred(b) - isPreferred(a))) {
        const answer = await this.#state.ask(master, question, QUERY_TIMEOUT_MS);
        if (!isBounds(answer)) continue;
        if (answer.horizon && answer.horizon.slot >= neededSlot) throw droppedHistory(answer.horizon.at);
        isBehind = !isUsable(answer as Answer);
        if (isBehind) continue;
        this.#preferred = master;
        return answer as Answer;
      }
    }
    throw noMaster();
  }
}
