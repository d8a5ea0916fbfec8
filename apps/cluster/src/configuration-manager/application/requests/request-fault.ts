/**
 * Determines who was at fault for a request's failures, and on what evidence: attributions, hops, the quarantine record
 * and incidents. Pure.
 */
import { checkTitle, type Finding, isDrill, type RequestHop } from "@redoubt/shared";
import type { HopTone, RequestAttribution, RequestFault } from "./types.ts";

/** The manager's records; each may be missing. */
export interface FaultSources {
  readonly hops: readonly RequestHop[];
  readonly log: "L1" | "L2" | "L3";
  readonly quarantined:
    | {
        readonly finding: Finding;
        /** As on the page of its review. */
        readonly conclusion: string;
        readonly reason: string;
        readonly check: string;
        readonly detail: string;
        readonly executionServer: string;
      }
    | undefined;
  readonly attributions: readonly RequestAttribution[];
  readonly incidents: readonly IncidentOfRequest[];
}

export interface IncidentOfRequest {
  readonly incidentId: string;
  readonly title: string;
  readonly subject: string;
  readonly openedAt: string;
  readonly closedAt: string | null;
  /** Newest line last. */
  readonly lines: readonly string[];
}

type Evidence = RequestFault["evidence"][number];
type Verdict = Pick<RequestFault, "guilty" | "sentence">;

export function faultOf(sources: FaultSources): RequestFault | null {
  const evidence = evidenceOf(sources);
  const incidents = sources.incidents.map(({ lines: _lines, ...incident }) => incident);
  if (evidence.length === 0 && incidents.length === 0 && !sources.quarantined && sources.attributions.length === 0)
    return null;
  return { ...verdictOf(sources), evidence, incidents };
}

function verdictOf(sources: FaultSources): Verdict {
  const { log, quarantined, attributions } = sources;
  if (quarantined) {
    const isAtFault = quarantined.finding === "attack" && !isDrill(quarantined);
    return { guilty: isAtFault ? "request" : "nobody", sentence: quarantined.conclusion };
  }
  const last = attributions.at(-1);
  if (last) return attributed(last);
  const convicted = convictedOf(sources);
  if (convicted.length > 0) return { guilty: "execution-server", sentence: wereAtFault(convicted) };
  if (log === "L3") return { guilty: "undecided", sentence: "Something failed; fault attribution is in progress." };
  return { guilty: "nobody", sentence: "Something failed, and nobody was found at fault." };
}

const wereAtFault = (servers: readonly string[]): string =>
  `${servers.join(" and ")} ${servers.length === 1 ? "was" : "were"} at fault: the same request passed elsewhere.`;

function attributed({ guilty, servers, check, detail }: RequestAttribution): Verdict {
  const names = [...new Set(servers.map(({ server }) => server))].sort();
  const sentences: Record<RequestAttribution["guilty"], string> = {
    request: `The request is malformed: it failed “${checkTitle(check)}”.`,
    "execution-server": wereAtFault(names.length === 0 ? ["The execution server"] : names),
    "state-replica": `${names.join(" and ")} stored different data from the others: ${detail}`,
    "acceptance-test-server": `${names.join(" and ")} returned a different verdict from the others: ${detail}`,
    "acceptance-test":
      "The acceptance test itself seems to be wrong: no client is blocked and no signature is learned.",
    network: "Messages were late or lost, or the fault cannot be attributed.",
  };
  return { guilty, sentence: sentences[guilty] };
}

function convictedOf({ hops, incidents }: FaultSources): string[] {
  const byHops = hops.flatMap((hop) => (hop.kind === "convicted" ? [hop.server] : []));
  const byIncidents = incidents.flatMap(({ subject, lines }) =>
    lines.some((line) => line.startsWith("convicted")) ? [subject] : [],
  );
  return [...new Set([...byHops, ...byIncidents])].sort();
}

/** Uses the first available of: the regulator's hops, its attribution evidence, the manager's own records. */
function evidenceOf({ hops, quarantined, attributions, incidents }: FaultSources): Evidence[] {
  const seen = hops.flatMap(evidenceOfHop);
  if (seen.length > 0) return seen;
  const ofRuns = runsOf(attributions).map(({ kind, attempt, server, outcome, check, detail }) =>
    line(server, runWords({ kind, attempt, outcome, check, detail }), outcome === "passed" ? "good" : "bad"),
  );
  if (ofRuns.length > 0) return ofRuns;
  const noted = incidents.flatMap(({ subject, lines }) => lines.map((text) => line(subject, text, "warn")));
  if (!quarantined || quarantined.detail === "" || quarantined.finding === "rule") return noted;
  return [
    line(quarantined.executionServer, quarantined.detail, quarantined.finding === "attack" ? "bad" : "warn"),
    ...noted,
  ];
}

function evidenceOfHop(hop: RequestHop): Evidence[] {
  switch (hop.kind) {
    case "failed":
      return [line(hop.server, `Attempt ${hop.attempt} failed “${checkTitle(hop.check)}”: ${hop.detail}`, "bad")];
    case "shadowEnded":
      return [line(hop.server, shadowWords(hop), SHADOW_TONES[hop.judgement])];
    case "convicted":
      return [line(hop.server, `Confirmed faulty: ${hop.evidence}`, "bad")];
    default:
      return [];
  }
}

type Run = RequestAttribution["evidence"]["runs"][number];

/** The attempts and shadow runs of all attributions, deduplicated: a later attribution repeats earlier runs. */
export function runsOf(attributions: readonly RequestAttribution[]): Run[] {
  const runs = new Map(attributions.flatMap(({ evidence }) => evidence.runs.map((run) => [run.attempt, run] as const)));
  return [...runs.values()].sort((left, right) => left.attempt - right.attempt);
}

function runWords({
  kind,
  attempt,
  outcome,
  check,
  detail,
}: Pick<Run, "kind" | "attempt" | "outcome" | "check" | "detail">): string {
  const name = kind === "shadow-run" ? `Shadow run ${attempt}` : `Attempt ${attempt}`;
  const words = {
    failed: `failed “${checkTitle(check)}”`,
    inside: "ran in a process that exited",
    passed: "passed",
    inconclusive: "was inconclusive",
  }[outcome];
  return `${name} ${words}${detail === "" ? "" : `: ${detail}`}`;
}

const line = (server: string, text: string, tone: HopTone): Evidence => ({ server, text, tone });

const SHADOW_TONES = { innocent: "good", malformed: "bad", untestable: "warn", inconclusive: "warn" } as const;

function shadowWords({ attempt, judgement, detail }: Extract<RequestHop, { kind: "shadowEnded" }>): string {
  const words = {
    innocent: "passed here",
    malformed: "failed here too",
    untestable: "could not be tested",
    inconclusive: "was inconclusive",
  }[judgement];
  return `Shadow run ${attempt} ${words}${detail === "" ? "" : `: ${detail}`}`;
}
