"use client";
import { useQuery } from "@tanstack/react-query";
import { useQueryStates } from "nuqs";
import { useState } from "react";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { urlChoice, urlText } from "@/ui/forms/url-state";
import { Empty, PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { Deliveries } from "./deliveries";
import { EffectsTable } from "./effects-table";

export function EffectsPanel() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.effects.show.queryOptions(), refetchInterval: beatMs });
  const [search] = useQueryStates({ effect: urlText(), state: urlChoice(["pending"]) });
  // Chosen once, so that the list does not switch to another effect while somebody works in it.
  const [firstFailed] = useState(() => data?.find(({ failed }) => failed)?.name);
  const name = search.effect || firstFailed;
  const shown = data?.find((effect) => effect.name === name) ?? data?.[0];
  const state = search.state || "failed";
  const problem = data?.find((effect) => effect.problem !== null)?.problem;
  return (
    <>
      <PageHeader
        title="Effects"
        sentence="Mail, webhooks, calls and scheduled operations of the application. Each is delivered at least once, after its change was verified."
      />
      {data === undefined || error !== null ? (
        <Unavailable error={error} what="the effects" />
      ) : shown === undefined ? (
        <Empty title="The application declares no effects">
          Effects that its contract declares appear here, with their destinations and deliveries.
        </Empty>
      ) : (
        <div className="flex flex-col gap-8">
          {problem && (
            <Banner tone="bad" title={inert(problem)}>
              Nothing is lost. Deliveries continue when the cluster answers again.
            </Banner>
          )}
          <EffectsTable effects={data} />
          <Deliveries key={`${shown.name} ${state}`} effect={shown} state={state} />
        </div>
      )}
    </>
  );
}
