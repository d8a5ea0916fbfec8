/**
 * The hostile client drill (B8), run alongside honest clients. It counts as detected if none of the client's attempts
 * succeeded and its attack was quarantined under its real address.
 */
import type { Client } from "@redoubt/client";
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import { type ClientDrill, type CustomerPair, customersOf } from "../catalogue.ts";
import { until } from "../channel.ts";
import { flood, type Parties, poison, REAL_ADDRESS, replay, smuggle, squat } from "../load/hostile-client.ts";
import { type Credential, withClients, withTraffic } from "../load/traffic.ts";
import type { Found } from "../results/evidence.ts";
import { reportByzantine } from "../results/report.ts";
import type { Stage } from "../stage.ts";

const RATE_PER_SECOND = 30;
const ANSWERS = 60;
const LIMIT_MS = 20_000;
/**
 * The attack uses its own client, which is not established, so that three such drills in a minute do not trip the breaker.
 */
const CLIENTS = ["drill-b8-attacker", "drill-b8-hostile", "drill-b8"];

export function runClient(stage: Stage, drill: ClientDrill): Promise<DrillResult> {
  const [customers, ...others] = customersOf("drill") as [CustomerPair, ...CustomerPair[]];
  const plan = { customers: others, operations: drill.operations, ratePerSecond: RATE_PER_SECOND };
  return withClients(stage.channel, stage.clientUrl, CLIENTS, (clients, credentials) => {
    const [, hostile, victim] = clients as [Client, Client, Client];
    const [attacker, { key }] = credentials as [Credential, Credential];
    const parties = { hostile, victim, customers };
    return withTraffic([victim], plan, async (traffic) => {
      const startedAt = Date.now();
      await replay(parties);
      await squat(parties);
      await smuggle(parties, { url: stage.clientUrl, key });
      await flood(parties, traffic.answered(ANSWERS, LIMIT_MS));
      const attackedAt = Date.now();
      const found = await attack(stage, parties, attacker);
      return reportByzantine(drill, attackedAt, found, await stage.seenSince(await traffic.finish(), startedAt));
    });
  });
}

async function attack(
  { channel, clientUrl }: Stage,
  parties: Parties,
  { name, key }: Credential,
): Promise<Found | undefined> {
  await poison(parties, { url: clientUrl, key });
  const eventOf = (kind: "quarantine.added" | "host.blocked") =>
    until(LIMIT_MS, () => channel.events.find((event) => event.kind === kind && event.client === name));
  const added = await eventOf("quarantine.added");
  if (added?.kind !== "quarantine.added") return undefined;
  if (!(await eventOf("host.blocked"))) throw new Error("the client of an attack was not blocked");
  await channel.order({ kind: "unblock", host: name });
  const { at, number: event, kind, host, requestId, check } = added;
  if (host !== REAL_ADDRESS) throw new Error(`a forged address was trusted: ${host}`);
  const evidence = { event, kind, server: name, cause: check, requestId, reporters: [], changeDigests: [] };
  return { at: Date.parse(at), by: "its attack was quarantined", evidence };
}
