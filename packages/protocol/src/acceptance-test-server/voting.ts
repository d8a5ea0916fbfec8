/**
 * Turns votes into verdicts (docs/internals/protocol.md §3, basic profile). Once t+1 replicas of every object cluster have named
 * the same change digest, one of them supplies the record and its starting versions, which are checked against the
 * digest. The verdict goes to the regulator, with the reply, and to the masters.
 */
import {
  type BatchSummary,
  copyOf,
  LIMITS,
  type LoggedAccess,
  type MemberAnswerMessage,
  type RecordMessage,
  type ServerName,
  unreachable,
  type Verdict,
} from "@redoubt/shared";
import { judgeBuiltIn } from "../built-in-verdicts.ts";
import { composeTest } from "../compose-test.ts";
import { put, send } from "../core.ts";
import { summarize } from "../digests.ts";
import { weakQuorum } from "../quorum.ts";
import { findRecordFlaw, hasRightInput, openSummary } from "../well-formed.ts";
import { ProvenVersions, startingVersions } from "./before.ts";
import { type Candidate, entryOf, type Stage, attestedAccesses, attestedSecrets } from "./candidates.ts";
import type { Engine, Step } from "./engine.ts";

const FETCH_RETRY_MS = 100;
/** Answers come later when many are outstanding, and retries at a fixed interval would then overload the replicas for good. */
const FETCH_RETRY_PER_OUTSTANDING_MS = 10;
const FETCH_RETRY_MAX_MS = 2_000;
const SEND_AGAIN_MS = 300;
const SENDS_MAX = 5;
/** Minimum interval between verdicts resent in response to a repeated vote. */
const ANSWER_SPACING_MS = 50;
/** Maximum accesses in one member's log for one ticket. */
const ACCESSES_MAX = 1_024;
/** Maximum fetches of an audited change's record. No decision ends an audit, and a single member can start one. */
const AUDIT_FETCHES_MAX = 50;
/** A change is given up after this many crashed tests. */
const TESTS_MAX = 3;

export function receiveVote(engine: Engine, step: Step, from: ServerName, message: MemberAnswerMessage): void {
  const { changeDigest } = message;
  const known = engine.candidates.get(changeDigest);
  const summary = known?.summary ?? openSingle(engine, message);
  if (!summary) return;
  const { clusters } = summary.terms;
  const isAhead = clusters.some((entry) => engine.epochs.isAhead(entry.epoch));
  if (!isAhead && !engine.epochs.isMember(clusters, from)) return;
  const candidate = known ?? engine.candidates.open(changeDigest, summary, from);
  if (!engine.candidates.keepSecrets(candidate, from, message.secrets ?? [])) return;
  candidate.voters.add(from);
  if (message.audit === true) candidate.isAudit = true;
  else candidate.isForMasters = true;
  const accesses = message.accesses?.slice(0, ACCESSES_MAX).filter(isAccess);
  if (accesses?.length) engine.candidates.keepAccesses(candidate, from, accesses);
  const { stage } = candidate;
  if (stage.kind === "voting") considerFetching(engine, step, candidate);
  else if (stage.kind === "tested" && step.now - (stage.againAt - SEND_AGAIN_MS) >= ANSWER_SPACING_MS)
    sendVerdict(engine, step, candidate, stage);
}

function openSingle({ dependencies }: Engine, message: MemberAnswerMessage): BatchSummary | undefined {
  const summary = openSummary(dependencies.hasher, copyOf(message.summary));
  return summary?.digest === message.changeDigest && summary.manifest.length === 1 ? summary : undefined;
}

const isAccess = ({ object, mode, granted }: LoggedAccess): boolean =>
  typeof object === "string" &&
  object.length <= LIMITS.objectNameBytesMax &&
  mode === "fetch" &&
  typeof granted === "boolean";

export function considerFetching(engine: Engine, step: Step, candidate: Candidate): void {
  const secrets = attestedSecrets(candidate, (voters) =>
    engine.epochs.isAttested(candidate.summary.terms.clusters, voters),
  );
  if (!secrets) return;
  const versions = new ProvenVersions(engine.dependencies.hasher);
  candidate.stage = { kind: "fetching", versions, secrets, asked: 0, againAt: step.now };
  engine.timed.add(candidate.digest);
  askForRecord(engine, step, candidate);
}

function askForRecord(engine: Engine, step: Step, candidate: Candidate): void {
  const { stage, digest } = candidate;
  if (stage.kind !== "fetching") return;
  const voters = [...candidate.voters];
  const voter = voters[stage.asked++ % voters.length];
  const waitMs = FETCH_RETRY_MS + FETCH_RETRY_PER_OUTSTANDING_MS * (engine.timed.size - 1);
  stage.againAt = step.now + Math.min(waitMs, FETCH_RETRY_MAX_MS);
  engine.checkAt = Math.min(engine.checkAt ?? stage.againAt, stage.againAt);
  if (voter !== undefined) put(step, send("state-replica", voter, { kind: "fetchRecord", digest }));
}

