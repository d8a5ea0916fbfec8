"use client";
import type { QuarantineItem } from "@/live/types";
import { inert } from "@/text/inert";
import { Status } from "@/ui/status";
import type { Tone } from "@/ui/tone";

type Run = NonNullable<QuarantineItem["replay"]>;

const outcomeTones: Record<Run["outcome"], Tone> = {
  "failed again": "bad",
  passed: "good",
  "crashed again": "bad",
  "not run": "idle",
};

/** The last shadow run that fault attribution made before the request was quarantined. */
export function ShadowRun({ run }: { run: Run }) {
  return (
    <Status tone={outcomeTones[run.outcome]} wrap>
      <span className="font-medium">{run.outcome.charAt(0).toUpperCase() + run.outcome.slice(1)}.</span>{" "}
      {inert(run.sentence)}
    </Status>
  );
}
