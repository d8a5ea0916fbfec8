"use client";
/** What the manager's long actions are waiting for. */
import { useQuery } from "@tanstack/react-query";
import { useStale } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";

type Kind = NonNullable<Answers["cluster"]["status"]["actions"]>[number]["kind"];

const neverAsked = "1970-01-01T00:00:00.000Z";

/** Shows every kind unless one is given. */
export function LongActions({ kind }: { kind?: Kind }) {
  const trpc = useTRPC();
  const { data } = useQuery({ ...trpc.cluster.status.queryOptions(), refetchInterval: beatMs });
  const verb = useStale(data?.asOf ?? neverAsked) ? "was" : "is";
  const actions = data?.actions?.filter((action) => kind === undefined || action.kind === kind) ?? [];
  return actions.map(({ title, detail, isStuck }) => (
    <Banner
      key={title}
      tone={isStuck ? "warn" : "accent"}
      title={`${inert(title)} ${verb} ${isStuck ? "stuck" : "in progress"}`}
      className="mb-4"
    >
      <span className="break-words">{inert(detail)}</span>
    </Banner>
  ));
}
