/** Where the review of a request stands now. Its stored state alone says neither whether it has run, nor why it is back. Pure. */
import type { QuarantineBrief } from "@redoubt/database";
import { isDecided, type QuarantineState, reviewStateTitles, reviewTitle, stopText } from "@redoubt/shared";
import type { ReviewNote, ReviewReturn } from "../types.ts";

const RETURN_TITLES: Readonly<Record<ReviewReturn["how"], string>> = {
  declined: "Release declined",
  withdrawn: "Release withdrawn",
  reopened: "Reopened",
  failed: "Run did not succeed",
};
const STEP = /^(released|rejected|confirmed|reopened|declined|withdrawn): (.*)$/s;

export function notesOf({ notes }: QuarantineBrief): ReviewNote[] {
  const stored = Array.isArray(notes) ? (notes as Partial<Record<keyof ReviewNote, unknown>>[]) : [];
  return stored.map(({ at, by, text }) => ({ at: String(at ?? ""), by: String(by ?? ""), text: String(text ?? "") }));
}

/** The last decision, or answer to a requested release. */
export function lastStepOf(row: QuarantineBrief): { verb: string; reason: string; by: string; at: string } | undefined {
  const note = notesOf(row).findLast(({ text }) => STEP.test(text));
  const [, verb = "", reason = ""] = STEP.exec(note?.text ?? "") ?? [];
  return note && { verb, reason, by: note.by, at: note.at };
}

export const claimOf = (row: QuarantineBrief): string | null =>
  row.claimedUntil !== null && row.claimedUntil.getTime() > Date.now() ? row.reviewer : null;

export const stateOf = (row: QuarantineBrief): QuarantineState =>
  row.state === "claimed" && claimOf(row) === null ? "new" : (row.state as QuarantineState);

/** The ID under which a reviewer has run it. A held request runs under its own. */
export const runIdOf = ({ requestId, held, state, rerunRequestId }: QuarantineBrief): string | null =>
  held && state === "released" ? requestId : rerunRequestId;

export function returnOf(row: QuarantineBrief): ReviewReturn | null {
  const step = isDecided(row.state) || row.state === "waiting-second" ? undefined : lastStepOf(row);
  if (!step) return null;
  const { verb, ...note } = step;
  if (verb === "declined" || verb === "withdrawn" || verb === "reopened") return { how: verb, ...note };
  // Only a failed run takes back a release without a note.
  return verb === "released" ? { how: "failed", ...note } : null;
}

export function stateTitleOf(row: QuarantineBrief): string {
  const [state, hasRun, returned] = [stateOf(row), runIdOf(row) !== null, returnOf(row)];
  if (state === "released") return reviewTitle(state, hasRun);
  const title = state === "new" && returned ? RETURN_TITLES[returned.how] : reviewStateTitles[state];
  return hasRun ? `${title} after a run` : title;
}

/** For example: Held for review: it matched the rule "large-transfers". */
export function summaryOf(row: QuarantineBrief): string {
  const isUntouched = ["new", "claimed"].includes(row.state) && returnOf(row) === null && runIdOf(row) === null;
  const title = isUntouched ? (row.held ? "Held for review" : "Quarantined") : stateTitleOf(row);
  return `${title}: it ${stopText(row)}`;
}
