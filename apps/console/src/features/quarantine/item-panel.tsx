"use client";
/** One request: what a reviewer needs first, its payload, the evidence on request, and the decision. */
import { useQuery } from "@tanstack/react-query";
import { ChevronRight } from "lucide-react";
import { lazy, Suspense } from "react";
import { useTRPC } from "@/live/trpc";
import { Unavailable } from "@/ui/unavailable";
import { ApprovalOf } from "../approvals/approval-card";
import { Decision } from "./decision";
import { PayloadViewer } from "./payload-viewer";
import { useReviewReason } from "./review-reason";
import { Key, keys } from "./shortcuts";
import type { Inbox } from "./use-inbox";
import { Verdict } from "./verdict";

const Evidence = lazy(() => import("./evidence"));

interface ItemPanelProps {
  /** False for the request with which the page was opened. */
  takesFocus: boolean;
  requestId: string;
  inbox: Inbox;
  showsEvidence: boolean;
  onShowEvidence: (isShown: boolean) => void;
}

export function ItemPanel({ requestId, inbox, takesFocus, showsEvidence, onShowEvidence }: ItemPanelProps) {
  const { data: item, error } = useQuery(useTRPC().quarantine.item.queryOptions({ requestId }));
  const reason = useReviewReason(requestId);
  if (item === undefined)
    return (
      <div className="p-5">
        <Unavailable error={error} what="the request" />
      </div>
    );
  return (
    <>
      <div className="relative flex min-h-0 flex-1 flex-col gap-5 p-4 [scrollbar-width:thin] lg:overflow-y-auto lg:px-5">
        <Verdict item={item} takesFocus={takesFocus} />
        {item.state === "waiting-second" && <ApprovalOf subject={requestId} />}
        <PayloadViewer item={item} reason={reason} />
        <section aria-label="Evidence" className="border-line border-t pt-3">
          <h3>
            <button
              type="button"
              aria-expanded={showsEvidence}
              aria-keyshortcuts={keys.evidence}
              onClick={() => onShowEvidence(!showsEvidence)}
              className="-ml-1 flex h-7 items-center gap-1.5 font-semibold"
            >
              <ChevronRight aria-hidden className={showsEvidence ? "size-4 rotate-90" : "size-4"} />
              Evidence <Key name={keys.evidence} />
            </button>
          </h3>
          {showsEvidence ? (
            <Suspense>
              <Evidence item={item} reason={reason} />
            </Suspense>
          ) : (
            <p className="pl-[18px] text-ink-faint text-xs">A replay, its runs and checksums, and similar requests.</p>
          )}
        </section>
      </div>
      <Decision key={inbox.query} item={item} reason={reason} inbox={inbox} />
    </>
  );
}
