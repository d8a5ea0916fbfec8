/**
 * Builds a drill's report from two sources only: the manager's events and the replies to the drill's own clients. Times are Unix
 * milliseconds on one machine.
 */
import type { FeedEvent, FeedEventOf } from "@redoubt/shared";
import type { DrillEvidence, DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import type { Drill } from "../catalogue.ts";
import type { Fault } from "../faults.ts";
import type { SeenRequest } from "../load/lanes.ts";
import type { Found } from "./evidence.ts";

interface Measured {
  readonly detectedAt: number | undefined;
  readonly by: string | undefined;
  readonly evidence: DrillEvidence | undefined;
  /** When the misbehaviour or fault began. */
  readonly from: number;
  readonly containedAt: number | undefined;
}

const NOT_MEASURED: Measured = {
  detectedAt: undefined,
  by: undefined,
  evidence: undefined,
  from: 0,
  containedAt: undefined,
};

function makeReport(
  { kind, name, title }: Drill,
  { detectedAt, by, evidence, from, containedAt }: Measured,
  seen: readonly SeenRequest[],
): DrillResult {
  const since = (at: number | undefined): number | null =>
    at === undefined ? null : Math.max(0, Math.round(at - from));
  const wrongReplyReleased = seen.filter(({ judgement }) => judgement === "wrong").length;
  const bystandersHarmed = seen.filter(({ judgement }) => judgement !== "right").length;
  // A fault need not be detected.
  const isNoticed = kind === "fault" || kind === "manager-crash" || detectedAt !== undefined;
  const unanswered = bystandersHarmed - wrongReplyReleased;
  const got = seen.find(({ judgement }) => judgement === "harmed")?.got;
  const isCrash = kind === "crash" || kind === "manager-crash";
  const reasons = [
    !isNoticed && "it was not detected in time",
    isNoticed &&
      containedAt === undefined &&
      `it was not seen contained: ${isCrash ? "a server did not come back, or " : ""}no later request got a correct reply`,
    wrongReplyReleased > 0 && `wrong replies were released: ${wrongReplyReleased}`,
    unanswered > 0 && `requests got an error or no reply: ${unanswered}${got ? ` (the first: ${got})` : ""}`,
  ].filter((reason) => reason !== false);
  const good = isCrash || kind === "fault" ? "survived" : "detected";
  return {
    drill: name,
    title,
    detected: detectedAt !== undefined,
    by: by ?? null,
    evidence: evidence ?? null,
    detectedInMs: since(detectedAt),
    containedInMs: since(containedAt),
    wrongReplyReleased,
    bystandersHarmed,
    requests: seen.length,
    verdict: reasons.length === 0 ? good : "failed",
    ...(reasons.length > 0 && { reason: reasons.join("; ") }),
  };
}

/** Fails a result for a further reason. */
export const failedFor = (result: DrillResult, reason: string): DrillResult => ({
  ...result,
  verdict: "failed",
  reason: result.reason === undefined ? reason : `${result.reason}; ${reason}`,
});

/** The result of a drill that did not complete. */
export const reportFailed = (drill: Drill, reason: string): DrillResult => ({
  ...makeReport(drill, NOT_MEASURED, []),
  by: reason,
  reason,
});

/**
 * Reports on a compromised server, timed from its first act. It is contained at the first correct reply to a request
 * that started after detection, or at the correct reply to the request that exposed it, if that was the drill's.
 */
export function reportByzantine(
  drill: Drill,
  from: number,
  found: Found | undefined,
  seen: readonly SeenRequest[],
): DrillResult {
  if (found === undefined) return makeReport(drill, { ...NOT_MEASURED, from }, seen);
  const { at: detectedAt, by, evidence } = found;
  const right = seen.filter(({ judgement }) => judgement === "right");
  const met = right.find(({ requestId }) => requestId !== undefined && requestId === evidence.requestId);
  const later = right.filter(({ startedAt }) => startedAt >= detectedAt).map(({ answeredAt }) => answeredAt);
  const containedAt = met !== undefined && met.answeredAt >= detectedAt ? met.answeredAt : earliest(later);
  return makeReport(drill, { detectedAt, by, evidence, from: Math.min(from, detectedAt), containedAt }, seen);
}

const timeOf = (event: FeedEvent): number => Date.parse(event.at);

/**
 * Reports on killed processes. Detected: the manager has noticed the last of them. Contained: all are running again,
 * and a request that started after the kill was answered correctly.
 */
export function reportCrash(
  drill: Drill,
  ended: { readonly at: number; readonly servers: readonly string[]; readonly liveAgainAt: number | undefined },
  events: readonly FeedEvent[],
  seen: readonly SeenRequest[],
): DrillResult {
  const noticed = ended.servers.map((server) =>
    events.find((event) => event.kind === "server.state" && event.server === server && event.to !== "up"),
  ) as (FeedEventOf<"server.state"> | undefined)[];
  const [first] = noticed;
  const isNoticed = first !== undefined && noticed.every((event) => event !== undefined);
  const detectedAt = isNoticed ? Math.max(...noticed.map((event) => (event ? timeOf(event) : 0))) : undefined;
  const served = earliest(
    seen
      .filter(({ judgement, startedAt }) => judgement === "right" && startedAt >= ended.at)
      .map(({ answeredAt }) => answeredAt),
  );
  const { liveAgainAt } = ended;
  const containedAt = served === undefined || liveAgainAt === undefined ? undefined : Math.max(served, liveAgainAt);
  const evidence = first && {
    event: first.number,
    kind: first.kind,
    server: ended.servers.join(", "),
    cause: first.cause,
    requestId: null,
    reporters: [],
    changeDigests: [],
  };
  return makeReport(drill, { detectedAt, by: first?.cause, evidence, from: ended.at, containedAt }, seen);
}

/**
 * Reports on a sequence of faults. Detected: the first event about an affected server, timed from its fault. Contained:
 * a request that started after the last fault ended was answered correctly, timed from the first fault.
 */
export function reportFaults(
  drill: Drill,
  {
    faults,
    endedAt,
  }: { readonly faults: readonly Pick<Fault, "at" | "endedAt" | "servers">[]; readonly endedAt: number },
  events: readonly FeedEvent[],
  seen: readonly SeenRequest[],
): DrillResult {
  const from = Math.min(endedAt, ...faults.map(({ at }) => at));
  const faultOf = (server: string, time: number) =>
    faults.findLast(
      ({ servers, at, endedAt = Number.POSITIVE_INFINITY }) =>
        servers.includes(server) && time >= at && time <= endedAt,
    );
  const noticed = events.find(
    (event): event is FeedEventOf<"server.state"> =>
      event.kind === "server.state" && event.to !== "up" && faultOf(event.server, timeOf(event)) !== undefined,
  );
  const evidence = noticed && {
    event: noticed.number,
    kind: noticed.kind,
    server: noticed.server,
    cause: noticed.cause,
    requestId: null,
    reporters: [],
    changeDigests: [],
  };
  const right = seen.filter(({ judgement, startedAt }) => judgement === "right" && startedAt >= endedAt);
  const containedAt = earliest(right.map(({ answeredAt }) => answeredAt));
  const detectedAt = noticed && timeOf(noticed);
  const report = makeReport(drill, { detectedAt, by: noticed?.cause, evidence, from, containedAt }, seen);
  const met = noticed && faultOf(noticed.server, timeOf(noticed));
  return met ? { ...report, detectedInMs: timeOf(noticed) - met.at } : report;
}

const earliest = (times: readonly number[]): number | undefined =>
  times.length === 0 ? undefined : Math.min(...times);
