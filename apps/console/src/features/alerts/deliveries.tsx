"use client";
import { useQuery } from "@tanstack/react-query";
import { createSerializer, useQueryStates } from "nuqs";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { Empty, Section } from "@/ui/page";
import { Pages } from "@/ui/pages";
import { Unavailable } from "@/ui/unavailable";
import { DeliveriesTable } from "./deliveries-table";
import { deliveriesPageInput, deliveriesParsers, deliveriesPerPage } from "./inputs";

const path = "/alerts/channels";

export function Deliveries() {
  const input = deliveriesPageInput(useQueryStates(deliveriesParsers)[0]);
  const { data, error } = useQuery({
    ...useTRPC().subscriptions.deliveries.queryOptions(input),
    refetchInterval: beatMs,
  });
  const shown = data?.slice(0, deliveriesPerPage) ?? [];
  const last = data && data.length > shown.length ? shown.at(-1) : undefined;
  return (
    <Section
      id="deliveries"
      title="Deliveries"
      aside="with the receiving server’s response, newest first"
      className="mt-8"
    >
      {data === undefined ? (
        <Unavailable error={error} what="the deliveries" />
      ) : shown.length === 0 ? (
        <Empty title={input.after ? "No older deliveries" : "No deliveries"} />
      ) : (
        <DeliveriesTable deliveries={shown} />
      )}
      {(input.after || last) && (
        <Pages
          shown={`${plural(shown.length, "delivery", "deliveries")} on this page`}
          first={input.after ? `${path}#deliveries` : null}
          firstTitle="Newest"
          next={last ? `${createSerializer(deliveriesParsers)(path, { after: last.deliveryId })}#deliveries` : null}
          nextTitle="Older"
        />
      )}
    </Section>
  );
}
