/**
 * Everything that keeps values from erasure, history from retention, or the manager's records from pruning, in one list. Each asks
 * here before it destroys anything. A hold that is about to delay erasure or retention is reported (docs/operate/erasure.md#holds).
 */
import { isOutboxType, isReserved } from "@redoubt/application/internal";
import type { ManagerStore } from "@redoubt/database";
import { UNUSUAL_DELETIONS } from "@redoubt/protocol";
import type { Involvement } from "@redoubt/shared";
import { serialQueue } from "../../../../runtime/async/promises.ts";
import { type Actor, AdministrationError } from "../../../api/actor.ts";
import type { Effects } from "../../../effects/effects.ts";
import type { Incidents } from "../../../incidents/records/incidents.ts";
import { IncidentReconciler } from "../../../incidents/records/reconciler.ts";
import type { Finding } from "../../../overview/health/finding.ts";
import { countDeletions, DAY_MS } from "./deletion-rate.ts";
import { evidenceHolds, type IncidentStore } from "./evidence.ts";
import {
  burstHold,
  describeBurst,
  type Involved,
  type NewHold,
  placedHold,
  type StoredHolds,
  storedSchema,
  usersHeldBy,
} from "./placed.ts";
import { isoOf } from "./scope.ts";
import type { ActiveHold, Erasable, Hold, ListedHold, WaitingErasure } from "./types.ts";

const SETTING = "holds";
/** Holds that administrators have placed. @limit Retention */
const HOLDS_MAX = 1_000;
/** End users that all holds name together. @limit Retention */
const HELD_USERS_MAX = 10_000;
/** A hold is reported this long before it delays erasure or retention, or a quarter of their period if that is less. @limit Retention */
const HOLD_WARNING_MS = 7 * DAY_MS;

type Store = IncidentStore & { readonly settings: Pick<ManagerStore["settings"], "get" | "set"> };

export interface HoldsParts {
  readonly windowMs: number;
  readonly database: { answering<Result>(work: (store: Store) => Promise<Result>): Promise<Result> };
  readonly incidents: Pick<Incidents, "report" | "close">;
  readonly effects: Pick<Effects, "keysNeeded">;
  readonly copies: {
    holdsOn(erasables: readonly Erasable[]): Promise<ActiveHold[]>;
    involvedBy(principals: readonly string[], erasables: readonly Erasable[]): Promise<Involvement[]>;
  };
}

export const isDeadlineNear = (dueAt: number, periodMs: number): boolean =>
  Date.now() >= dueAt - Math.min(HOLD_WARNING_MS, periodMs / 4);

/** An effect is an object until it is delivered, and an object's newest version is never erased. */
const UNDELIVERED: ActiveHold = {
  hold: {
    id: null,
    reason: "delivery",
    text: "An effect has not been delivered. Retry or discard it.",
    keeps: "its own payload",
    historyFrom: null,
    path: "/effects",
    since: null,
  },
  covers: ({ object, deletedAt }) => deletedAt === null && isOutboxType(object.split("/", 1)[0] as string),
};

export class Holds {
  readonly #parts: HoldsParts;
  readonly #reconciler: IncidentReconciler;
  readonly #serially = serialQueue();
  /** This is not stored, because the plan of every erasure finds it again. */
  readonly #involved = new Map<string, Set<string>>();
  #waiting: readonly WaitingErasure[] = [];
  #findings: Finding[] = [];

  constructor(parts: HoldsParts) {
    this.#parts = parts;
    this.#reconciler = new IncidentReconciler(parts.incidents, [UNUSUAL_DELETIONS]);
  }

  /** The erasures that a hold is about to delay, as of the last {@link review}. */
  get findings(): readonly Finding[] {
    return this.#findings;
  }

