"use client";
/** Shown on every page while learning or automatic blocking is paused, so that nobody forgets to resume it. */
import { useQuery } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { NameLink } from "@/ui/link";
import { Time } from "@/ui/time";
import { pausables } from "./words";

/** No event reports a change of the switches. */
const pollMs = 10_000;

export function PauseBanner() {
  const { data } = useQuery({ ...useTRPC().cluster.status.queryOptions(), refetchInterval: pollMs });
  return (data?.paused ?? []).map(({ what, by, since, reason }) => (
    <Banner
      key={what}
      tone="warn"
      className="mx-4 mt-4 sm:mx-6"
      title={`${inert(by)} paused ${pausables[what].name}`}
      action={<NameLink href="/signatures">Manage</NameLink>}
    >
      <Time iso={since} />: {inert(reason)}
    </Banner>
  ));
}
