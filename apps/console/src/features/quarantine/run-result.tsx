import type { QuarantineItem } from "@/live/types";
import { Status } from "@/ui/status";

type Run = Pick<NonNullable<QuarantineItem["run"]>, "outcome" | "replyStatus">;

const outcomes = {
  decided: ["idle", "Not run"],
  skipped: ["idle", "Had run before"],
  waiting: ["accent", "Waiting"],
  failed: ["bad", "Failed, and is in quarantine again"],
  unknown: ["warn", "Its result is not known"],
} as const;

/** What became of a request that a reviewer released. */
export function RunResult({ run: { outcome, replyStatus } }: { run: Run }) {
  if (outcome !== "replied") return <Status tone={outcomes[outcome][0]}>{outcomes[outcome][1]}</Status>;
  const isRefused = (replyStatus ?? 0) >= 400;
  return (
    <Status tone={isRefused ? "warn" : "good"}>
      {isRefused ? "Refused by the application" : "Succeeded"} ({replyStatus})
    </Status>
  );
}