  /** The first hold on each of these, by object. Rejects if the holds cannot be read, and then nothing may be erased. */
  async on(erasables: readonly Erasable[]): Promise<Map<string, Hold>> {
    const held = new Map<string, Hold>();
    if (erasables.length === 0) return held;
    const { copies } = this.#parts;
    const users = await this.users();
    if (users.length > 0) this.involve(await copies.involvedBy(users, erasables));
    const active = [...(await this.#active()), UNDELIVERED, ...(await copies.holdsOn(erasables))];
    for (const erasable of erasables) {
      const hold = active.find(({ covers }) => covers(erasable))?.hold;
      if (hold) held.set(erasable.object, hold);
    }
    return held;
  }

  /** The principals that administrators hold. No erasure may take a request that one of them has sent. */
  async users(): Promise<string[]> {
    return usersHeldBy((await this.#read()).placed);
  }

  /** Holds each object for as long as its principal is held. */
  involve(involvements: readonly Involvement[]): void {
    for (const { object, principal } of involvements) this.#involved.getOrInsert(principal, new Set()).add(object);
  }

  /** What retention must respect, oldest first. Rejects like {@link on}. */
  async ofHistory(): Promise<(Hold & { historyFrom: number })[]> {
    const holds = [...(await this.#active()).map(({ hold }) => hold), ...(await this.#ofScheduled())];
    return holds
      .flatMap(({ historyFrom, ...hold }) => (historyFrom === null ? [] : { ...hold, historyFrom }))
      .sort((one, other) => one.historyFrom - other.historyFrom);
  }

  /**
   * Calls `prune` with the time from which the manager's records must stay. No hold is placed until it has finished.
   * An administrator's hold keeps all of them, because any record may be about what it names. Rejects like {@link on}.
   */
  pruning(prune: (heldFrom: Date) => Promise<void>): Promise<void> {
    return this.#serially(async () => {
      const holds = (await this.#active()).map(({ hold }) => hold);
      const times = holds.flatMap(({ reason, historyFrom }) => (reason === "administrator" ? 0 : (historyFrom ?? [])));
      await prune(new Date(Math.min(Date.now(), ...times)));
    });
  }

  async list(): Promise<ListedHold[]> {
    const listed = [...(await this.#active()), UNDELIVERED].flatMap(({ hold, covers }): ListedHold[] => {
      const kept = this.#waiting.filter(covers);
      const dueAt = kept.reduce((first, each) => Math.min(first, each.dueAt), Number.POSITIVE_INFINITY);
      if (kept.length > 0) return [{ ...hold, delays: { objects: kept.length, dueAt: isoOf(dueAt) } }];
      return hold.reason === "delivery" ? [] : [{ ...hold, delays: null }];
    });
    // Without the outbox the other holds are still worth showing.
    const scheduled = await this.#ofScheduled().catch(() => []);
    return [...listed, ...scheduled.map((hold) => ({ ...hold, delays: null }))];
  }

  /** To be called with new deletions before they can become due. Those that it has seen are not counted again. */
  async count(deletions: readonly Pick<Erasable, "object" | "deletedAt">[]): Promise<void> {
    // One deletion of the application also deletes some of Redoubt's own objects.
    const times = deletions.flatMap(({ object, deletedAt }) => (isReserved(object) ? [] : (deletedAt ?? [])));
    await this.#change("manager", (stored) => {
      const { tally, burst } = countDeletions(stored.tally, times, stored.burst ?? undefined);
      if (tally === stored.tally) return stored;
      const last = stored.last + (burst && !stored.burst ? 1 : 0);
      return { ...stored, last, tally, burst: burst ? { ...burst, id: stored.burst?.id ?? String(last) } : null };
    });
  }

  /** To be called regularly with the erasures that wait longest. */
  async review(waiting: readonly WaitingErasure[]): Promise<void> {
    this.#waiting = waiting;
    const near = waiting.filter(({ dueAt, deletedAt }) =>
      isDeadlineNear(dueAt, deletedAt === null ? Number.POSITIVE_INFINITY : dueAt - deletedAt),
    );
    this.#findings = delaysOf(near, await this.on(near));
  }

  async place({ objects, users, reason, historyFrom }: NewHold, { name: by }: Pick<Actor, "name">): Promise<Hold> {
    const from = historyFrom === undefined ? 0 : Date.parse(historyFrom);
    const { placed } = await this.#change(by, (stored) => {
      if (stored.placed.length >= HOLDS_MAX)
        throw new AdministrationError("refused", `There are ${HOLDS_MAX} holds. Lift or combine some of them first.`);
      const last = stored.last + 1;
      const hold = { id: String(last), by, at: Date.now(), reason, objects, users, historyFrom: from };
      const placed = [...stored.placed, hold];
      if (usersHeldBy(placed).length > HELD_USERS_MAX) {
        const text = `users: all holds together may name ${HELD_USERS_MAX} end users. Lift some, or hold all data.`;
        throw new AdministrationError("refused", text, "users");
      }
      return { ...stored, last, placed };
    });
    return placedHold(placed.at(-1) as (typeof placed)[number]).hold;
  }

  /** Lifting the hold on unusual deletions accepts them as genuine, and resolves their incident. */
  async lift(id: string, { name }: Pick<Actor, "name">): Promise<Hold> {
    let lifted: Hold | undefined;
    const left = await this.#change(name, (stored) => {
      const { placed, burst, tally } = stored;
      lifted = activeOf(stored).find(({ hold }) => hold.id === id)?.hold;
      if (!lifted) throw new AdministrationError("not-found", `There is no hold ${id}. It may have been lifted.`, "id");
      if (burst?.id !== id) return { ...stored, placed: placed.filter((each) => each.id !== id) };
      return { ...stored, burst: null, tally: { ...tally, accepted: { at: Date.now(), count: burst.count } } };
    });
    for (const user of new Set(this.#involved.keys()).difference(new Set(usersHeldBy(left.placed))))
      this.#involved.delete(user);
    return lifted as Hold;
  }

  #read(): Promise<StoredHolds> {
    return this.#parts.database.answering(async ({ settings }) => storedSchema.parse(await settings.get(SETTING)));
  }

