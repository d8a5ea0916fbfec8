/**
 * Traces one request through the cluster by combining the regulator's logs and in-memory hops, the masters' decisions,
 * the replicas' journals, and the manager's quarantine and incident records. Metadata only. Nothing is guessed: what no
 * source can supply is reported as unknown.
 */
import type { ContractJson } from "@redoubt/application/internal";
import { GENESIS_OPERATION } from "@redoubt/protocol";
import { type RequestId, type RequestTraceSeen, stopText } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { TrafficView } from "../../overview/health/traffic.ts";
import type { HistorySearch } from "../history/search.ts";
import { summaryOf } from "../history/summary.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { StoredRequestStep } from "../../links/state-link.ts";
import { summaryOf as reviewSummaryOf } from "../../quarantine/review/evidence/standing.ts";
import type { Retention } from "../../cluster/retention/retention.ts";
import { droppedNote } from "../state-explorer/horizon.ts";
import { cancelRequest } from "./cancel-request.ts";
import { outcomeOf, toLogEntry } from "./log-entry.ts";
import { type LogSearch, type Logs, matchingEntries, PAGE_MAX, pageOfEntries } from "./log-search.ts";
import { faultOf, runsOf } from "./request-fault.ts";
import { answersOf, attemptOf, attemptsOf, hopsOf, testsKnown, testsOf } from "./request-hops.ts";
import { type Entry, recordsOf, text, traceOf } from "./request-records.ts";
import { objectsWritten, storedVersions, verifiedVersions } from "./request-versions.ts";
import type {
  DescribedHop,
  LogEntry,
  LogName,
  LogPage,
  RequestAttempt,
  RequestAttribution,
  RequestHistory,
} from "./types.ts";

interface RequestParts extends BaseParts<"database" | "regulator" | "state"> {
  readonly contract: ContractJson;
  readonly traffic: TrafficView;
}

export class Requests {
  readonly #parts: RequestParts;
  readonly #retention: Pick<Retention, "horizon">;
  readonly #history: Pick<HistorySearch, "ofRequest">;

  constructor(parts: RequestParts, retention: Pick<Retention, "horizon">, history: Pick<HistorySearch, "ofRequest">) {
    this.#history = history;
    this.#parts = parts;
    this.#retention = retention;
  }

