"use client";
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Delivery } from "@/live/types";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { Maintenance } from "../maintenance/maintenance";
import { DeliveriesTable } from "./deliveries-table";
import { Heartbeat } from "./heartbeat";
import { deliveriesInput } from "./inputs";
import { NewSubscription } from "./new-subscription";
import { LocalLinks, SetUp } from "./set-up";
import { Silences } from "./silences";
import { SubscriptionsTable } from "./subscriptions-table";

/** The error of the last attempt for each subscription whose delivery failed. */
function objectionsIn(newestFirst: readonly Delivery[]): ReadonlyMap<string, string> {
  const last = new Map<string, Delivery["attempts"][number]>();
  for (const { subscriptionId, attempts } of newestFirst) {
    const attempt = attempts.at(-1);
    if (attempt && attempt.at > (last.get(subscriptionId)?.at ?? "")) last.set(subscriptionId, attempt);
  }
  return new Map([...last].flatMap(([id, { ok, reply }]) => (ok ? [] : [[id, reply] as const])));
}

export function AlertsPanel() {
  const trpc = useTRPC();
  const subscriptions = useQuery({ ...trpc.subscriptions.list.queryOptions(), refetchInterval: beatMs });
  const deliveries = useQuery({
    ...trpc.subscriptions.deliveries.queryOptions(deliveriesInput),
    refetchInterval: beatMs,
  });
  return (
    <>
      <PageHeader
        title="Alerts"
        sentence="Who is notified of incidents, and the status of every message. An address receives alerts once it is verified."
      />
      <LocalLinks />
      <div className="flex flex-col gap-8">
        <Section id="subscriptions" title="Subscriptions">
          {subscriptions.data === undefined ? (
            <Unavailable error={subscriptions.error} what="the subscriptions" />
          ) : subscriptions.data.length === 0 ? (
            <Empty title="No subscriptions">Add an address below, then enter the code it receives.</Empty>
          ) : (
            <SubscriptionsTable subscriptions={subscriptions.data} objections={objectionsIn(deliveries.data ?? [])} />
          )}
        </Section>
        <Section id="new-subscription" title="New subscription">
          <NewSubscription />
        </Section>
        <Silences />
        <Maintenance />
        <SetUp />
        <Heartbeat />
        <Section id="deliveries" title="Deliveries" aside="newest first">
          {deliveries.data === undefined ? (
            <Unavailable error={deliveries.error} what="the deliveries" />
          ) : deliveries.data.length === 0 ? (
            <Empty title="No deliveries yet" />
          ) : (
            <DeliveriesTable deliveries={deliveries.data} />
          )}
        </Section>
      </div>
    </>
  );
}
