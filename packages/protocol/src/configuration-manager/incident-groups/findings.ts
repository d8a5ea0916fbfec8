/** Which findings of an incident call for a message, and which of them are silenced. */
import { type FeedSeverity, feedSeverities } from "@redoubt/shared";
import type { Finding, IncidentGroup, Told } from "./group.ts";

const FINDINGS_MAX = 40;
/** Attackers in one incident that each cause a message. @limit Administration */
const ALERTED_SENDERS_MAX = 20;

/** Until when this finding is silenced (ms since 1970); null: it is not. */
export type Silence = (finding: Finding) => number | null;

export const rank = (severity: FeedSeverity): number => feedSeverities.indexOf(severity);

export const highest = (severities: readonly FeedSeverity[]): FeedSeverity =>
  feedSeverities[Math.max(0, ...severities.map(rank))] ?? "info";

export const findingKey = ({ headline, severity, subjects }: Finding): string =>
  JSON.stringify([headline.weight, severity, subjects, headline.topics]);

/** A repeated finding is kept once. At the limit the least severe are dropped, oldest first. */
export function addFindings(group: IncidentGroup, more: readonly Finding[]): void {
  const known = group.findings;
  const keys = new Set(known.map(findingKey));
  const all = [...known, ...more.filter((finding) => !keys.has(findingKey(finding)))];
  const dropped = [...all]
    .sort((one, other) => rank(one.severity) - rank(other.severity) || one.headline.weight - other.headline.weight)
    .slice(0, Math.max(0, all.length - FINDINGS_MAX));
  group.findings = all.filter((finding) => !dropped.includes(finding));
}

/** Leaves out what another finding explains, such as the servers that were replaced because of a quarantined request. */
export function mainFindings(group: IncidentGroup): Finding[] {
  const all = group.findings;
  const explains = (other: Finding, { headline, severity }: Finding): boolean =>
    other.headline.weight > headline.weight && rank(other.severity) >= rank(severity);
  return all.filter((finding) => !all.some((other) => explains(other, finding)));
}

/** Everything is news before the first message; after it, what is more severe, newly needs action, or has another sender. */
export function isNews({ severity, headline: { asks, sender } }: Finding, told: Told | null): boolean {
  if (told === null || rank(severity) > rank(told.severity) || (asks !== null && !told.asks)) return true;
  const { senders = [] } = told;
  return sender !== undefined && senders.length < ALERTED_SENDERS_MAX && !senders.includes(sender);
}

export const unreported = (group: IncidentGroup): Finding[] =>
  mainFindings(group).filter((finding) => isNews(finding, group.told));

/** What somebody knows who got all of these messages; null for none. */
export function toldOfAll(all: readonly Told[]): Told | null {
  if (all.length === 0) return null;
  return {
    severity: highest(all.map(({ severity }) => severity)),
    asks: all.some(({ asks }) => asks),
    senders: [...new Set(all.flatMap(({ senders = [] }) => senders))].slice(0, ALERTED_SENDERS_MAX),
  };
}

/** A message that a reader lacks. */
export interface News {
  readonly stage: "opened" | "worse";
  /** With the headline and severity of the findings that are not silenced. */
  readonly group: IncidentGroup;
  /** The keys of the findings that it reports, that of its headline first. */
  readonly findings: readonly string[];
  /** What the reader knows after it. */
  readonly told: Told;
  /** Since when the reader could have been notified. */
  readonly sinceMs: number;
}

/** The message about the findings that are news and not silenced; null if there is none, or it is below the reader's minimum. */
export function newsOf(
  group: IncidentGroup,
  before: Told | null,
  silence: Silence,
  minimum: FeedSeverity = "info",
): News | null {
  const isAudible = (finding: Finding): boolean => isNews(finding, before) && silence(finding) === null;
  const audible = mainFindings(group)
    .filter(isAudible)
    .sort((one, other) => other.headline.weight - one.headline.weight || rank(other.severity) - rank(one.severity));
  const reported = audible.map(({ severity, headline: { asks, sender } }) => ({
    severity,
    asks: asks !== null,
    senders: sender === undefined ? [] : [sender],
  }));
  const [[first], told] = [audible, toldOfAll(before ? [before, ...reported] : reported)];
  if (first === undefined || told === null || rank(told.severity) < rank(minimum)) return null;
  const times = group.findings
    .filter(
      (finding) => isAudible(finding) && rank(highest([finding.severity, before?.severity ?? "info"])) >= rank(minimum),
    )
    .map(({ sinceMs = group.openedAtMs }) => sinceMs);
  return {
    stage: before === null ? "opened" : "worse",
    group: { ...group, headline: first.headline, severity: told.severity },
    findings: audible.map(findingKey),
    told,
    sinceMs: Math.min(...times),
  };
}

/** When the first of these findings stops being silenced; null: one of them is not silenced. */
export function silencedUntil(findings: readonly Finding[], silence: Silence): number | null {
  const ends = findings.flatMap((finding) => silence(finding) ?? []);
  return ends.length === 0 || ends.length < findings.length ? null : Math.min(...ends);
}
