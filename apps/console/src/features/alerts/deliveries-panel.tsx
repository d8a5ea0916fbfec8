"use client";
import { useQuery } from "@tanstack/react-query";
import { useSearchParams } from "next/navigation";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { Empty, PageHeader } from "@/ui/page";
import { Pages } from "@/ui/pages";
import { Unavailable } from "@/ui/unavailable";
import { DeliveriesTable } from "./deliveries-table";
import { deliveriesPageInput, deliveriesPerPage } from "./inputs";

const path = "/alerts/deliveries";

export function DeliveriesPanel() {
  const input = deliveriesPageInput(useSearchParams().get("after"));
  const { data, error } = useQuery({
    ...useTRPC().subscriptions.deliveries.queryOptions(input),
    refetchInterval: beatMs,
  });
  const shown = data?.slice(0, deliveriesPerPage) ?? [];
  const last = data && data.length > shown.length ? shown.at(-1) : undefined;
  return (
    <>
      <PageHeader
        title="Alert deliveries"
        sentence="Every message with the receiving server’s response, newest first."
      />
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
          first={input.after ? path : null}
          firstTitle="Newest"
          next={last ? `${path}?${new URLSearchParams({ after: last.deliveryId })}` : null}
          nextTitle="Older"
        />
      )}
    </>
  );
}
