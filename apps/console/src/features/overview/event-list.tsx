"use client";
import { type FeedEvent, pageOfEvent } from "@redoubt/shared";
import Link from "next/link";
import { Empty } from "@/ui/page";
import { ToneIcon } from "@/ui/status";
import { Time } from "@/ui/time";
import { sentenceOf, severityTones } from "./event-text";

export function EventList({ events }: { events: readonly FeedEvent[] }) {
  if (events.length === 0) return <Empty title="No events yet" />;
  return (
    <ol aria-label="Recent events" className="divide-y divide-line rounded-md border border-line bg-surface">
      {events.map((event) => {
        const href = pageOfEvent(event);
        const sentence = sentenceOf(event);
        return (
          <li key={event.number} className="flex items-start gap-2.5 px-3 py-[7px]">
            <ToneIcon tone={severityTones[event.severity]} className="mt-[3px]" />
            <span className="min-w-0 flex-1 break-words leading-[19px]">
              <span className="sr-only">{event.severity}: </span>
              {href === null ? (
                sentence
              ) : (
                <Link href={href} className="underline-offset-2 hover:underline">
                  {sentence}
                </Link>
              )}
            </span>
            <Time iso={event.at} className="text-ink-faint text-xs leading-[19px]" />
          </li>
        );
      })}
    </ol>
  );
}
