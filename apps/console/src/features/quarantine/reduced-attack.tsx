"use client";
/** What signature learning found to be necessary for the attack, with the guilty fields highlighted. */
import { useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { QuarantinePayload } from "@/live/types";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { Status } from "@/ui/status";
import { Frame, Marked } from "./frame";

interface ReducedAttackProps {
  /** The first request with this payload, which is the one that was learned from. */
  requestId: string;
  /** Undefined until the user has asked for the payload. */
  reduced: QuarantinePayload["reduced"] | undefined;
  /** Fetches the payload again, if learning has finished since. */
  onRefresh: () => void;
}

export function ReducedAttack({ requestId, reduced, onRefresh }: ReducedAttackProps) {
  const trpc = useTRPC();
  const { data: report, isError } = useQuery({
    ...trpc.signatures.learning.queryOptions({ requestId }),
    refetchInterval: ({ state: { data } }) => (data?.state === "done" || data?.state === "skipped" ? false : beatMs),
  });
  if (!report && !isError) return null;
  return (
    <section aria-label="What triggers the failure" className="mt-4 flex flex-col items-start gap-2 *:max-w-full">
      <h3 className="font-medium text-ink-soft text-xs">What triggers the failure</h3>
      {!report && <p className="text-ink-soft">It is not available while the traffic regulator is down.</p>}
      {report?.state === "queued" && <Status tone="idle">Waiting to be reduced</Status>}
      {report?.state === "running" && <Status tone="accent">Being reduced, {plural(report.runs, "run")} so far</Status>}
      {report && report.note !== "" && <p className="text-ink-soft">{inert(report.note)}</p>}
      {reduced && <Segments segments={reduced.segments} />}
      {report && report.guilty.length > 0 && (
        <>
          <ul aria-label="Triggering fields" className="flex flex-col gap-1">
            {(reduced ?? report).guilty.map(({ pointer, reason }) => (
              <li key={`${pointer} ${reason}`} className="break-words">
                <code className="break-all font-mono text-bad text-xs">{inert(pointer || "whole input")}</code>{" "}
                {reason !== "masked" && inert(reason)}
              </li>
            ))}
          </ul>
          {reduced === undefined && (
            <p className="text-ink-faint text-xs">The reduced input is shown with the payload.</p>
          )}
          {reduced === null && <Button onClick={onRefresh}>Show reduced input</Button>}
        </>
      )}
      {report && report.signatures.length > 0 && (
        <Link href="/signatures" className="text-accent underline underline-offset-2">
          {plural(report.signatures.length, "signature")} learned in {plural(report.runs, "run")}
        </Link>
      )}
    </section>
  );
}

function Segments({ segments }: { segments: NonNullable<QuarantinePayload["reduced"]>["segments"] }) {
  let from = 0;
  const placed = segments.map(({ text, why }) => {
    from += text.length;
    return { from: from - text.length, text: inert(text), why };
  });
  return (
    <div className="w-full">
      <Frame label="Reduced input" wrap>
        <Marked segments={placed} />
      </Frame>
    </div>
  );
}
