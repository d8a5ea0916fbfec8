/**
 * One incident: all events that belong together, with its causes in order. Plain data, stored as it is in the manager's database, so a
 * restarted manager continues from there.
 */
import type { AlertTopic, FeedEvent, FeedSeverity } from "@redoubt/shared";

/** The text of an incident, taken from its most important cause. */
export interface Headline {
  /** Of two causes, the one with the greater weight provides the text. */
  readonly weight: number;
  /** What happened to whom. */
  readonly title: string;
  /** A shorter title for subject lines. */
  readonly summary?: string;
  /** The cause or the figures, which follow the title. */
  readonly detail?: string;
  /** For several requests with one cause: the words after their number, and the page that lists them. */
  readonly several?: { readonly title: string; readonly path: string };
  /** What the system did about it, unless the causes show it. */
  readonly did: string;
  /** What the reader should do; null: nothing. */
  readonly asks: string | null;
  /** The console page where it is reviewed. */
  readonly path: string;
  /** The kind of incident that was reported, if it was one. */
  readonly about?: string;
  /** Empty or absent: it concerns every subscriber. */
  readonly topics?: readonly AlertTopic[];
  /** The node that is down, or whose server is. Maintenance of that node suppresses the alert. */
  readonly away?: string;
  /** The client that attacks. Each one is news. */
  readonly sender?: string;
  /** The node whose failure would be enough to explain it. */
  readonly symptomOf?: string;
}

/** A reason to alert. Silences apply to each finding of an incident separately. */
export interface Finding {
  readonly headline: Headline;
  readonly severity: FeedSeverity;
  /** Servers, nodes, clients and operations that it is about. */
  readonly subjects: readonly string[];
  /** When it was found or, after a wait, announced (ms since 1970). Delays count from then. */
  readonly sinceMs?: number;
}

/** What somebody has been notified of. */
export interface Told {
  readonly severity: FeedSeverity;
  readonly asks: boolean;
  readonly senders?: readonly string[];
}

export interface GroupCause {
  /** Number of the event in the feed. */
  readonly number: number;
  readonly at: string;
  readonly text: string;
}

export interface IncidentGroup {
  /** The number of its first event, so replaying the feed gives the same id. */
  readonly id: string;
  headline: Headline;
  severity: FeedSeverity;
  /** The event that the latest message is about, for programs that read it. */
  event: FeedEvent;
  /** Names by which later events find it, each until a time (ms since 1970) or for as long as it is open. */
  threads: Record<string, number | null>;
  /** Servers and nodes whose failure belongs to it, each until a time (ms since 1970) or for as long as it is open. */
  explained: Record<string, number | null>;
  /** Conditions that must end before it is resolved. */
  holds: string[];
  /** The subjects of all its causes. */
  subjects: string[];
  findings: Finding[];
  /** Absent until one is quarantined. */
  requests?: number;
  /** How often the event of its headline occurred. */
  occurrences: number;
  /** When each held request is rejected without a decision, by its condition in `holds`. */
  deadlines?: Record<string, string>;
  replaced: string[];
  blocked: string[];
  causes: GroupCause[];
  /** Number of causes beyond those that are kept. */
  moreCauses: number;
  readonly openedAtMs: number;
  lastAtMs: number;
  /** When the next message is due; null: none is. */
  tellAtMs: number | null;
  /** The message waits for a silence to end. */
  isSilenced: boolean;
  /** What subscribers were last notified of; null: nothing yet. */
  told: Told | null;
  /** When the problem ended: the end of the incident on every page and in every message. Cleared if it recurs before `overAtMs`. */
  resolvedAtMs?: number | null;
  /** When the last message is sent, unless something more happens. The delay makes a flapping server one incident. */
  overAtMs: number;
  /** How it ended. */
  end: string;
  /** From then on no event joins it. */
  closedAtMs: number | null;
  /** The incident it was merged into before anybody was notified. */
  partOf: string | null;
}

/** When the problem ended (ms since 1970); null: it is open. */
export const resolvedAtOf = ({ resolvedAtMs, closedAtMs }: IncidentGroup): number | null => resolvedAtMs ?? closedAtMs;

export const REQUEST_THREAD = "request:";

export const undecidedOf = ({ holds }: IncidentGroup): string[] =>
  holds.flatMap((hold) => (hold.startsWith(REQUEST_THREAD) ? [hold.slice(REQUEST_THREAD.length)] : []));

export const requestsOf = (group: IncidentGroup): number => group.requests ?? undecidedOf(group).length;

/** The number of its undecided requests; without any, of all its requests, or else of times that it happened. */
export const incidentCount = (group: IncidentGroup): number =>
  undecidedOf(group).length || requestsOf(group) || group.occurrences;

export type NoticeStage = "opened" | "worse" | "over";

/** A message to send. */
export interface GroupNotice {
  readonly stage: NoticeStage;
  /** With the headline and severity of the findings that are not silenced. */
  readonly group: IncidentGroup;
  /** The same when the feed is replayed, so nobody is notified twice. */
  readonly key: string;
}
