/** Builds the evidence for a quarantine review from the request's record and its context. */
import { type ContractJson, operationOf } from "@redoubt/application/internal";
import type { ManagerStore, QuarantineBrief, QuarantineRow } from "@redoubt/database";
import { quarantineReasonOf } from "@redoubt/protocol";
import { findings, isDecided, stopText } from "@redoubt/shared";
import type { BaseParts } from "../../links/base-parts.ts";
import type { StateLink } from "../../links/state-link.ts";
import { type DeclaredChanges, declaredChanges } from "./evidence/declared-changes.ts";
import { differenceOf } from "./difference.ts";
import { conclusionOf, type Evidence, evidenceOf } from "./finding.ts";
import {
  claimOf,
  lastStepOf,
  notesOf,
  returnOf,
  runIdOf,
  stateOf,
  stateTitleOf,
  summaryOf,
} from "./evidence/standing.ts";
import type { LaterRun, QuarantineItem, QuarantineSummary, ReviewOutcome, SimilarRequest } from "./types.ts";

const SIMILAR_MAX = 20;

export function toSummary(row: QuarantineBrief): QuarantineSummary {
  return {
    requestId: row.requestId,
    operation: row.operation,
    title: row.title,
    client: row.client ?? "unknown",
    clientName: null,
    host: row.host,
    reason: quarantineReasonOf(row.reason),
    check: row.check,
    at: row.at.toISOString(),
    state: stateOf(row),
    stateTitle: stateTitleOf(row),
    runId: runIdOf(row),
    summary: summaryOf(row),
    severity: row.severity === "high" ? "high" : "low",
    claimedBy: claimOf(row),
    onQuarantine: row.held ? "hold" : "reject",
    heldUntil: heldUntil(row),
    payloadKey: row.payloadKey,
    finding: findings.find((finding) => finding === row.finding) ?? "unproved",
    signature: row.signatureGroup,
  };
}

const heldUntil = ({ held, expiresAt, state }: QuarantineBrief): string | null =>
  held && !isDecided(state) ? (expiresAt?.toISOString() ?? null) : null;

/** A hold ends with a rejection, or with the reply of the request's run. */
export function replyStatusOf(row: QuarantineRow, statusOfRun: number | null): number | null {
  if (row.held && row.state === "released") return statusOfRun;
  if (row.held) return isDecided(row.state) ? 403 : 202;
  const { status, blamed } = evidenceOf(row);
  return blamed ? 403 : status;
}

export const receivedAtOf = (row: QuarantineRow): string =>
  new Date(evidenceOf(row).admittedAt ?? row.at).toISOString();

export async function laterRunOf(store: ManagerStore, row: QuarantineBrief): Promise<LaterRun | null> {
  const run = await store.reviewJobs.runOf(row.requestId);
  const runsAs = runIdOf(row) ?? run?.runsAs ?? null;
  if (runsAs === null) return null;
  if (run?.runsAs !== runsAs) return { runsAs, outcome: "unknown", replyStatus: null, by: row.decidedBy, at: null };
  const { outcome, replyStatus, job } = run;
  return { runsAs, outcome: outcome as ReviewOutcome, replyStatus, by: job.by, at: job.at.toISOString() };
}

export interface ItemParts extends BaseParts<"cluster" | "database" | "state"> {
  readonly contract: ContractJson;
}

export async function quarantineItem(
  parts: ItemParts,
  row: QuarantineRow,
): Promise<Omit<QuarantineItem, "consequences" | "samePayload" | "isSanctioned" | "offendingFields">> {
  const { contract } = parts;
  const evidence = evidenceOf(row);
  const payload = await parts.database.answering((store) => store.quarantine.payload(row.requestId));
  const text = payload ? Buffer.from(payload).toString("utf8") : "";
  const operation = operationOf(contract, row.operation);
  const [run, origin] = await parts.database.answering((store) =>
    Promise.all([laterRunOf(store, row), store.quarantine.originOf(row.requestId)]),
  );
  const now = Date.parse(receivedAtOf(row));
  const declared = declaredChanges(contract, { ...row, principal: row.client ?? "", now, inputText: text });
  return {
    ...toSummary({ ...row, check: evidence.check }),
    asOf: new Date().toISOString(),
    conclusion: conclusionOf(row),
    difference: differenceOf(evidence),
    replyStatus: replyStatusOf(row, run?.replyStatus ?? null),
    run,
    runOf: origin?.requestId ?? null,
    verdict: {
      sentence: verdictSentence(row, evidence),
      at: row.at.toISOString(),
      source: quarantineReasonOf(row.reason),
    },
    request: {
      method: operation?.route?.method ?? "POST",
      route: operation?.route?.path ?? `/v1/operations/${row.operation}`,
      principal: row.client ?? "unknown",
      host: row.host,
      hostNote: hostNote(parts, row.host),
      receivedAt: receivedAtOf(row),
      sizeBytes: Buffer.byteLength(text),
      contentType: "application/json",
    },
    did: {
      executionServer: evidence.executionServer === "" ? null : evidence.executionServer,
      attempts: row.attempt,
      objects: await objectsOf(parts, row, declared?.objects ?? [], evidence.executionServer !== ""),
      others: declared?.others ?? null,
    },
    history: await historyOf(parts, row),
    replay: replayOf(row, evidence),
    who: whoOf(row),
  };
}

export function verdictSentence({ reason }: QuarantineRow, { check, detail }: Evidence): string {
  if (check === "request-cancelled" && detail.startsWith("cancelled by ")) return `It had no effect, and was ${detail}`;
  // For a rule, the detail is of interest only if its expression failed.
  const why = detail === "" || detail.startsWith("held for review") ? "" : `: ${detail}`;
  return `It ${stopText({ reason, check })}${why}`;
}