export function receiveRecord(engine: Engine, step: Step, from: ServerName, message: RecordMessage): void {
  const candidate = engine.candidates.get(message.digest);
  if (candidate?.stage.kind !== "fetching" || !candidate.voters.has(from)) return;
  const { record, before } = message;
  const { hasher } = engine.dependencies;
  if (!record || findRecordFlaw(record) || !hasRightInput(hasher, record)) return;
  if (summarize(hasher, [record]).digest !== candidate.digest) return;
  const { versions, secrets } = candidate.stage;
  versions.add(before, startingVersions(record));
  const fetched = attestedAccesses(candidate, weakQuorum(record.ticket.body.faultsTolerated));
  const test = composeTest(candidate.digest, record, versions, fetched);
  if (!test) return;
  candidate.stage = { kind: "testing", record };
  engine.timed.delete(candidate.digest);
  // An earlier regulator may have released it.
  const isPatient = ++candidate.tests === TESTS_MAX && record.ticket.body.regulatorEpoch < engine.epochs.regulatorEpoch;
  const verdict = judgeBuiltIn(engine.applications, test);
  if (verdict) candidateTested(engine, step, candidate.digest, verdict);
  else put(step, { ...test, secrets, ...(isPatient && { isPatient }) });
}

export function candidateTested(engine: Engine, step: Step, test: string, verdict: Verdict): void {
  const candidate = engine.candidates.get(test as Candidate["digest"]);
  if (candidate?.stage.kind !== "testing") return;
  const { record } = candidate.stage;
  if (verdict.kind === "unable" && candidate.tests < TESTS_MAX) {
    // The test's process crashed, so start again by fetching the record.
    candidate.stage = { kind: "voting" };
    considerFetching(engine, step, candidate);
    return;
  }
  const stage = { kind: "tested", record, verdict, sent: 0, againAt: 0 } satisfies Stage;
  candidate.stage = stage;
  sendVerdict(engine, step, candidate, stage);
}

function sendVerdict(
  engine: Engine,
  step: Step,
  candidate: Candidate,
  stage: Extract<Stage, { kind: "tested" }>,
): void {
  const { digest, summary } = candidate;
  const { record, verdict } = stage;
  const { requestId, attempt, replyDigest } = entryOf(candidate);
  stage.sent++;
  stage.againAt = step.now + SEND_AGAIN_MS;
  if (stage.sent < SENDS_MAX) engine.timed.add(digest);
  else engine.timed.delete(digest);
  engine.checkAt = Math.min(engine.checkAt ?? stage.againAt, stage.againAt);
  put(
    step,
    send("traffic-regulator", engine.epochs.regulator, {
      kind: "acceptance",
      requestId,
      attempt,
      changeDigest: digest,
      verdict,
      replyDigest,
      reply: record.reply,
      ...(verdict.kind === "fail" ? { reads: record.reads } : {}),
    }),
  );
  if (!candidate.isForMasters || summary.terms.readOnly) return;
  const changes = [{ digest, summary: summary.bytes, durable: false, notPassed: verdict.kind === "pass" ? [] : [0] }];
  for (const master of engine.masters) put(step, send("state-master", master, { kind: "report", changes }));
}

/** Retries unanswered fetches and verdicts. */
export function runCandidateTimers(engine: Engine, step: Step): void {
  if (engine.checkAt === undefined || step.now < engine.checkAt) return;
  engine.checkAt = undefined;
  for (const digest of [...engine.timed]) {
    const candidate = engine.candidates.get(digest as Candidate["digest"]);
    const stage = candidate?.stage;
    if (!candidate || (stage?.kind !== "fetching" && stage?.kind !== "tested")) {
      engine.timed.delete(digest);
    } else if (stage.againAt > step.now) {
      engine.checkAt = Math.min(engine.checkAt ?? stage.againAt, stage.againAt);
    } else if (stage.kind === "fetching") {
      if (candidate.isAudit && stage.asked >= AUDIT_FETCHES_MAX) engine.candidates.drop(candidate.digest);
      else askForRecord(engine, step, candidate);
    } else if (stage.kind === "tested") {
      sendVerdict(engine, step, candidate, stage);
      // Do not wait for a decision: a read gets none, and an audited change had it long ago.
      if (stage.sent >= SENDS_MAX && (candidate.isAudit || candidate.summary.terms.readOnly))
        engine.candidates.drop(candidate.digest);
    } else {
      unreachable(stage);
    }
  }
}
