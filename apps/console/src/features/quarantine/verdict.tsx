"use client";
/** The top of a review: what the request would have changed, and what the evidence shows. */
import { findingTitles, isDecided } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { QuarantineItem } from "@/live/types";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { AccentLink } from "@/ui/link";
import { Badge } from "@/ui/status";
import type { Reason } from "../shell/reason-field";
import { usePermission } from "../shell/use-permission";
import { Sentences } from "./preview";
import { DifferenceTable, ReplayResult } from "./replay-result";
import { requireReason } from "./review-reason";
import { findingTones } from "./words";

export function Verdict({ item, reason }: { item: QuarantineItem; reason: Reason }) {
  const { requestId, conclusion, difference, verdict } = item;
  const [mayReplay, mayRead] = [usePermission("quarantine.replay"), usePermission("payload.read")];
  const replay = useMutation(useTRPC().quarantine.replay.mutationOptions());
  const show = () => {
    if (mayRead || requireReason(reason)) replay.mutate({ requestId, ...(reason.isEnough && { reason: reason.text }) });
  };
  const isOpen = !isDecided(item.state);
  return (
    <section aria-label="Verdict" className="flex flex-col gap-2">
      <div className="flex flex-wrap items-center gap-2">
        <Badge tone={findingTones[conclusion.finding]}>{findingTitles[conclusion.finding]}</Badge>
        <span className="mr-auto text-ink-soft [overflow-wrap:anywhere]">{inert(item.summary)}</span>
        <AccentLink href={`/requests/${requestId}`}>Request trace</AccentLink>
      </div>
      {difference !== null && !replay.data?.difference && <DifferenceTable difference={difference} />}
      {replay.data !== undefined && <ReplayResult replay={replay.data} />}
      {mayReplay && isOpen && replay.data === undefined && (
        <Button size="sm" className="self-start" disabled={replay.isPending} onClick={show}>
          {difference?.actual === null ? "Show the values" : "Show what it would change"}
        </Button>
      )}
      <ErrorText error={replay.error} />
      <p className="mt-1 font-semibold text-lg leading-7">{conclusion.title}</p>
      <Sentences sentences={[verdict.sentence, ...conclusion.proof]} />
      {isOpen && <p className="max-w-3xl">{conclusion.advice}</p>}
    </section>
  );
}
