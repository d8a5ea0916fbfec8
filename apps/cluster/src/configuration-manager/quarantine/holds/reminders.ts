/**
 * Reminds reviewers of held requests. A hold that joins an open incident causes no message, so each request that is
 * still undecided after half of its time is counted in a reminder. A reminder is an incident of its own: it also reaches
 * those who have acknowledged the first one or subscribed since. Its evidence names its requests for the next manager.
 */
import type { OpenHold } from "@redoubt/database";
import type { IncidentFact } from "@redoubt/protocol";
import { isDecided, withReadableTimes } from "@redoubt/shared";
import { messageOf } from "../../../archive/file-errors.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { counted } from "../review/review-sentences.ts";

const KIND = "holds-expiring";
/** The part of its time after which a hold causes a reminder, and after which another's reminder stands for it too. */
const DUE_SHARE = 1 / 2;
const COVERED_SHARE = 1 / 4;
/** Least time between two reminders of held requests. @limit Quarantine */
const REMINDER_GAP_MS = 10_000;
const RETRY_MS = 5_000;
/** A long queue is read less often: the pause is a second for each full thousand of holds. */
const pauseAfter = (holds: number): number => Math.floor(holds / 1_000) * 1_000;

interface ReminderParts extends BaseParts<"database" | "feed" | "log"> {
  readonly incidents: Pick<Incidents, "report" | "close" | "openOfKind">;
}

const timeAfter = (share: number, { at, expiresAt }: OpenHold): number =>
  at.getTime() + share * (expiresAt.getTime() - at.getTime());

export class HoldReminders {
  readonly #parts: ReminderParts;
  /** The requests of each open reminder, by its incident's key. */
  #open: Map<string, readonly string[]> | undefined;
  #dueAt = 0;
  #quietUntil = 0;
  #pausedUntil = 0;
  #isWorking = false;

  constructor(parts: ReminderParts) {
    this.#parts = parts;
    parts.feed.subscribe((event) => {
      const isHeld = event.kind === "quarantine.added" && event.heldUntil !== undefined;
      if (isHeld || (event.kind === "quarantine.changed" && isDecided(event.to))) this.#dueAt = 0;
    });
  }

  /** To be called regularly, with the time since 1970. It reads the database only after a change or when something is due. */
  async poll(now: number): Promise<void> {
    if (this.#isWorking || now < Math.max(this.#dueAt, this.#pausedUntil)) return;
    this.#isWorking = true;
    this.#dueAt = Number.POSITIVE_INFINITY;
    const nextAt = await this.#update(now).catch((error: unknown) => {
      this.#parts.log.warn({ error: messageOf(error) }, "held requests could not be read; retrying");
      return now + RETRY_MS;
    });
    this.#dueAt = Math.min(this.#dueAt, nextAt);
    this.#isWorking = false;
  }

  /** Returns when it is next needed. */
  async #update(now: number): Promise<number> {
    const { database, incidents } = this.#parts;
    this.#open ??= new Map(
      (await incidents.openOfKind(KIND)).map(({ key, evidence }) => [
        key,
        (evidence as { requestIds: string[] }).requestIds,
      ]),
    );
    const holds = await database.answering((store) => store.openReviews.holds(new Date(now)));
    this.#pausedUntil = now + pauseAfter(holds.length);
    const waiting = new Set(holds.map(({ requestId }) => requestId));
    for (const [key, requestIds] of this.#open) {
      if (requestIds.some((requestId) => waiting.has(requestId))) continue;
      await incidents.close(key, await this.#endingOf(requestIds, holds.length));
      this.#open.delete(key);
    }
    const covered = new Set([...this.#open.values()].flat());
    const others = holds.filter(({ requestId }) => !covered.has(requestId));
    const dueAt = Math.max(this.#quietUntil, Math.min(...others.map((hold) => timeAfter(DUE_SHARE, hold))));
    if (now < dueAt) return Math.min(dueAt, holds[0]?.expiresAt.getTime() ?? dueAt);
    const requestIds = others.filter((hold) => timeAfter(COVERED_SHARE, hold) <= now).map(({ requestId }) => requestId);
    const reminder = reminderOf(holds, requestIds, now);
    await incidents.report(reminder);
    this.#open.set(reminder.key, requestIds);
    this.#quietUntil = now + REMINDER_GAP_MS;
    return now;
  }

  async #endingOf(requestIds: readonly string[], left: number): Promise<string> {
    const rows = await this.#parts.database.answering((store) => store.quarantine.getAll(requestIds));
    // The regulator's event of an expiry may still be on its way.
    const expired = rows.filter(({ held, state }) => state === "expired" || (held && !isDecided(state))).length;
    const outcome = `${rows.length - expired} decided in time, ${expired} expired without a review`;
    return left === 0 ? outcome : `${outcome}; ${counted(left, "other request")} still held`;
  }
}

/** An incident keeps its text while requests are decided, so the count is dated. */
function reminderOf(holds: readonly OpenHold[], requestIds: readonly string[], now: number): IncidentFact {
  const isOne = holds.length === 1;
  const deadline = withReadableTimes(holds[0]?.expiresAt.toISOString() ?? "");
  const asked = holds.filter(({ state }) => state === "waiting-second").length;
  const approvals = asked === 0 ? "" : `. An approver must answer for ${counted(asked, "request")}`;
  const count = `${holds.length} ${isOne ? "was" : "were"} waiting on ${withReadableTimes(new Date(now).toISOString())}`;
  const detail = `${count}. Without a decision, ${isOne ? "it" : "the first"} is rejected on ${deadline}${approvals}`;
  return {
    key: `${KIND}:${requestIds[0]}`,
    kind: KIND,
    title: "Held requests still await review",
    severity: "warning",
    subject: "quarantine",
    detail,
    text: detail,
    evidence: { requestIds },
  };
}
