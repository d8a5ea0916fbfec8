/** An incident as a mail or chat message. Many readers see only the subject. */
import { formatDuration, withReadableTimes } from "@redoubt/shared";
import { OWN_PAGE } from "./advice.ts";
import { type GroupNotice, type Headline, type IncidentGroup, requestsOf, resolvedAtOf, undecidedOf } from "./group.ts";
import { plain } from "./signals.ts";

export interface GroupMessage {
  readonly subject: string;
  /** The first line says what happened, and a second one what was done and what to do. */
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

const be = (names: readonly string[]): string => (names.length === 1 ? "was" : "were");

/** What the system did, in one or two sentences. */
export function didSentence({ headline, replaced, blocked }: IncidentGroup): string {
  return [
    headline.did,
    replaced.length > 0 && `${listed(replaced)} ${be(replaced)} replaced.`,
    blocked.length > 0 && `${listed(blocked)} ${be(blocked)} blocked.`,
  ]
    .filter((part) => part)
    .join(" ");
}

/** "[tag] text suffix" in under 80 characters; the text is shortened to fit. */
export function subjectLine(tag: string, text: string, suffix = ""): string {
  const prefix = `[${tag}] `;
  return `${prefix}${plain(withReadableTimes(text), SUBJECT_MAX - prefix.length - suffix.length)}${suffix}`;
}

const withoutStop = (sentence: string): string => sentence.replace(/\.$/, "");

/** Whether its headline is about another attacker than the first. */
function isOfLaterSender(group: IncidentGroup): boolean {
  const { sender } = group.headline;
  return sender !== undefined && sender !== group.findings.find(({ headline }) => headline.sender)?.headline.sender;
}

function titlesOf(group: IncidentGroup): { title: string; summary: string } {
  const { title, summary = withoutStop(title), several, path } = group.headline;
  const requests = requestsOf(group);
  if (requests < 2 || !path.startsWith("/quarantine")) return { title, summary };
  const undecided = undecidedOf(group).length;
  if (several) {
    const counted =
      undecided === 1
        ? `1 ${several.title.replace(/^requests/, "request")}`
        : `${undecided || requests} ${several.title}`;
    return { title: `${counted}.`, summary: counted };
  }
  const left = undecided > 0 && undecided < requests ? `, ${undecided} undecided` : "";
  const count = ` (${isOfLaterSender(group) ? "one" : "first"} of ${requests} requests${left})`;
  return { title: `${withoutStop(title)}${count}.`, summary: summary + count };
}

function nextStepOf(group: IncidentGroup): Pick<Headline, "asks" | "path"> {
  const { asks, path, several } = group.headline;
  const [first, ...others] = undecidedOf(group);
  if (first === undefined || asks === null || !path.startsWith("/quarantine/"))
    return { asks, path: path === OWN_PAGE ? `${OWN_PAGE}/${group.id}` : path };
  const [deadline] = Object.values(group.deadlines ?? {}).sort();
  const expiry = (which: string): string =>
    deadline === undefined ? "" : ` Without a decision, ${which} is rejected on ${withReadableTimes(deadline)}.`;
  if (others.length === 0) return { asks: asks + expiry("it"), path: `/quarantine/${first}` };
  return {
    asks: `Review the ${others.length + 1} undecided requests.${expiry("the first")}`,
    path: several?.path ?? `/quarantine/${first}`,
  };
}

/** The headline with the incident's present count, deadline and page, for both pages and messages. */
export const currentHeadline = (group: IncidentGroup): Headline & { readonly summary: string } => ({
  ...group.headline,
  ...titlesOf(group),
  ...nextStepOf(group),
});

const textOf = (...lines: string[]): string => `${withReadableTimes(lines.join("\n").trim())}\n`;

export function messageOf({ stage, group }: Omit<GroupNotice, "key">): GroupMessage {
  const { id, severity, holds, end, openedAtMs, lastAtMs } = group;
  const { title, summary, detail, asks, path } = currentHeadline(group);
  if (stage !== "over") {
    const sentence = detail === undefined ? title : `${withoutStop(title)}: ${withoutStop(detail)}.`;
    const change = isOfLaterSender(group) ? "Another sender has joined this incident." : "This incident has escalated.";
    const advice = [stage === "worse" && change, didSentence(group), asks];
    return { subject: subjectLine(severity, summary), text: textOf(sentence, advice.filter(Boolean).join(" ")), path };
  }
  const own = { path: `${OWN_PAGE}/${id}` };
  if (holds.length > 0)
    return { subject: subjectLine("expired", summary), text: textOf(`${summary}.`, `The incident ${end}.`), ...own };
  const duration = formatDuration(Math.max(0, (resolvedAtOf(group) ?? lastAtMs) - openedAtMs));
  const text = textOf(`${summary}.`, `Resolved after ${duration}${end === "" ? "" : `: ${withoutStop(end)}`}.`);
  return { subject: subjectLine("resolved", summary, ` (lasted ${duration})`), text, ...own };
}
