"use client";
import { useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { lazy, Suspense } from "react";
import { type ShownNode, troublesOf } from "@/features/nodes/order";

import { AsOf, useStale } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useLive } from "@/live/live-provider";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { CommandLine } from "@/ui/hash";
import { PageHeader, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { LongActions } from "../shell/long-actions";
import { type OpenItems, useOpenItems } from "../shell/use-open-counts";
import { Attention, needsAttention } from "./attention";
import { Checklist, isUnfinished, useChecklist } from "./checklist";
import { EventList } from "./event-list";
import { NodeStrip } from "./node-strip";
import { Operations } from "./operations";
import { headlineOf } from "./tolerance";
import { ToleranceTable } from "./tolerance-table";
import { Topology } from "./topology/topology";
import { Traffic } from "./traffic";

/** Rarely shown, so it stays out of the first page's script. */
const SeparationBanner = lazy(async () => ({
  default: (await import("@/features/nodes/separation-banner")).SeparationBanner,
}));

const neverAsked = "1970-01-01T00:00:00.000Z";
const eventsShown = 10;
const troublesShown = 6;

export function OverviewPanel() {
  const trpc = useTRPC();
  const { data: status, error } = useQuery({ ...trpc.cluster.status.queryOptions(), refetchInterval: beatMs });
  const { traffic, events } = useLive();
  const open = useOpenItems();
  const steps = useChecklist();
  const stale = useStale(status?.asOf ?? neverAsked);
  if (status === undefined) return <Unavailable error={error} open={open} />;
  const { findings } = status.health;
  const headline = withFailure(headlineOf(status.degrees), findings);
  return (
    <>
      <PageHeader
        title="Overview"
        sentence={
          <Status
            tone={
              stale || (headline.tone === "good" && (needsAttention(open) || isUnfinished(steps)))
                ? "idle"
                : headline.tone
            }
            wrap
          >
            {stale ? "This data is stale: the manager is not responding." : headline.sentence}
          </Status>
        }
        actions={
          <span className="text-ink-faint text-xs">
            <AsOf iso={status.asOf} />
          </span>
        }
      />
      <Attention open={open} stale={stale} />
      <LongActions />
      <Troubles nodes={status.nodes} findings={findings} isSevere={headline.tone === "bad"} stale={stale} />
      {status.nodes.some(({ servers }) => servers.some(({ separation }) => separation?.mechanism === "none")) && (
        <Suspense>
          <SeparationBanner nodes={status.nodes} />
        </Suspense>
      )}
      {steps && isUnfinished(steps) && <Checklist steps={steps} />}
      <Traffic stale={stale} />
      <Operations className="mt-6" />
      {/* Two columns where the whole topology has room in the first. */}
      <div className="mt-6 grid grid-cols-[minmax(0,1fr)] gap-x-6 gap-y-6 min-[1420px]:grid-cols-[minmax(0,1fr)_minmax(0,470px)]">
        <Section id="topology" title="Topology" aside="in request order">
          <Topology
            nodes={status.nodes}
            degrees={status.degrees}
            logs={traffic?.logs ?? status.logs}
            clientReplies={status.clientReplies}
            traffic={traffic}
            stale={stale}
          />
        </Section>
        <div className="grid min-w-0 grid-cols-[minmax(0,1fr)] content-start gap-6 lg:max-[1419px]:grid-cols-[minmax(0,7fr)_minmax(0,5fr)]">
          <Section
            id="tolerance"
            title="Fault tolerance"
            aside={`host or domain failures tolerated: ${status.domains.toleratedNow}`}
          >
            <ToleranceTable degrees={status.degrees} stale={stale} />
          </Section>
          <Section id="nodes" title="Nodes">
            <NodeStrip nodes={status.nodes} stale={stale} />
          </Section>
        </div>
        <Section id="events" title="Recent events" className="min-[1420px]:col-span-2">
          {/* The audit log has its own page, and its entries would crowd out the rest. */}
          <EventList events={events.filter(({ kind }) => kind !== "audit.appended").slice(0, eventsShown)} />
        </Section>
      </div>
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt status" />
      </div>
    </>
  );
}

type Findings = Answers["cluster"]["status"]["health"]["findings"];
type Headline = ReturnType<typeof headlineOf>;

/** A cluster with all its servers is not healthy while a disk, a certificate or a database has failed. */
function withFailure(headline: Headline, findings: Findings): Headline {
  const outage = findings.find(({ level }) => level === "outage");
  if (outage !== undefined) return { ...headline, tone: "bad", sentence: `${inert(outage.title)}.` };
  const failure = headline.tone === "good" ? findings.find(({ level }) => level === "degraded") : undefined;
  return failure === undefined ? headline : { ...headline, tone: "warn", sentence: `${inert(failure.title)}.` };
}

/** What is wrong with nodes, their servers and what these depend on. */
function Troubles({
  nodes,
  findings,
  isSevere,
  stale,
}: {
  nodes: readonly ShownNode[];
  findings: Findings;
  isSevere: boolean;
  stale: boolean;
}) {
  const trpc = useTRPC();
  const { data } = useQuery({ ...trpc.detectors.show.queryOptions(), refetchInterval: beatMs });
  const troubles = [
    ...findings.map(({ title }) => title),
    ...troublesOf(nodes),
    ...(data?.suspicions ?? []).map(({ title }) => title),
  ];
  if (troubles.length === 0) return null;
  return (
    <Banner
      tone={isSevere ? "bad" : "warn"}
      title={`${stale ? "Last known: " : ""}${inert(troubles.slice(0, troublesShown).join("; "))}`}
      className="mb-4"
      action={
        <Link href="/nodes" className="underline underline-offset-2">
          View nodes
        </Link>
      }
    >
      {troubles.length > troublesShown && <p>and {troubles.length - troublesShown} more.</p>}
    </Banner>
  );
}

function Unavailable({ error, open }: { error: unknown; open: OpenItems }) {
  return (
    <>
      <PageHeader title="Overview" />
      <Attention open={open} stale={false} />
      {error === null ? (
        <Banner tone="idle" title="Waiting for the configuration manager…" />
      ) : (
        <Banner tone="bad" title={problemOf(error).sentence}>
          Requests are not affected: the manager is not on the request path.
        </Banner>
      )}
    </>
  );
}
