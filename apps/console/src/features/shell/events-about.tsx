"use client";
import { auditSummary, type FeedEvent } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { EventList } from "../overview/event-list";
import { sentenceOf } from "../overview/event-text";

const eventsRead = 100;
const linesShown = 20;
const refreshMs = 15_000;

const describe = (event: FeedEvent): string =>
  event.kind === "audit.appended" ? inert(`${event.actor}: ${auditSummary(event)}`) : sentenceOf(event);

/** The newest events about one node, server or client. */
export function EventsAbout({ kind, name }: { kind: "node" | "server" | "client"; name: string }) {
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.cluster.eventsAbout.queryOptions({ kind, name, limit: eventsRead }),
    refetchInterval: refreshMs,
  });
  return (
    <Section
      id="events"
      title="Events"
      aside={
        <Link href={`/incidents?subject=${encodeURIComponent(name)}`} className="underline underline-offset-2">
          Incidents of {name}
        </Link>
      }
    >
      {data === undefined ? (
        <Unavailable error={error} what="the events" />
      ) : (
        <EventList events={data} limit={linesShown} describe={describe} />
      )}
    </Section>
  );
}
