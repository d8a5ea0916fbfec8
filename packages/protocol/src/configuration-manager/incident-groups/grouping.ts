/**
 * Groups feed events into incidents and decides when to notify: once when an incident opens, again when it escalates or another attacker
 * joins, and once when it is resolved. An event joins the incident that has one of its threads. An incident that nobody was notified of yet is merged
 * into the one it turns out to belong to.
 *
 * Pure: it has no clock. Time comes with events and with `pass`, and the same events in the same order give the same incidents.
 */
import type { FeedEvent } from "@redoubt/shared";
import {
  addFindings,
  highest,
  isNews,
  mainFindings,
  newsOf,
  rank,
  type Silence,
  silencedUntil,
  unreported,
} from "./findings.ts";
import { type Finding, type GroupNotice, type IncidentGroup, type NoticeStage, requestsOf } from "./group.ts";
import { SERVER_DOWN_WEIGHT, type Signal, signalOf } from "./signals.ts";

const CAUSES_MAX = 50;
const NAMES_MAX = 20;
const BRIEF_MS = 10 * 60_000;
/** An incident that nobody resolves expires after this. */
const OPEN_MAX_MS = 7 * 24 * 3_600_000;
const EXPIRED_END = "expired after 7 days without being resolved";
const WORSE_IN_MS = 500;

export interface GroupingStep {
  readonly notices: GroupNotice[];
  /** Incidents that have to be stored again. */
  readonly changed: Set<IncidentGroup>;
}

export class IncidentGrouping {
  #open: IncidentGroup[];
  readonly #hasSeveralMachines: () => boolean;

  constructor(open: readonly IncidentGroup[] = [], hasSeveralMachines: () => boolean = () => false) {
    this.#open = [...open];
    this.#hasSeveralMachines = hasSeveralMachines;
  }

  get open(): readonly IncidentGroup[] {
    return this.#open;
  }

  /** When something is due by itself; null: nothing is. */
  get nextAtMs(): number | null {
    const times = this.#open.flatMap(({ tellAtMs, overAtMs }) => [tellAtMs ?? overAtMs, overAtMs]);
    return times.length === 0 ? null : Math.min(...times);
  }

  /** What is due at this time, in the order in which it became due. */
  pass(nowMs: number, silence: Silence = () => null): GroupingStep {
    const step: GroupingStep = { notices: [], changed: new Set() };
    for (const group of this.#open) {
      if (group.tellAtMs !== null && group.tellAtMs <= Math.min(nowMs, group.overAtMs)) {
        step.changed.add(group);
        step.notices.push(...notify(group, silence, nowMs));
      }
      if (group.overAtMs > nowMs) continue;
      step.changed.add(group);
      group.closedAtMs = group.overAtMs;
      group.tellAtMs = null;
      if (group.holds.length > 0) group.end = EXPIRED_END;
      // Only those who were notified of the start are notified of the end.
      if (group.told !== null) step.notices.push(noticeOf("over", { ...group, severity: group.told.severity }));
    }
    this.#open = this.#open.filter(({ closedAtMs }) => closedAtMs === null);
    return step;
  }

  /** A silence was ended early: silenced messages are checked again. */
  endSilences(nowMs: number): void {
    for (const group of this.#open) if (group.isSilenced && group.tellAtMs !== null) group.tellAtMs = nowMs;
  }

  take(event: FeedEvent, atMs: number, silence?: Silence): GroupingStep {
    const step = this.pass(atMs, silence);
    const signal = signalOf(event);
    if (signal === null || this.#joinHost(signal, event, atMs, step)) return step;
    if (event.kind === "server.state" && this.#isExplained(signal, atMs)) return step;
    const group = this.#find(signal, atMs, step) ?? this.#start(signal, event, atMs);
    if (group === undefined) return step;
    const { tellInMs, hostWaitMs = tellInMs } = signal;
    const waits = hostWaitMs !== undefined && this.#hasSeveralMachines();
    add(group, waits ? { ...signal, tellInMs: hostWaitMs } : signal, event, atMs);
    if (signal.explains !== undefined) this.#explain(group, signal.explains, atMs, step);
    step.changed.add(group);
    return step;
  }

  /** A symptom of a node that is down becomes a line of that node's incident, and causes no message. */
  #joinHost(signal: Signal, event: FeedEvent, atMs: number, step: GroupingStep): boolean {
    const node = signal.headline?.symptomOf;
    if (node === undefined) return false;
    const { threads, text, holds } = signal;
    // The incident lasts until the node's servers are back too. Some restart just after the node has returned.
    const isServerDown = event.kind === "server.state" && holds !== undefined;
    const host = this.#open.find((group) =>
      isServerDown ? holdsAt(group.explained, node, atMs) : group.holds.includes(`node:${node}`),
    );
    if (host === undefined) return false;
    add(host, isServerDown ? { threads, text, holds } : { threads: [], text }, event, atMs);
    step.changed.add(host);
    return true;
  }

  #isExplained({ subjects = [] }: Signal, atMs: number): boolean {
    return this.#open.some(({ explained }) => subjects.some((name) => holdsAt(explained, name, atMs)));
  }