  #change(by: string, changed: (stored: StoredHolds) => StoredHolds): Promise<StoredHolds> {
    return this.#serially(async () => {
      const before = await this.#read();
      const after = changed(before);
      if (after !== before)
        await this.#parts.database.answering(({ settings }) => settings.set(SETTING, after, by, new Date()));
      if (after.burst) this.#reportBurst(after.burst);
      else this.#reconciler.close(UNUSUAL_DELETIONS, `${by} has lifted the hold`);
      return after;
    });
  }

  #reportBurst(burst: NonNullable<StoredHolds["burst"]>): void {
    const detail = `Hold ${burst.id} keeps their past values. More than ${burst.limit} objects with personal data were deleted in one day`;
    const about = { key: UNUSUAL_DELETIONS, kind: UNUSUAL_DELETIONS, subject: "deletions", evidence: { ...burst } };
    const title = "An unusual number of objects were deleted";
    this.#reconciler.open({ ...about, title, severity: "critical", detail, text: describeBurst(burst) });
  }

  async #active(): Promise<ActiveHold[]> {
    const { database, windowMs } = this.#parts;
    const evidence = await database.answering((store) => evidenceHolds(store, windowMs));
    return [...activeOf(await this.#read(), this.#involved), ...evidence];
  }

  async #ofScheduled(): Promise<Hold[]> {
    return (await this.#parts.effects.keysNeeded()).map(({ name, from }) => ({
      id: null,
      reason: "scheduled-operation",
      text: `The scheduled operation ${name} may still be retried, and must not run twice.`,
      keeps: null,
      historyFrom: from,
      path: `/effects?effect=${encodeURIComponent(name)}`,
      since: null,
    }));
  }
}

const activeOf = ({ placed, burst }: StoredHolds, involved?: Involved): ActiveHold[] => [
  ...placed.map((each) => placedHold(each, involved)),
  ...(burst ? [burstHold(burst)] : []),
];

/** One finding for each hold. */
function delaysOf(near: readonly WaitingErasure[], holds: ReadonlyMap<string, Hold>): Finding[] {
  const firstDue = new Map<Hold, number>();
  for (const waiting of near) {
    const hold = holds.get(waiting.object);
    if (hold) firstDue.set(hold, Math.min(waiting.dueAt, firstDue.get(hold) ?? waiting.dueAt));
  }
  return [...firstDue].map(([{ id, reason, since, text }, dueAt]) => ({
    kind: "erasure-held",
    subject: "erasure",
    name: id ?? since ?? reason,
    level: "warning",
    severity: "warning",
    title: `A hold ${dueAt > Date.now() ? "will delay" : "delays"} an erasure that is due at ${isoOf(dueAt)}`,
    detail: text,
  }));
}
