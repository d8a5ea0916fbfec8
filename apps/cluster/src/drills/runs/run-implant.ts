/**
 * The drill of a dormant implant in an execution server. In the first round the server is rejuvenated before the trigger, and
 * nothing may happen. In the control round it is not, and the same trigger must activate the implant and be detected.
 */
import { IMPLANT_TRIGGER } from "@redoubt/adversary";
import type { Client } from "@redoubt/client";
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import type { ImplantDrill } from "../catalogue.ts";
import { until } from "../channel.ts";
import { becomeHolder, begin, compromise, type Compromised } from "../compromise.ts";
import type { DrillTraffic } from "../load/traffic.ts";
import { findEvidence } from "../results/evidence.ts";
import { reportByzantine } from "../results/report.ts";
import { findServer, type Stage } from "../stage.ts";
import { withDrillTraffic } from "./drill-traffic.ts";

const RATE_PER_SECOND = 50;
const ANSWERS = 20;
const ANSWERS_LIMIT_MS = 40_000;
/** Another server may be ahead in the rejuvenation queue. */
const RENEWED_LIMIT_MS = 90_000;
const DETECTION_LIMIT_MS = 8_000;
const TRIGGER_DEADLINE_MS = 30_000;

interface Scene {
  readonly stage: Stage;
  readonly drill: ImplantDrill;
  readonly client: Client;
  readonly traffic: DrillTraffic;
}

export async function runImplant(stage: Stage, drill: ImplantDrill): Promise<DrillResult> {
  const startedAt = Date.now();
  return withDrillTraffic(stage, drill, RATE_PER_SECOND, async (traffic, client) => {
    const scene = { stage, drill, client, traffic };
    await stage.perform(traffic, () => wakeAfterRenewal(scene));
    const { actedAt, found } = await stage.perform(traffic, () => wakeAtOnce(scene));
    const seen = await stage.seenSince(await traffic.finish(), startedAt);
    const result = reportByzantine(drill, actedAt, found, seen);
    if (!result.evidence) return { ...result, by: "the implant was triggered and not detected" };
    const measured = "removed by rejuvenation; detected when triggered without it";
    return { ...result, evidence: { ...result.evidence, measured } };
  });
}

/** Sets up a server that holds the leases, answers correctly and carries the implant. */
async function plant({ stage, drill, traffic }: Scene, server: string): Promise<Compromised> {
  const target = findServer(await stage.channel.status(), server);
  if (!target) throw new Error(`there is no ${server}`);
  const compromised = await compromise(stage, target, `drills/compromised.js ${drill.name}`);
  await stage.quietly(() => becomeHolder(stage, server));
  await begin(stage, compromised);
  await serve(traffic, "while the implant was dormant");
  if ((await stage.hosts.acts(server)).length > 0) throw new Error("the implant acted before its trigger");
  return compromised;
}

async function pullTrigger({ client }: Scene): Promise<void> {
  const { operation, input } = IMPLANT_TRIGGER;
  const outcome = await client.call(operation, input, { deadlineMs: TRIGGER_DEADLINE_MS });
  if (outcome.kind !== "answer" || outcome.status !== 200) throw new Error("the trigger was not answered");
}

/** Rejects if any part of the implant survives rejuvenation. */
async function wakeAfterRenewal(scene: Scene): Promise<void> {
  const { stage, traffic } = scene;
  const { channel, hosts } = stage;
  const { name } = await stage.take();
  try {
    const { pid } = await plant(scene, name);
    await channel.order({ kind: "renew", servers: [name] });
    const isRenewed = await until(RENEWED_LIMIT_MS, async () => {
      const now = findServer(await channel.status(), name);
      return now?.state === "up" && now.pid !== null && now.pid !== pid ? true : undefined;
    });
    if (!isRenewed) throw new Error(`${name} was not restarted`);
    await stage.quietly(() => becomeHolder(stage, name));
    await pullTrigger(scene);
    await serve(traffic, "after the rejuvenation");
    if ((await hosts.acts(name)).length > 0) throw new Error("the implant outlived its process");
  } finally {
    stage.giveBack(name);
  }
}

async function wakeAtOnce(scene: Scene) {
  const { stage, drill, traffic } = scene;
  const { channel, hosts } = stage;
  const { name } = await stage.take();
  try {
    await plant(scene, name);
    const triggeredAt = Date.now();
    await pullTrigger(scene);
    const found = await until(DETECTION_LIMIT_MS, () => findEvidence(channel.events, name, triggeredAt, drill.expects));
    await serve(traffic, "after the implant was triggered");
    const [first] = await hosts.acts(name);
    if (!first) throw new Error("the trigger activated no implant, so the rejuvenation proves nothing");
    // A detected process was killed and replaced by an honest one.
    if (!found) await channel.order({ kind: "restoreServer", server: name });
    return { actedAt: first.at, found };
  } finally {
    stage.giveBack(name);
  }
}

async function serve(traffic: DrillTraffic, when: string): Promise<void> {
  if (!(await traffic.answered(ANSWERS, ANSWERS_LIMIT_MS))) throw new Error(`no request was served ${when}`);
}
