"use client";
import { type FeedEvent, pageOfEvent } from "@redoubt/shared";
import Link from "next/link";
import { foldRepeats } from "@/text/repeats";
import { Empty } from "@/ui/page";
import { RepeatCount } from "../health/repeat-count";
import { ToneIcon } from "@/ui/status";
import { Time } from "@/ui/time";
import { repeatKeyOf, sentenceOf, toneOfEvent } from "./event-text";

interface EventListProps {
  events: readonly FeedEvent[];
  limit: number;
  describe?: (event: FeedEvent) => string;
}

/** Newest first. Repeats are one line, with the text and time of the newest. */
export function EventList({ events, limit, describe = sentenceOf }: EventListProps) {
  if (events.length === 0) return <Empty title="No events yet" />;
  return (
    <ol aria-label="Recent events" className="divide-y divide-line rounded-md border border-line bg-surface">
      {foldRepeats(events, repeatKeyOf)
        .slice(0, limit)
        .map(({ key, first: event, count }) => {
          const href = pageOfEvent(event);
          const sentence = describe(event);
          return (
            <li key={key} className="flex items-start gap-2.5 px-3 py-[7px]">
              <ToneIcon tone={toneOfEvent(event)} className="mt-[3px]" />
              <span className="min-w-0 flex-1 break-words leading-[19px]">
                <span className="sr-only">{event.severity}: </span>
                {href === null ? (
                  sentence
                ) : (
                  <Link href={href} className="underline-offset-2 hover:underline">
                    {sentence}
                  </Link>
                )}
                {event.kind !== "degree.progress" && <RepeatCount count={count} />}
              </span>
              <Time iso={event.at} className="text-ink-faint text-xs leading-[19px]" />
            </li>
          );
        })}
    </ol>
  );
}