function hostNote({ cluster }: ItemParts, host: string): string | null {
  if (cluster.nodes.some(({ address }) => address === host)) return "This is the address of a node of the cluster.";
  if (host === "127.0.0.1" || host.startsWith("127.0."))
    return "This is the machine's own address, which all local callers share. It is never blocked.";
  return null;
}

type Touched = QuarantineItem["did"]["objects"];

/** The most objects for which replicas are asked what the request wrote. */
const OBJECTS_ASKED_MAX = 16;

/** The objects that the operation declares for this input, with the versions that the request's execution stored. */
async function objectsOf(
  parts: ItemParts,
  row: QuarantineRow,
  objects: DeclaredChanges["objects"],
  wasExecuted: boolean,
): Promise<Touched> {
  const declared = objects.map((object) => ({ ...object, allowed: true, versions: [] }));
  if (!wasExecuted) return declared;
  return Promise.all(
    declared.map(async (object, index) =>
      index < OBJECTS_ASKED_MAX && object.mode === "written"
        ? { ...object, versions: await versionsLeft(parts, object.object, row.requestId) }
        : object,
    ),
  );
}

/** The request's versions on the replicas that respond. All are aborted, because none was verified. */
async function versionsLeft(
  { state }: ItemParts,
  object: string,
  requestId: string,
): Promise<Touched[number]["versions"]> {
  return versionsOfRequest(await state.describeRecent(object), requestId);
}

/** Pure. */
export function versionsOfRequest(
  described: Awaited<ReturnType<StateLink["describe"]>>,
  requestId: string,
): Touched[number]["versions"] {
  const versions = new Map<string, Touched[number]["versions"][number]>();
  for (const { server, versions: held } of described) {
    for (const version of held) {
      if (version.requestId !== requestId) continue;
      const { number, epoch, status, c1 } = version;
      const known = versions.get(`${number}.${epoch}`) ?? { number, epoch, status, c1: [] };
      known.c1.push({ server, c1 });
      versions.set(`${number}.${epoch}`, known);
    }
  }
  return [...versions.values()].sort((left, right) => left.number - right.number || left.epoch - right.epoch);
}

async function historyOf({ database }: ItemParts, row: QuarantineRow): Promise<QuarantineItem["history"]> {
  const { signatureGroup, payloadKey } = row;
  const alike = signatureGroup === null ? { payloadKey } : { signatureGroup };
  const [byHost, byClient, bySignature] = await database.answering((store) =>
    Promise.all([
      store.quarantine.list({ host: row.host, limit: SIMILAR_MAX }),
      store.quarantine.list({ ...(row.client === null ? {} : { client: row.client }), limit: SIMILAR_MAX }),
      store.quarantine.list({ ...alike, limit: SIMILAR_MAX }),
    ]),
  );
  const similar = new Map<string, SimilarRequest>();
  const note = (items: readonly QuarantineRow[], relation: SimilarRequest["relation"]): void => {
    for (const item of items) {
      if (item.requestId === row.requestId || similar.has(item.requestId)) continue;
      const { requestId, operation, at, state: outcome, stateTitle } = toSummary(item);
      similar.set(requestId, { requestId, operation, at, relation, outcome, stateTitle });
    }
  };
  note(bySignature.items, signatureGroup === null ? "same payload" : "same signature");
  note(byHost.items, "same host");
  if (row.client !== null) note(byClient.items, "same client");
  return {
    sameSignature: signatureGroup === null ? 0 : Math.max(0, bySignature.total - 1),
    sameHost: Math.max(0, byHost.total - 1),
    sameClient: row.client === null ? 0 : Math.max(0, byClient.total - 1),
    similar: [...similar.values()].slice(0, SIMILAR_MAX),
  };
}

/** The last conclusive shadow run. A request that a signature blocked has none. */
function replayOf(row: QuarantineRow, { hops, check }: Evidence): QuarantineItem["replay"] {
  const runs = hops.flatMap((hop) => (hop.kind === "shadowEnded" && hop.judgement !== "inconclusive" ? [hop] : []));
  const last = runs.at(-1);
  if (!last) return null;
  const [outcome, words] = SHADOW_OUTCOMES[last.judgement];
  const servers = [...new Set(runs.map(({ server }) => server))];
  return {
    outcome: last.judgement === "malformed" && row.reason === "crash" ? "crashed again" : outcome,
    executionServer: servers.join(", "),
    check: last.judgement === "malformed" ? check : null,
    sentence: `Run again alone, on the same versions, on ${servers.join(" and ")}: ${words}. ${last.detail}`.trim(),
  };
}

const SHADOW_OUTCOMES = {
  innocent: ["passed", "it passed"],
  malformed: ["failed again", "it failed again"],
  untestable: ["not run", "its acceptance test could not be run"],
  inconclusive: ["not run", "it was inconclusive"],
} as const;

export function whoOf(row: QuarantineBrief): QuarantineItem["who"] {
  const claimedBy = claimOf(row);
  const step = lastStepOf(row);
  return {
    claimedBy,
    claimedUntil: claimedBy === null ? null : (row.claimedUntil?.toISOString() ?? null),
    releaseRequestedBy: row.releaseRequestedBy,
    decidedBy: row.decidedBy,
    decidedAt: row.decidedAt?.toISOString() ?? null,
    decisionReason: row.decisionNote ?? (step?.verb === row.state ? step.reason : null),
    deadline: heldUntil(row),
    returned: returnOf(row),
    notes: notesOf(row),
  };
}
