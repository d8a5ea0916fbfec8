"use client";
/** The affected requests. An arrow leads from a request to a later one that read what it wrote. */
import { useId, useState } from "react";
import { inert } from "@/text/inert";
import { classes } from "@/ui/classes";
import { ScrollBox } from "@/ui/scroll-box";
import { Status, ToneIcon } from "@/ui/status";
import { Time } from "@/ui/time";
import type { Tone } from "@/ui/tone";
import { RequestLink } from "./changes-table";
import { layOut, NODE } from "./graph-layout";
import type { AffectedRequest } from "./types";

const outcomes: Record<AffectedRequest["outcome"], { title: string; tone: Tone; ground: string }> = {
  removed: { title: "Removed", tone: "bad", ground: "border-bad-mark bg-bad-soft" },
  conflict: { title: "Conflict", tone: "bad", ground: "border-bad-mark border-dashed bg-surface" },
  "changed-outcome": { title: "Other outcome", tone: "warn", ground: "border-warn-mark bg-warn-soft" },
  "changed-reply": { title: "Other reply", tone: "accent", ground: "border-accent bg-accent-soft" },
  "same-reply": { title: "Same reply", tone: "idle", ground: "border-line-strong bg-surface" },
};

export function Outcome({ outcome }: Pick<AffectedRequest, "outcome">) {
  return <Status tone={outcomes[outcome].tone}>{outcomes[outcome].title}</Status>;
}

export function RequestGraph({ requests }: { requests: readonly AffectedRequest[] }) {
  const { nodes, edges, width, height } = layOut(requests);
  const [chosen, setChosen] = useState<string | null>(null);
  const shown = requests.find(({ requestId }) => requestId === chosen);
  const arrow = useId();
  return (
    <div className="flex flex-col gap-2">
      <ScrollBox
        label="Graph of the affected requests"
        className="max-h-[26rem] rounded-md border border-line bg-sunken p-3"
      >
        <div className="relative" style={{ width, height }}>
          <svg aria-hidden width={width} height={height} className="absolute inset-0 overflow-visible">
            <marker
              id={arrow}
              viewBox="0 0 6 6"
              refX="6"
              refY="3"
              markerWidth="7"
              markerHeight="7"
              markerUnits="userSpaceOnUse"
              orient="auto"
            >
              <path d="M0 0L6 3L0 6z" className="fill-ink-faint" />
            </marker>
            {edges.map(({ from, to, path }) => (
              <path
                key={from + to}
                d={path}
                markerEnd={`url(#${arrow})`}
                className={classes(
                  "fill-none",
                  from === chosen || to === chosen ? "stroke-2 stroke-accent" : "stroke-ink-faint",
                )}
              />
            ))}
          </svg>
          {nodes.map(({ request: { requestId, operation, principal, outcome }, x, y }) => (
            <button
              key={requestId}
              type="button"
              aria-pressed={requestId === chosen}
              onClick={() => setChosen(requestId === chosen ? null : requestId)}
              style={{ left: x, top: y, ...NODE }}
              className={classes(
                "absolute rounded-md border px-2 text-left text-xs aria-pressed:ring-2 aria-pressed:ring-accent",
                outcomes[outcome].ground,
              )}
            >
              <span className="block truncate font-medium">
                {inert(operation)} by {inert(principal)}
              </span>
              <span className="flex items-center gap-1 text-ink-soft">
                <ToneIcon tone={outcomes[outcome].tone} className="size-3" />
                {outcomes[outcome].title}
              </span>
            </button>
          ))}
        </div>
      </ScrollBox>
      <p role="status" className="text-ink-soft [overflow-wrap:anywhere]">
        {shown === undefined ? (
          "An arrow leads to a later request that read what the earlier one wrote. Select a request for its details."
        ) : (
          <>
            Request <RequestLink requestId={shown.requestId} /> at <Time iso={shown.at} />: {inert(shown.description)}.
            {shown.dependsOn.length > 0 && ` It read ${inert(shown.dependsOn.map(({ object }) => object).join(", "))}.`}
          </>
        )}
      </p>
    </div>
  );
}