  /** Merges the incidents that `main` explains, unless subscribers have been notified of them. */
  #explain(
    main: IncidentGroup,
    { name, forMs }: NonNullable<Signal["explains"]>,
    atMs: number,
    step: GroupingStep,
  ): void {
    main.explained[name] = forMs === null ? null : atMs + forMs;
    for (const other of this.#open) {
      const isSymptom = mainFindings(other).every(({ headline }) => headline.symptomOf === name);
      const isServerDown = other.headline.weight === SERVER_DOWN_WEIGHT && other.subjects.includes(name);
      if (other === main || other.told !== null || !(isSymptom || isServerDown)) continue;
      takeCauses(main, other);
      if (isSymptom) takeDownServers(main, other);
      other.closedAtMs = atMs;
      other.partOf = main.id;
      step.changed.add(other);
    }
    this.#open = this.#open.filter(({ closedAtMs }) => closedAtMs === null);
  }

  #find(signal: Signal, atMs: number, step: GroupingStep): IncidentGroup | undefined {
    const names = [...signal.threads, ...(signal.briefThreads ?? [])];
    const found = this.#open.filter(({ threads }) => names.some((name) => holdsAt(threads, name, atMs)));
    const notified = found.filter(({ told }) => told !== null);
    const main = notified.find(({ holds }) => holds.includes(signal.ends ?? "")) ?? notified[0] ?? found[0];
    if (main === undefined) return undefined;
    for (const other of found) {
      if (other === main || other.told !== null) continue;
      absorb(main, other);
      other.closedAtMs = atMs;
      other.partOf = main.id;
      step.changed.add(other);
    }
    this.#open = this.#open.filter(({ closedAtMs }) => closedAtMs === null);
    return main;
  }

  #start({ headline, severity = "notice" }: Signal, event: FeedEvent, atMs: number): IncidentGroup | undefined {
    if (headline === undefined) return undefined;
    const group: IncidentGroup = {
      id: String(event.number),
      headline,
      severity,
      event,
      threads: {},
      explained: {},
      holds: [],
      subjects: [],
      findings: [],
      occurrences: 0,
      replaced: [],
      blocked: [],
      causes: [],
      moreCauses: 0,
      openedAtMs: atMs,
      lastAtMs: atMs,
      tellAtMs: null,
      isSilenced: false,
      told: null,
      resolvedAtMs: null,
      overAtMs: atMs + OPEN_MAX_MS,
      end: "",
      closedAtMs: null,
      partOf: null,
    };
    this.#open.push(group);
    return group;
  }
}

/** Is the name there, and not only until before this time? */
const holdsAt = (names: Readonly<Record<string, number | null>>, name: string, atMs: number): boolean =>
  Object.hasOwn(names, name) && (names[name] ?? Number.POSITIVE_INFINITY) > atMs;

const noticeOf = (stage: NoticeStage, group: IncidentGroup): GroupNotice => ({
  stage,
  group,
  key:
    stage === "worse"
      ? `${group.id}:worse:${group.severity}:${group.told?.asks}:${group.told?.senders?.length}`
      : `${group.id}:${stage}`,
});

/** The message about the findings that are not silenced, if any. The others wait for their silences to end. */
function notify(group: IncidentGroup, silence: Silence, nowMs: number): GroupNotice[] {
  const news = newsOf(group, group.told, silence);
  if (news !== null) {
    const isAnnounced = (finding: Finding): boolean => isNews(finding, group.told) && silence(finding) === null;
    group.findings = group.findings.map((each) => (isAnnounced(each) ? { ...each, sinceMs: nowMs } : each));
    group.told = news.told;
  }
  group.tellAtMs = silencedUntil(unreported(group), silence);
  group.isSilenced = group.tellAtMs !== null;
  return news === null ? [] : [noticeOf(news.stage, { ...news.group, told: news.told })];
}

function joinNames(names: readonly string[], more: readonly string[]): string[] {
  return [...new Set([...names, ...more])].slice(0, NAMES_MAX);
}

function takeCauses(main: IncidentGroup, other: IncidentGroup): void {
  const causes = [...main.causes, ...other.causes].sort((one, next) => one.number - next.number);
  main.causes = causes.slice(0, CAUSES_MAX);
  main.moreCauses += other.moreCauses + causes.length - main.causes.length;
}

