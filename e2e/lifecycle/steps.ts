/** Everything that happens to the service. A step works in any state, and may return a note for the report. */
import { join } from "node:path";
import { expect } from "vitest";
import { removeData } from "../../tooling/setup/scratch.mjs";
import { scratch } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { erase } from "./erasures.ts";
import { ACCOUNTS, branchOf, FIRST_PASSWORD } from "./model.ts";
import { buildIndex, deploy, folderOf, rollBack, upgrade } from "./releases.ts";
import { redo, repair, repairAcrossHorizon, repairSince, undo } from "./repairs.ts";
import { replaceAll } from "./replacements.ts";
import { BANK_SECRET, LIMIT_MS, type Service } from "./service.ts";

const WINDOW_MS = 10_000;
const SLOW_POLL_MS = 1_000;

/** Leaves something to roll back to, to repair, to redo and to restore, and an erasure that precedes all of it. */
export async function begin(service: Service): Promise<void> {
  const { cluster, model } = service;
  const { applications, effects } = cluster.api;
  const setting = `idempotencyWindowMs=${WINDOW_MS}`;
  await cluster.start(["--app", folderOf(service, model.active), "--production", "--setting", setting]);
  model.releases.push({ ...model.active, hash: (await applications.status.query()).current });
  const provider = await service.provider.listen();
  await effects.setCall.mutate({ name: "charge", address: `${provider}/charges`, secret: null });
  await effects.setWebhook.mutate({ name: "notice", address: `${provider}/notices` });
  await effects.setSecret.mutate({ name: "bank", secret: BANK_SECRET });
  await service.send("register", { name: "ada", password: FIRST_PASSWORD }, { bearer: "" });
  for (const id of ACCOUNTS) await service.send("open", { id, branch: branchOf(id) });
  await service.copy.begin(model);
  await traffic(service);
  await erase(service);
  await service.trickle();
  await deploy(service);
  await backUp(service);
}

async function traffic(service: Service): Promise<void> {
  await service.changePassword();
  for (let round = 0; round < 4; round++) {
    await service.transfer(await service.deposit());
    await service.transfer();
  }
  for (let round = 0; round < 4; round++) await service.pay();
  await service.delivered();
}

async function dropHistory(service: Service): Promise<void> {
  const { cluster, model, copy } = service;
  const { set, show } = cluster.api.retention;
  await repairAcrossHorizon(service);
  const startedAt = Date.now();
  await set.mutate({ maxAgeMs: WINDOW_MS });
  const isDropped = async (): Promise<boolean> => {
    const { horizon, hold, replicas } = await show.query();
    expect(Date.parse(horizon?.at ?? ""), hold?.text).toBeGreaterThan(startedAt);
    await set.mutate({ maxAgeMs: null });
    return replicas.every(({ horizonSlot }) => horizonSlot === horizon?.slot);
  };
  await until("the history is dropped", LIMIT_MS, isDropped, SLOW_POLL_MS);
  model.horizons++;
  model.repairableFrom = model.entries.length;
  for (const each of model.repairs) each.canBeUndone = false;
  await expect(copy.follow(model)).rejects.toThrow("Retention has dropped");
  await copy.begin(model);
  const last = model.entries.findLast((entry) => entry.kind === "invoice");
  expect(await service.invoice(last?.key), "the ID of a request from beyond the horizon").not.toBe(last?.invoice);
}

async function backUp(service: Service): Promise<void> {
  const file = join(scratch.data, `${service.newName()}.backup`);
  await service.cluster.redoubt("backup", file);
  service.backup = { file, model: structuredClone(service.model) };
}

/** Afterwards the callers retry the payments and invoices that were lost. */
async function restore(service: Service): Promise<string> {
  const { cluster, backup, copy } = service;
  const lost = service.model.entries.slice(backup.model.entries.length);
  await copy.follow(service.model);
  await cluster.redoubt("down");
  removeData(cluster.data);
  const { code, stderr } = await cluster.command(["restore", backup.file, "--allow-revoked-credentials"]);
  expect(code, stderr).toBe(0);
  expect.soft(stderr, "the warning of revoked credentials").toMatch(/revoked .* valid again/);
  await cluster.start();
  service.model = structuredClone(backup.model);
  for (const each of service.model.credentials) each.isRevoked ||= each.kind === "session";
  // IDs are derived differently once retention has dropped history (docs/operate/backup.md).
  for (const entry of lost.filter(({ horizons }) => horizons === backup.model.horizons))
    if (entry.kind === "pay") await service.pay(entry, entry.key);
    else if (entry.kind === "invoice")
      expect.soft(await service.invoice(entry.key), "a retry's ID").toBe(entry.invoice);
  await service.delivered();
  await expect.soft(copy.follow(service.model), "a cursor from lost history").rejects.toThrow("restore");
  await copy.begin(service.model);
  return `${lost.length} requests lost`;
}

async function restoreManager({ cluster, backup, model }: Service): Promise<void> {
  await cluster.redoubt("down");
  await cluster.redoubt("restore", backup.file, "--only", "manager");
  await cluster.start();
  if (model.lastPlan === backup.model.lastPlan) return;
  // No repair can reach back before one whose plan is lost (docs/operate/repair.md).
  model.repairableFrom = model.entries.length;
  for (const each of model.repairs) each.canBeUndone &&= each.id === model.lastPlan;
}

async function rotate({ cluster, model, random }: Service): Promise<string> {
  const { start, show } = cluster.api.rotation;
  const secrets = random.pick(["user-key", "all"] as const);
  await start.mutate({ secrets });
  await until("the rotation", LIMIT_MS, async () => (await show.query()).rotation?.phase === "done", SLOW_POLL_MS);
  for (const each of model.credentials)
    each.isRevoked ||= each.kind === "session" || (each.kind === "api" && secrets === "all");
  return secrets;
}

async function changeDegree({ cluster, random }: Service): Promise<string> {
  const { plan, applyPlan, list } = cluster.api.degrees;
  const component = random.pick(["state-replica", "state-master"] as const);
  const target = (await cluster.servers(component)).length === 3 ? 5 : 3;
  await applyPlan.mutate(await plan.mutate({ component, unit: "count", target }));
  const isDone = async (): Promise<boolean> => {
    const change = (await list.query()).find((each) => each.component === component)?.change;
    expect(change?.state, change?.detail).toBe("done");
    return true;
  };
  await until("the degree change", LIMIT_MS, isDone, SLOW_POLL_MS);
  return `${target} of ${component}`;
}

/** Strikes when the provider has charged a card and not yet answered. */
async function kill(service: Service): Promise<string> {
  const { cluster, random } = service;
  const victim = random.pick([
    "everything",
    "configuration-manager",
    "traffic-regulator",
    "state-master",
    "state-replica",
  ]);
  const respond = await service.payAndHold();
  if (victim === "everything") await cluster.cutPower().then(() => cluster.start());
  else await cluster.killServer(({ component, role }) => component === victim && role !== "backup", LIMIT_MS);
  respond();
  return victim;
}

export const STEPS: Readonly<Record<string, (service: Service) => Promise<unknown>>> = {
  traffic,
  deploy,
  upgrade,
  rollback: rollBack,
  index: buildIndex,
  repair,
  "repair-since": repairSince,
  redo,
  undo,
  erase,
  retention: dropHistory,
  backup: backUp,
  restore,
  "restore-manager": restoreManager,
  rotation: rotate,
  degree: changeDegree,
  kill,
  replace: replaceAll,
};
