/** Turns verdicts, failure reports and exited processes into the outcomes of dry runs. Nobody is blamed for any of them. */
import type { DryRunVerdict, ExecutionFailedMessage, ServerName, ShadowVerdictMessage } from "@redoubt/shared";
import type { Hasher, Sender } from "../../../core.ts";
import { digestText } from "../../../digests.ts";
import type { AttributionContext } from "../state.ts";
import type { DryRun } from "./registry.ts";

const ATTEMPTS_MAX = 4;
const DETAIL_MAX = 2_000;

type Inconclusive = Extract<DryRunVerdict, { kind: "inconclusive" }>;

/** Queues the run again, or ends it as inconclusive after too many attempts. */
export function retryDryRun(
  { attribution: { dryRuns }, step }: AttributionContext,
  run: DryRun,
  why: Inconclusive["why"],
  detail: string,
): void {
  if (run.attempts >= ATTEMPTS_MAX) {
    dryRuns.finish(run, { kind: "inconclusive", why, detail }, step.now);
    return;
  }
  dryRuns.remove(run);
  dryRuns.queue.add(run);
  dryRuns.wakeAt = step.now;
}

export function onDryRunVerdict(regulator: AttributionContext, from: Sender, message: ShadowVerdictMessage): void {
  const { dryRuns } = regulator.attribution;
  const run = dryRuns.active.get(message.run);
  const attempt = run?.attempt;
  if (!run || attempt?.server !== message.executionServer || attempt.ticketDigest !== message.ticketDigest) return;
  const { testers } = attempt.message.ticket.body;
  const earlier = attempt.votes.get(from.server)?.message.verdict;
  // A tester that was unable tests again when the result is resent.
  if (!testers.includes(from.server) || (earlier && earlier.kind !== "unable")) return;
  const key = keyOf(regulator.dependencies.hasher, message);
  attempt.votes.set(from.server, { key, message });
  const agreeing = testers.filter((tester) => attempt.votes.get(tester)?.key === key);
  if (agreeing.length >= attempt.needed) dryRuns.finish(run, verdictOf(message), regulator.step.now, agreeing);
  else if (attempt.votes.size === testers.length)
    retryDryRun(regulator, run, "disagreement", "the testers did not agree on a verdict");
}

/** Covers the reply and the writes too, so that one lying tester cannot show a reviewer something else. */
const keyOf = (hasher: Hasher, { verdict, resultDigest, result }: ShadowVerdictMessage): string =>
  digestText(
    hasher,
    "dry-run-vote",
    JSON.stringify([
      verdict.kind,
      verdict.kind === "fail" ? verdict.check : "",
      resultDigest,
      result && [result.reply, result.omittedWrites],
      result?.writes.map(({ object, before, after }) => [object, before, after]),
      result?.reads?.map(({ object, number, epoch, c1 }) => [object, number, epoch, c1]),
    ]),
  );

function verdictOf({ verdict, result }: ShadowVerdictMessage): DryRunVerdict {
  const shown = result ? { result } : {};
  if (verdict.kind === "pass") return { kind: "passed", ...shown };
  const detail = verdict.detail.slice(0, DETAIL_MAX);
  if (verdict.kind === "fail") return { kind: "failed", check: verdict.check, detail, ...shown };
  return { kind: "inconclusive", why: "untestable", detail };
}

const OUTCOME_OF_FAILURE = {
  crash: "crashed",
  timeout: "timedOut",
  cpu: "timedOut",
  thrown: "threw",
  oversize: "oversize",
} as const;

export function onDryRunFailed(regulator: AttributionContext, from: Sender, message: ExecutionFailedMessage): void {
  const { dryRuns } = regulator.attribution;
  const run = dryRuns.active.get(message.run ?? "");
  if (!run || run.attempt?.server !== from.server) return;
  const { reason } = message;
  const detail = message.detail.slice(0, DETAIL_MAX);
  if (reason === "stale" || reason === "refused") retryDryRun(regulator, run, "no-result", detail);
  else dryRuns.finish(run, { kind: OUTCOME_OF_FAILURE[reason], check: reason, detail }, regulator.step.now);
}

/**
 * Handles a process that exited on its own. Returns true if it had a dry run, which may be the cause, so that the
 * requests beside it must not be suspected.
 */
export function endDryRunsOfCrash(
  regulator: AttributionContext,
  { server, incarnation }: { readonly server: ServerName; readonly incarnation: string },
  otherWork: number,
): boolean {
  const { dryRuns } = regulator.attribution;
  const runs = dryRuns.at(server).filter(({ attempt }) => attempt?.incarnation === incarnation);
  const detail = "the execution server's process exited";
  for (const run of runs) {
    if (runs.length + otherWork > 1) retryDryRun(regulator, run, "no-result", detail);
    else dryRuns.finish(run, { kind: "crashed", check: "process-gone", detail }, regulator.step.now);
  }
  return runs.length > 0;
}
