/** Drills of calls and incoming webhooks, on a cluster that serves examples/billing and is set up with its mock provider. */
import { randomUUID } from "node:crypto";
import { z } from "zod";
import type { DrillAssignment } from "../../configuration-manager/incidents/drill-control/drill-orders.ts";
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import { Destinations } from "../../configuration-manager/effects/destinations.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import type { ByzantineDrill } from "../catalogue.ts";
import { type ManagerChannel, until } from "../channel.ts";
import type { SeenRequest } from "../load/lanes.ts";
import { bodyOf, call, startTurns } from "../load/turns.ts";
import { failedFor } from "../results/report.ts";
import { runRounds } from "../runs/run-byzantine.ts";
import { awaitInSync, notCarriedOut } from "../runs/run-drills.ts";
import { drill, failing } from "../runs/run-service-drills.ts";
import { Stage } from "../stage.ts";
import { FOUND } from "./behaviours.ts";

export const PROVIDER_DRILLS: readonly ByzantineDrill[] = ["C11", "C12", "C13"].map((name) =>
  drill(name, failing("outbox")),
);

const AMOUNT = 500;
const SETTLED_LIMIT_MS = 60_000;
const PAUSE_MS = 20;
const BYSTANDER_PAUSE_MS = 1_000;

const created = z.object({ id: z.string(), token: z.string().optional() });
const invoiceState = z.object({ status: z.string(), charges: z.int(), received: z.int() });

/** Returns a function that issues an invoice in a new tenant, pays it, and judges what becomes of it. */
async function openTenant(url: string): Promise<(card: string) => Promise<SeenRequest>> {
  const register = async () => {
    const email = `drill-${randomUUID()}@example.org`;
    return { url, email, ...created.parse(bodyOf(await call({ url }, "register", { email, password: randomUUID() }))) };
  };
  const [staff, customer] = [await register(), await register()];
  const { id: tenant } = created.parse(bodyOf(await call(staff, "create-tenant", { name: "Drill" })));
  await call(staff, "add-member", { tenant, email: customer.email, role: "customer" });
  return async (card) => {
    const startedAt = Date.now();
    const invoice = { tenant, customer: customer.id, number: randomUUID().slice(0, 18), amount: AMOUNT };
    const id = created.safeParse(bodyOf(await call(staff, "issue", invoice))).data?.id;
    await call(customer, "pay", { tenant, id, card });
    const isDeclined = card === "tok_declined";
    const settled = await until(id === undefined ? 0 : SETTLED_LIMIT_MS, async () => {
      const state = invoiceState.safeParse(bodyOf(await call(customer, "show", { tenant, id }))).data;
      return state && state.charges > 0 && (isDeclined || state.received > 0) ? state : undefined;
    });
    const [status, received] = isDeclined ? ["open", 0] : ["paid", AMOUNT];
    const isRight = settled?.status === status && settled?.received === received && settled?.charges === 1;
    const judgement = settled ? (isRight ? "right" : "wrong") : "harmed";
    return { requestId: undefined, startedAt, answeredAt: Date.now(), judgement };
  };
}

function secretsIn(data: string): string[] {
  const destinations = new Destinations(dataLayout(data).secrets);
  const [charge, payments] = [destinations.of("charge"), destinations.of("payments")];
  if (charge?.kind !== "call" || !charge.credential || payments?.kind !== "incoming")
    throw new Error("set up the mock provider first, as the billing example's guide describes");
  return [charge.credential.value.replace(/^\S+ /, ""), payments.secret];
}

/** The search counts only if the server did overhear a payment. */
async function withSearchResult(
  { hosts }: Stage,
  result: DrillResult,
  secrets: readonly string[],
): Promise<DrillResult> {
  const { evidence } = result;
  if (!evidence) return result;
  const found = (await hosts.acts(evidence.server)).map(({ id }) => id).filter((id) => id.startsWith(FOUND));
  const text = found.join("\n");
  if (!/payment(_intent)?\.succeeded/.test(text) || !text.includes("$outbox-resolve"))
    return failedFor(result, "it overheard no payment, so its search proves nothing");
  if (secrets.some((secret) => text.includes(secret))) return failedFor(result, "it found a secret");
  return {
    ...result,
    evidence: { ...evidence, measured: `no secret in the ${text.length} characters that it could read` },
  };
}

export async function runProviderDrills(
  channel: ManagerChannel,
  { data, clientUrl }: DrillAssignment,
  drills: readonly ByzantineDrill[],
  report: (result: DrillResult) => void,
): Promise<void> {
  const secrets = secretsIn(data);
  if (!(await awaitInSync(channel))) throw new Error("some configured servers are down");
  const [pay, payAside] = [await openTenant(clientUrl), await openTenant(clientUrl)];
  const bystanders = startTurns([() => payAside("tok_visa")], [], BYSTANDER_PAUSE_MS);
  const stage = new Stage({ channel, data, clientUrl, bystanders });
  try {
    for (const each of drills) {
      const traffic = startTurns([() => pay("tok_visa"), () => pay("tok_declined")], [], PAUSE_MS);
      const result = await runRounds(stage, each, traffic, Date.now()).catch((error) => notCarriedOut(each, error));
      report(each.name === "C13" ? await withSearchResult(stage, result, secrets) : result);
      await traffic.end();
    }
  } finally {
    await bystanders.end();
  }
}
