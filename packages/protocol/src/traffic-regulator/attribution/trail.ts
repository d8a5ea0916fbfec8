/**
 * Records each attempt and shadow run of a failing request until attribution is complete: who ran it, how replicas and
 * testers voted, and what was signed. The record becomes the evidence for the verdict (docs/internals/protocol.md §6). Its size
 * is bounded whatever servers send, and no decision depends on it.
 */
import type { AttributionEvidence, AttributionRun } from "@redoubt/shared";
import { type Attempt, note, type PendingRequest } from "../logs/index.ts";
import type { ShadowJudgement } from "./attribution.ts";
import type { ShadowRun } from "./shadow-runs/registry.ts";
import type { AttributionContext } from "./state.ts";

const RUNS_MAX = 24;
const DETAIL_MAX = 500;
const VOICES_MAX = 16;

type ConcludedShadow = Exclude<ShadowJudgement, { readonly kind: "pending" }>;
type Finding = Pick<AttributionRun, "outcome" | "check" | "detail">;

type Clock = Pick<AttributionContext, "step">;

export function noteRun(request: PendingRequest, run: AttributionRun): void {
  request.trail.push({ ...run, detail: run.detail.slice(0, DETAIL_MAX) });
  if (request.trail.length > RUNS_MAX) request.trail.splice(1, 1);
}

/** Records an attempt that failed, or whose worker or process crashed. */
export function noteAttempt(regulator: Clock, request: PendingRequest, attempt: Attempt, finding: Finding): void {
  const { server, incarnation, number, epoch, votes, acceptance, divergence, startedAt } = attempt;
  const kept = request.trail.findIndex(({ kind, attempt: known }) => kind === "attempt" && known === number);
  if (kept >= 0) request.trail.splice(kept, 1);
  noteRun(request, {
    kind: "attempt",
    attempt: number,
    server,
    incarnation,
    epoch,
    at: Math.trunc(regulator.step.wall),
    lastedMs: Math.round(regulator.step.now - startedAt),
    ...finding,
    members: [...votes].slice(0, VOICES_MAX).map(([member, { changeDigest, verdict }]) => ({
      server: member,
      digest: changeDigest,
      verdict: verdict?.kind ?? null,
    })),
    acceptance: [...(acceptance ?? [])].slice(0, VOICES_MAX).map(([tester, { changeDigest, verdict }]) => ({
      server: tester,
      digest: changeDigest,
      verdict: verdict.kind,
    })),
    signed: [...(divergence?.signed ?? [])].slice(0, VOICES_MAX),
  });
}

/** Records a finished shadow run. */
export function noteShadowRun(regulator: Clock, run: ShadowRun, judgement: ConcludedShadow): void {
  const { server, incarnation, votes, order, request } = run;
  const { attempt, clusters } = order.ticket.body;
  noteRun(request, {
    kind: "shadow-run",
    attempt,
    server,
    incarnation,
    epoch: clusters[0]?.epoch ?? 0,
    at: Math.trunc(regulator.step.wall),
    lastedMs: Math.round(regulator.step.now - run.startedAt),
    ...findingOf(judgement),
    members: [...votes].slice(0, VOICES_MAX).map(([tester, { verdict, resultDigest }]) => ({
      server: tester,
      digest: resultDigest,
      verdict: verdict.kind,
    })),
    acceptance: [],
    signed: [],
  });
}

/** Adds the judgement to the request's trace, so that administrators see it immediately. */
export function noteJudgement(
  regulator: AttributionContext,
  { request, server, order }: ShadowRun,
  judgement: ShadowJudgement,
): void {
  if (judgement.kind === "pending") return;
  const { attempt } = order.ticket.body;
  note(regulator, request, {
    kind: "shadowEnded",
    attempt,
    server,
    judgement: judgement.kind,
    detail: detailOf(judgement),
  });
}

function detailOf(judgement: ShadowJudgement): string {
  switch (judgement.kind) {
    case "malformed":
      return `${judgement.check}: ${judgement.detail}`;
    case "untestable":
      return judgement.detail;
    case "inconclusive":
      return judgement.why;
    default:
      return "";
  }
}

function findingOf(judgement: ConcludedShadow): Finding {
  switch (judgement.kind) {
    case "innocent":
      return { outcome: "passed", check: "", detail: "" };
    case "malformed":
      return { outcome: "failed", check: judgement.check, detail: judgement.detail };
    case "untestable":
      return { outcome: "inconclusive", check: "acceptance-test-ended", detail: judgement.detail };
    case "inconclusive":
      return { outcome: "inconclusive", check: judgement.why, detail: "" };
  }
}

export const NO_EVIDENCE: AttributionEvidence = { runs: [], strikes: [] };

export const evidenceOf = ({ trail, strikes }: PendingRequest): AttributionEvidence => ({
  runs: trail.map((run) => ({ ...run })),
  strikes: [...strikes].slice(0, RUNS_MAX).map(([process, kind]) => ({ process, kind })),
});
