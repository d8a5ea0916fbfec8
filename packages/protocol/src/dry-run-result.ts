import { DRY_RUN_VALUES_MAX, type DryRunResult, type VersionReference } from "@redoubt/shared";
import type { AcceptanceTestEffect, TestedWrite } from "./application-port.ts";

/** What a tester reports about a dry run besides its verdict. It fits into a frame, and honest testers agree on it. */
export function dryRunResultOf(
  { reply, writes }: Pick<AcceptanceTestEffect, "reply" | "writes">,
  reads: readonly VersionReference[],
): DryRunResult {
  const kept: TestedWrite[] = [];
  let left = DRY_RUN_VALUES_MAX;
  for (const write of writes) {
    const length = write.object.length + (write.before?.length ?? 0) + write.after.length;
    if (length > left) continue;
    left -= length;
    kept.push(write);
  }
  return { reply, writes: kept, omittedWrites: writes.length - kept.length, reads };
}
