import type { Client } from "@redoubt/client";
import { customersOf } from "../catalogue.ts";
import { type DrillTraffic, type TrafficPlan, withClients, withTraffic } from "../load/traffic.ts";
import type { Stage } from "../stage.ts";

/** Runs `work` under the drill's operations, which a client named after the drill sends. */
export function withDrillTraffic<Value>(
  { channel, clientUrl }: Stage,
  { name, operations }: { readonly name: string; readonly operations: TrafficPlan["operations"] },
  ratePerSecond: number,
  work: (traffic: DrillTraffic, client: Client) => Promise<Value>,
): Promise<Value> {
  const plan = { customers: customersOf("drill"), operations, ratePerSecond };
  return withClients(channel, clientUrl, [`drill-${name.toLowerCase()}`], (clients) =>
    withTraffic(clients, plan, (traffic) => work(traffic, clients[0] as Client)),
  );
}
