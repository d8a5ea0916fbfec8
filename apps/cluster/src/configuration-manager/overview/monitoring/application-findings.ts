/** Failures of the application that leave every server healthy. Pure. */
import { type ContractProblem, problemLine } from "@redoubt/application/internal";
import { formatDuration, type OperationFigures, type RefusedWebhooks } from "@redoubt/shared";
import type { IndexBuild } from "../../application/versions/types.ts";
import type { Finding } from "../health/finding.ts";

/** A deployment that was given up must not warn forever. */
const FAILED_BUILD_MS = 24 * 3_600_000;

interface ApplicationSample {
  readonly refused: readonly RefusedWebhooks[];
  readonly operations: readonly Pick<OperationFigures, "operation" | "slow">[];
  readonly failedBuild: Pick<IndexBuild, "version" | "detail" | "endedAt"> | undefined;
  /** What the active version leaves undecided. */
  readonly edits?: readonly ContractProblem[];
}

export function applicationFindings(sample: ApplicationSample, now: number): Finding[] {
  const { refused, operations, failedBuild, edits = [] } = sample;
  const findings: Omit<Finding, "level" | "severity">[] = [];
  for (const { name, count, status, cause, isFailing } of refused)
    if (isFailing)
      findings.push({
        kind: "webhooks-refused",
        subject: name,
        title: `Incoming webhooks of ${name} are refused`,
        detail: `at least ${count} in a row, the last with ${status}. ${cause}`,
      });
  for (const { operation, slow } of operations)
    if (slow)
      findings.push({
        kind: "operation-slow",
        subject: operation,
        title: `${operation} is about ${Math.round(slow.p50Ms / slow.usualMs / 10) * 10} times slower than usual`,
        detail: `its median latency is ${formatDuration(slow.p50Ms)} instead of ${formatDuration(slow.usualMs)}`,
      });
  if (failedBuild?.endedAt && now - Date.parse(failedBuild.endedAt) < FAILED_BUILD_MS)
    findings.push({
      kind: "index-build-failed",
      subject: "application",
      name: failedBuild.endedAt,
      title: `The index build of application version ${failedBuild.version} failed`,
      detail: failedBuild.detail,
    });
  for (const edit of edits)
    findings.push({
      kind: "edits-required",
      subject: "application",
      name: `${edit.where} ${edit.field}`,
      title: "The active version of the application is unsafe until its source is edited",
      detail: problemLine(edit),
    });
  return findings.map((finding) => ({ ...finding, level: "warning", severity: "warning" }));
}
