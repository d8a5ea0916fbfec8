"use client";
import { lazy, Suspense } from "react";
import { useLive } from "@/live/live-provider";
import { CommandLine } from "@/ui/hash";
import { AccentLink } from "@/ui/link";
import { Section } from "@/ui/page";
import { Troubles } from "../health/troubles";
import { useService } from "../health/use-service";
import { useOpenItems } from "../shell/use-open-counts";
import { Tour } from "../tour/tour";
import { Attention } from "./attention";
import { Checklist, isUnfinished, useChecklist } from "./checklist";
import { EventList } from "./event-list";
import { Headline } from "./headline";
import { Operations } from "./operations";
import { domainsText } from "./tolerance";
import { Topology } from "./topology/topology";
import { Traffic } from "./traffic";

/** Rarely shown, so they stay out of the first page's script. */
const LongActions = lazy(async () => ({ default: (await import("../shell/long-actions")).LongActions }));
const SeparationBanner = lazy(async () => ({
  default: (await import("@/features/nodes/separation-banner")).SeparationBanner,
}));

const eventsShown = 10;

export function OverviewPanel() {
  const { status, stale, service } = useService();
  const open = useOpenItems();
  const steps = useChecklist();
  return (
    <>
      <header className="mb-4 flex flex-wrap items-center justify-between gap-x-6 gap-y-2">
        <h1 className="font-semibold text-xl tracking-tight">Overview</h1>
        <Headline isDown={service.state === "down"} stale={stale} />
      </header>
      <Tour />
      {steps && isUnfinished(steps) && <Checklist steps={steps} />}
      {status && (
        <>
          <Topology status={status} stale={stale} />
          <p className="mt-1.5 mb-4 flex flex-wrap justify-between gap-x-4 text-ink-faint text-xs">
            <span>{!stale && service.state !== "down" && domainsText(status.domains)}</span>
            <AccentLink href="/replication">Change the number of servers</AccentLink>
          </p>
        </>
      )}
      <Troubles className="mb-4" />
      <Attention open={open} stale={stale} reason={service.reason} />
      {status?.actions?.[0] && (
        <Suspense>
          <LongActions />
        </Suspense>
      )}
      {status?.nodes.some(({ servers }) => servers.some(({ separation }) => separation?.mechanism === "none")) && (
        <Suspense>
          <SeparationBanner nodes={status.nodes} />
        </Suspense>
      )}
      <Traffic stale={stale} />
      <Operations className="mt-6" />
      <RecentEvents />
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt status" />
      </div>
    </>
  );
}

function RecentEvents() {
  const { events } = useLive();
  return (
    <Section id="events" title="Recent events" className="mt-6">
      {/* The audit log has its own page, and leases pass between servers all the time. */}
      <EventList
        events={events.filter(({ kind }) => kind !== "audit.appended" && kind !== "epoch.opened")}
        limit={eventsShown}
      />
    </Section>
  );
}
