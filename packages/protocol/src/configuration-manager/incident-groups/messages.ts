/** An incident as a mail or chat message. Many readers see only the subject. */
import { formatDuration } from "@redoubt/shared";
import { type GroupNotice, type IncidentGroup, resolvedAtOf } from "./group.ts";
import { plain } from "./signals.ts";

export interface GroupMessage {
  readonly subject: string;
  readonly text: string;
  /** Page of the console. */
  readonly path: string;
}

const NAMES_SHOWN = 3;
const SUBJECT_MAX = 79;

function listed(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_SHOWN);
  const more = names.length - shown.length;
  if (more > 0) return `${shown.join(", ")} and ${more} more`;
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}

const be = (names: readonly string[]): string => (names.length === 1 ? "is" : "are");

/** What the system did, in one or two sentences. */
export function didSentence({ headline, replaced, blocked }: IncidentGroup): string {
  return [
    headline.did,
    replaced.length > 0 && `${listed(replaced)} ${replaced.length === 1 ? "was" : "were"} replaced.`,
    blocked.length > 0 && `${listed(blocked)} ${be(blocked)} blocked.`,
  ]
    .filter((part) => part)
    .join(" ");
}

/** "[tag] text suffix" in under 80 characters; the text is shortened to fit. */
export function subjectLine(tag: string, text: string, suffix = ""): string {
  const prefix = `[${tag}] `;
  return `${prefix}${plain(text, SUBJECT_MAX - prefix.length - suffix.length)}${suffix}`;
}

function opening({ stage, group }: GroupNotice): { subject: string; details: string[] } {
  const { headline, severity, holds, end, openedAtMs, lastAtMs } = group;
  const summary = headline.summary ?? headline.title.replace(/\.$/, "");
  if (stage !== "over") {
    const escalation = stage === "worse" ? "This incident has escalated." : "";
    const details = [escalation, headline.title, didSentence(group), headline.asks ?? ""];
    return { subject: subjectLine(severity, summary), details };
  }
  if (holds.length > 0)
    return { subject: subjectLine("expired", summary), details: [headline.title, `The incident ${end}.`] };
  const duration = formatDuration(Math.max(0, (resolvedAtOf(group) ?? lastAtMs) - openedAtMs));
  const details = [headline.title, `Resolved after ${duration}${end === "" ? "" : `: ${end}`}.`];
  return { subject: subjectLine("resolved", summary, ` (lasted ${duration})`), details };
}

export function messageOf(notice: GroupNotice): GroupMessage {
  const { headline, causes, moreCauses } = notice.group;
  const { subject, details } = opening(notice);
  // UTC, as in every log of the cluster.
  const lines = causes.map(({ at, text }) => `${at.slice(11, 19)} ${text}`);
  if (moreCauses > 0) lines.push(`and ${moreCauses} more`);
  const text = [subject, "", details.filter((part) => part !== "").join(" "), "", ...lines, ""].join("\n");
  return { subject, text, path: headline.path };
}
