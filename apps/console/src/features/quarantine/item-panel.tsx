"use client";
import { useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { PageHeader, Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { ApprovalOf } from "../approvals/approval-card";
import { useReason } from "../shell/reason-field";
import { Decision } from "./decision";
import { History, RequestFacts, WhatItDid } from "./evidence";
import { PayloadViewer } from "./payload-viewer";
import { Replay } from "./replay";
import { SamePayload } from "./same-payload";
import { ShadowRun } from "./shadow-run";
import { Verdict } from "./verdict";

export function ItemPanel({ requestId }: { requestId: string }) {
  const trpc = useTRPC();
  const { data: item, error } = useQuery(trpc.quarantine.item.queryOptions({ requestId }));
  const reason = useReason(`reason ${requestId}`);
  const back = (
    <Link href="/quarantine" className="text-ink-faint text-xs underline-offset-2 hover:underline">
      Quarantine
    </Link>
  );
  if (item === undefined) {
    return (
      <>
        <PageHeader title="Quarantined request" above={back} />
        <Unavailable error={error} what="the request" />
      </>
    );
  }
  return (
    <>
      <PageHeader title={inert(item.title)} above={back} />
      {item.state === "waiting-second" && <ApprovalOf subject={requestId} className="mb-6" />}
      <div className="grid grid-cols-[minmax(0,1fr)] items-start gap-x-8 gap-y-6 max-lg:pb-16 lg:grid-cols-[minmax(0,1fr)_340px]">
        <div className="flex min-w-0 flex-col gap-6 [&>*+*]:border-line [&>*+*]:border-t [&>*+*]:pt-5">
          <Verdict key={requestId} item={item} reason={reason} />
          {item.samePayload.length > 1 && (
            <Section id="same-payload" title="Requests with this payload">
              <SamePayload item={item} />
            </Section>
          )}
          <Section id="request" title="Request">
            <RequestFacts item={item} />
            <div className="mt-4">
              <PayloadViewer key={requestId} item={item} reason={reason} />
            </div>
          </Section>
          <Section id="did" title="Execution">
            <WhatItDid item={item} />
          </Section>
          <Section id="history" title="History">
            <History item={item} />
          </Section>
          {item.replay !== null && (
            <Section id="shadow-run" title="Shadow run">
              <ShadowRun run={item.replay} />
            </Section>
          )}
          <Section id="replay" title="Replay" aside="runs on today's state, without any effect">
            <Replay key={requestId} requestId={requestId} reason={reason} />
          </Section>
        </div>
        <Decision key={requestId} item={item} reason={reason} />
      </div>
    </>
  );
}