  async show(requestId: RequestId): Promise<RequestHistory> {
    const { regulator, state } = this.#parts;
    const [found, decided, recorded] = await Promise.all([
      findInLogs(regulator, requestId),
      state.requestSteps(requestId),
      recordsOf(this.#parts.database, requestId),
    ]);
    const steps = decided?.steps;
    const keptFrom = decided?.kept.at == null ? null : new Date(decided.kept.at).toISOString();
    const dropped = droppedNote(this.#retention.horizon);
    const journalled = found.entry ? undefined : await this.#journalled(requestId, steps ?? []);
    if (found.entry === undefined && !journalled && !steps?.length && recorded.isEmpty)
      throw new AdministrationError("not-found", notFound(keptFrom) + dropped, "requestId");
    const log = found.log ?? (recorded.quarantined && !recorded.quarantined.hasRun ? "L1" : "L2");
    const review = log === "L1" ? recorded.quarantined : undefined;
    const entry = found.entry ?? journalled ?? {};
    const shown = toLogEntry(log, entry, 1);
    const trace = traceOf(entry) ?? recorded.trace;
    const verified = verifiedVersions(steps ?? []);
    const operation = shown.operation ?? recorded.quarantined?.operation ?? "unknown";
    const inputText = text(entry.inputText);
    const stored = await storedVersions(
      state,
      requestId,
      verified,
      objectsWritten(this.#parts.contract, verified, operation, inputText),
    );
    // A trace that began after a restart, or with the retry of a finished request, lacks the attempts.
    const traced = trace && attemptsOf(trace).length > 0 ? trace : undefined;
    const names = { regulator: regulator.name, client: shown.client ?? "the client" };
    const receivedAt = recorded.quarantined?.at ?? receivedAtOf(entry, trace, steps) ?? shown.at;
    return {
      asOf: new Date().toISOString(),
      requestId,
      operation,
      client: shown.client ?? recorded.quarantined?.client ?? "unknown",
      host: shown.host === "unknown" ? (recorded.quarantined?.host ?? hostOf(trace)) : shown.host,
      receivedAt,
      log,
      state: log === "L3" ? text(entry.state) : null,
      outcome: found.entry ? outcomeOf(log, entry) : "decided by the masters",
      summary: review?.summary ?? shown.summary,
      replyStatus: review?.replyStatus ?? shown.replyStatus,
      attempts: traced ? attemptsOf(traced) : attemptsKnown(entry, verified, receivedAt, recorded.attributions),
      hops: withSlots(trace ? hopsOf(trace, names) : hopsKnown(log, entry, receivedAt, names), steps ?? []),
      tests: traced ? testsOf(traced) : testsKnown(verified, recorded.attributions),
      versions: stored.versions,
      attributions: [...recorded.attributions],
      fault: faultOf({
        hops: trace?.hops ?? [],
        log,
        incidents: recorded.incidents,
        attributions: recorded.attributions,
        quarantined: recorded.quarantined,
      }),
      answers: trace ? answersOf(trace) : [],
      quarantine: recorded.quarantined ? recorded.quarantined.shown : null,
      runs: [...recorded.runs],
      verdict: verdictOf(log, entry, steps ?? []),
      trace: trace ?? null,
      unknown: unknownOf({
        found,
        steps,
        trace,
        silent: stored.silent,
        isDatabaseDown: recorded.isUnavailable,
        keptFrom,
      }),
    };
  }

  /** What the replicas' journals know of a verified request, in the form of a log entry. */
  async #journalled(requestId: RequestId, steps: readonly StoredRequestStep[]): Promise<Entry | undefined> {
    const slot = steps.findLast(({ decisions }) => decisions.some(({ kind }) => kind === "verified"))?.slot;
    const change = await this.#history.ofRequest(requestId, slot).catch(() => undefined);
    if (!change) return undefined;
    const { operation, principal: clientId, now: admittedAt, executionServer, attempt } = change;
    return { operation, clientId, admittedAt, executionServer, attempt, status: summaryOf(change).status };
  }

  cancel(requestId: RequestId, by: string): ReturnType<typeof cancelRequest> {
    return cancelRequest(this.#parts.regulator, requestId, by);
  }

  /** `internal` includes the cluster's genesis requests. */
  async log(request: {
    log: LogName;
    limit: number;
    before?: number | undefined;
    internal: boolean;
    client?: string | undefined;
  }): Promise<LogPage> {
    const { log, limit, before, internal, client } = request;
    const { regulator, traffic } = this.#parts;
    const { entries, counts } = await regulator.readLog(log, PAGE_MAX, undefined, client);
    traffic.takeLogs(counts);
    const total = client === undefined ? counts[log] : entries.length;
    // L3 arrives oldest first, the other logs newest first. The result is newest first, and numbers grow with time.
    const newestFirst = log === "L3" ? [...entries].reverse() : entries;
    const numbered = newestFirst.map((entry, index) => toLogEntry(log, entry, Math.max(1, total - index)));
    const isWanted = (entry: LogEntry): boolean =>
      (before === undefined || entry.number < before) && (internal || entry.operation !== GENESIS_OPERATION);
    const page = numbered.filter(isWanted).slice(0, limit);
    return { log, total, entries: log === "L1" ? await this.#withReviews(page) : page };
  }

  get #logs(): Logs {
    return { regulator: this.#parts.regulator, withReviews: (entries) => this.#withReviews(entries) };
  }

  /** The newest matching requests of one log, or of all three. `total` counts those returned. */
  async search(search: LogSearch): Promise<LogPage & { olderThan: number | null }> {
    const { entries, olderThan } = await pageOfEntries(this.#logs, search);
    const numbered = entries.map((entry, index) => ({ ...entry, number: entries.length - index }));
    return { log: search.log, total: entries.length, entries: numbered, olderThan };
  }

  /** The only request whose ID begins with these digits, in the regulator's logs or in the quarantine. */
  async find(idPrefix: string): Promise<{ requestId: string }> {
    const [logged, quarantined] = await Promise.all([
      matchingEntries(this.#logs, { log: "all", limit: 2, idPrefix }),
      this.#parts.database.answering((store) => store.quarantine.list({ idPrefix, limit: 2 })).catch(() => undefined),
    ]);
    const [requestId, other] = new Set(
      [...logged, ...(quarantined?.items ?? [])].flatMap((entry) => entry.requestId ?? []),
    );
    if (requestId === undefined)
      throw new AdministrationError("not-found", `No recent request ID starts with ${idPrefix}; use the full ID.`);
    if (other !== undefined)
      throw new AdministrationError("conflict", `Several request IDs start with ${idPrefix}; give more digits.`);
    return { requestId };
  }

  /** Only the manager knows every state of a review. The log stays readable while its database is down. */
  async #withReviews(entries: LogEntry[]): Promise<LogEntry[]> {
    const requestIds = entries.flatMap(({ requestId }) => requestId ?? []);
    const rows = await this.#parts.database.answering((store) => store.quarantine.getAll(requestIds)).catch(() => []);
    const summaries = new Map(rows.map((row) => [row.requestId, reviewSummaryOf(row)]));
    return entries.map((entry) => ({ ...entry, summary: summaries.get(entry.requestId ?? "") ?? entry.summary }));
  }
}

/** L2 stores no addresses, so the host is known only while the regulator keeps the request's trace in memory. */
const hostOf = (trace: RequestTraceSeen | undefined): string =>
  trace === undefined || trace.host === "" ? "unknown" : trace.host;

const notFound = (keptFrom: string | null): string =>
  keptFrom === null
    ? "No request with this ID was found."
    : `No request with this ID was found since ${keptFrom}. If it is older, it is older than the masters' retention window.`;

interface Found {
  readonly log: LogName | undefined;
  readonly entry: Entry | undefined;
  /** True if the regulator answered, even if it does not know the request. */
  readonly answered: boolean;
}

async function findInLogs(regulator: RegulatorLink, requestId: RequestId): Promise<Found> {
  const logs = ["L2", "L1", "L3"] as const;
  const pages = await Promise.all(logs.map((log) => regulator.readLog(log, 1, requestId).catch(() => undefined)));
  const index = pages.findIndex((page) => page?.entries[0] !== undefined);
  return {
    log: logs[index],
    entry: pages[index]?.entries[0],
    answered: pages.some((page) => page !== undefined),
  };
}

function receivedAtOf(
  entry: Entry,
  trace: RequestTraceSeen | undefined,
  steps: readonly StoredRequestStep[] | undefined,
): string | undefined {
  const [first] = steps ?? [];
  const at = entry.admittedAt ?? trace?.since ?? entry.at ?? first?.at;
  return typeof at === "number" && Number.isFinite(at) ? new Date(at).toISOString() : undefined;
}

/** Reconstructs the attempts from attributions, logs and decisions when the regulator has no trace. */
function attemptsKnown(
  entry: Entry,
  [verified]: RequestHistory["versions"],
  at: string,
  attributions: readonly RequestAttribution[],
): RequestAttempt[] {
  const failed = runsOf(attributions).map(attemptOf);
  const executionServer = text(entry.executionServer) ?? verified?.executionServer;
  const number = Number(entry.attempt ?? verified?.attempt ?? 1);
  if (executionServer === undefined || failed.some((attempt) => attempt.number === number)) return failed;
  return [
    ...failed,
    {
      number,
      kind: "attempt",
      executionServer,
      at,
      ms: null,
      epoch: verified?.epoch ?? null,
      testers: verified?.testers ?? [],
      members: [],
      alone: false,
      outcome: verified ? "verified" : "not known",
      tone: verified ? "good" : "plain",
      failure: null,
    },
  ];
}

function hopsKnown(
  log: LogName,
  entry: Entry,
  receivedAt: string,
  { regulator, client }: { readonly regulator: string; readonly client: string },
): DescribedHop[] {
  const hop = (at: string, event: string, detail: string): DescribedHop => ({
    at,
    ms: null,
    server: regulator,
    event,
    detail,
    attempt: null,
    tone: "plain",
  });
  const endedAt = typeof entry.at === "number" ? new Date(entry.at).toISOString() : undefined;
  const stop = { reason: String(entry.reason), check: String(entry.check) };
  const wasHeld = entry.hold !== undefined || stop.reason === "rule";
  return [
    hop(receivedAt, "received", `from ${client}`),
    ...(endedAt !== undefined && log === "L2"
      ? [{ ...hop(endedAt, "answered", `${String(entry.status ?? "")}, verified`), tone: "good" as const }]
      : []),
    ...(endedAt !== undefined && log === "L1"
      ? [
          {
            ...hop(endedAt, wasHeld ? "held" : "rejected", `it ${stopText(stop)}`),
            tone: wasHeld ? "warn" : "bad",
          } as const,
        ]
      : []),
  ];
}

/** Adds the masters' decisions and their slots to the hop at which each arrived, or as separate hops. */
export function withSlots(hops: readonly DescribedHop[], steps: readonly StoredRequestStep[]): DescribedHop[] {
  const merged = hops.map((hop) => ({ ...hop }));
  for (const { slot, at, decisions } of steps)
    for (const decision of decisions) {
      const arrival = merged.find((hop) => hop.server === "state masters" && hop.event === decision.kind);
      const testers = decision.kind === "verified" && decision.testers.length > 0 ? decision.testers : undefined;
      const detail = `in slot ${slot}${testers ? `; counted the tests of ${testers.join(", ")}` : ""}`;
      if (arrival) arrival.detail = `${arrival.detail}, ${detail}`;
      else
        merged.push({
          at: new Date(at).toISOString(),
          ms: null,
          server: "state masters",
          event: decision.kind,
          detail,
          attempt: null,
          tone: decision.kind === "verified" ? "good" : "plain",
        });
    }
  // Hops timed by the same clock keep their order; the others are placed by timestamp.
  return merged.sort(
    (left, right) =>
      Date.parse(left.at) - Date.parse(right.at) || (left.ms === null || right.ms === null ? 0 : left.ms - right.ms),
  );
}

function verdictOf(log: LogName, entry: Entry, steps: readonly StoredRequestStep[]): string | null {
  if (log === "L1") return text(entry.detail) ?? text(entry.problem);
  const isVerified = steps.some(({ decisions }) => decisions.some(({ kind }) => kind === "verified"));
  return isVerified ? "verified" : null;
}

/** Explains what could not be determined, and why. */
export function unknownOf(known: {
  readonly found: Pick<Found, "entry" | "answered">;
  readonly steps: readonly unknown[] | undefined;
  readonly trace: RequestTraceSeen | undefined;
  /** Replicas were asked, and none answered. */
  readonly silent: boolean;
  /** The manager's own database did not answer. */
  readonly isDatabaseDown: boolean;
  /** The start of the masters' retention window; null if they still have all decisions. */
  readonly keptFrom?: string | null;
}): string[] {
  const { found, steps, trace, silent, isDatabaseDown, keptFrom = null } = known;
  const sentences: string[] = [];
  if (!found.answered)
    sentences.push("The traffic regulator did not answer: client, host, attempts and answers may be missing.");
  else if (!found.entry)
    sentences.push("It has left the regulator's logs: its host and its response are no longer there.");
  if (found.answered && trace === undefined)
    sentences.push(
      "It has no timeline. The regulator keeps one for the newest requests only, and none for those stopped at admission.",
    );
  if (trace?.hops[0]?.kind === "restored")
    sentences.push("The regulator has restarted since its admission: what happened before that is not known.");
  if (trace !== undefined && trace.omitted > 0) sentences.push(`${trace.omitted} hops in the middle were not kept.`);
  if (steps === undefined) sentences.push("No state master answered: verified versions and slots may be missing.");
  if (steps?.length === 0 && keptFrom !== null)
    sentences.push(
      `The masters keep full records since ${keptFrom}. If this request is older than their retention window, its versions and slots are no longer known.`,
    );
  if (isDatabaseDown)
    sentences.push("The manager's database is unavailable: quarantine and fault details may be missing.");
  if (silent) sentences.push("No state replica answered in time, so their stored versions are not shown.");
  return sentences;
}