function takeDownServers(main: IncidentGroup, other: IncidentGroup): void {
  for (const thread of other.holds.filter((each) => each.startsWith("server:") && !main.holds.includes(each))) {
    main.holds.push(thread);
    main.threads[thread] = null;
  }
}

function absorb(main: IncidentGroup, other: IncidentGroup): void {
  takeCauses(main, other);
  addFindings(main, mainFindings(other));
  countOccurrences(main, other.headline.weight, other.occurrences);
  main.requests = requestsOf(main) + requestsOf(other);
  main.deadlines = { ...other.deadlines, ...main.deadlines };
  if (other.headline.weight > main.headline.weight) main.headline = other.headline;
  main.severity = highest([main.severity, other.severity]);
  if (main.told === null && other.tellAtMs !== null)
    main.tellAtMs = Math.min(main.tellAtMs ?? other.tellAtMs, other.tellAtMs);
  main.explained = { ...other.explained, ...main.explained };
  main.threads = { ...other.threads, ...main.threads };
  main.holds = [...new Set([...main.holds, ...other.holds])];
  main.subjects = joinNames(main.subjects, other.subjects);
  main.replaced = joinNames(main.replaced, other.replaced);
  main.blocked = joinNames(main.blocked, other.blocked);
}

/** To be called before the headline is replaced. */
function countOccurrences(group: IncidentGroup, weight: number, more: number): void {
  if (weight > group.headline.weight) group.occurrences = more;
  else if (weight === group.headline.weight) group.occurrences += more;
}

function count(group: IncidentGroup, { headline, holds, ends }: Signal, event: FeedEvent): void {
  if (headline !== undefined) countOccurrences(group, headline.weight, 1);
  if (ends !== undefined) delete group.deadlines?.[ends];
  if (event.kind !== "quarantine.added" || group.holds.includes(holds ?? "")) return;
  group.requests = requestsOf(group) + 1;
  if (holds === undefined || event.heldUntil === undefined) return;
  group.deadlines ??= {};
  group.deadlines[holds] = event.heldUntil;
}

function add(group: IncidentGroup, signal: Signal, event: FeedEvent, atMs: number): void {
  const { headline, severity, text, ends, holds, end, quietMs } = signal;
  count(group, signal, event);
  if (headline !== undefined) {
    const finding = { headline, severity: severity ?? "notice", subjects: signal.subjects ?? [], sinceMs: atMs };
    addFindings(group, [finding]);
    if (group.told !== null && headline.sender !== undefined && isNews(finding, group.told)) group.event = event;
  }
  if (headline !== undefined && headline.weight > group.headline.weight) {
    group.headline = headline;
    group.event = event;
  }
  if (severity !== undefined && rank(severity) > rank(group.severity)) group.severity = severity;
  if (text !== null) {
    if (group.causes.length < CAUSES_MAX) group.causes.push({ number: event.number, at: event.at, text });
    else group.moreCauses++;
  }
  for (const name of signal.threads) group.threads[name] = null;
  for (const name of signal.briefThreads ?? []) group.threads[name] ??= atMs + BRIEF_MS;
  group.subjects = joinNames(group.subjects, signal.subjects ?? []);
  group.replaced = joinNames(group.replaced, signal.replaced === undefined ? [] : [signal.replaced]);
  group.blocked = joinNames(group.blocked, signal.blocked ?? []);
  group.holds = group.holds.filter((each) => each !== ends && each !== holds);
  if (holds !== undefined) group.holds.push(holds);
  if (ends !== undefined && group.holds.length === 0) {
    group.event = event;
    // Resolved while silenced: there is nothing to send when the silence ends.
    if (group.isSilenced) group.tellAtMs = null;
  }
  if (end !== undefined) group.end = end;
  group.lastAtMs = atMs;
  group.resolvedAtMs = resolvedAfter(group, signal, atMs);
  if (group.holds.length > 0) group.overAtMs = group.openedAtMs + OPEN_MAX_MS;
  else if (quietMs !== undefined) group.overAtMs = atMs + quietMs;
  planMessage(group, signal, atMs);
}

function resolvedAfter(group: IncidentGroup, { ends, isVerdict, headline }: Signal, atMs: number): number | null {
  if (group.holds.length > 0) return null;
  if (ends !== undefined || isVerdict) return group.resolvedAtMs ?? atMs;
  return headline === undefined ? (group.resolvedAtMs ?? null) : null;
}

/** A new finding is checked against the silences soon, even if earlier findings wait for theirs to end. */
function planMessage(group: IncidentGroup, { tellInMs }: Signal, atMs: number): void {
  if (tellInMs === undefined || unreported(group).length === 0) return;
  const dueAtMs = atMs + (group.told === null ? tellInMs : WORSE_IN_MS);
  group.tellAtMs = Math.min(group.tellAtMs ?? dueAtMs, dueAtMs);
}
