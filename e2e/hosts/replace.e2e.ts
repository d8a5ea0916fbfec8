/** The first host is lost for good under load, and is replaced from the console. Then a running host is removed. */
import { type Browser, chromium, type Locator, type Page } from "@playwright/test";
import { afterAll, expect } from "vitest";
import type { Json } from "../harness/http.ts";
import { useHostCluster } from "../harness/namespaces/host-cluster.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { recordedLoad } from "../load/recorded-load.ts";
import { browserOptions } from "../support/browser.mjs";
import { confirm } from "../support/confirm.ts";
import { logIn, openLive, waitUntilLive } from "../support/log-in.ts";
import { expectAccessible } from "../support/test.ts";
import { seconds } from "./host-faults.ts";

const LIMIT_MS = 60_000;
const MOVES_LIMIT_MS = 300_000;
const ANSWERS = 20;
/** A folder for screenshots of the steps. */
const { E2E_SCREENSHOTS } = process.env;

const cluster = useHostCluster(useNetwork());
const { load, loadStarted, checkHistory } = recordedLoad(cluster, {
  first: 1,
  last: 10,
  callers: 3,
  ratePerSecond: 10,
});

const inspections = new Map<string, string>();
let browser: Browser | undefined;
afterAll(() => browser?.close());

async function inspect(page: Page, name: string): Promise<void> {
  if (E2E_SCREENSHOTS) await page.screenshot({ path: `${E2E_SCREENSHOTS}/${name}.png` });
  inspections.set(name, await expectAccessible(page, name).then(() => "accessible", String));
}

async function textOf(locator: Locator): Promise<string> {
  await locator.waitFor();
  return (await locator.allInnerTexts()).join();
}

async function placed(): Promise<Record<string, string[]>> {
  const { nodes } = await cluster.api.nodes.list.query();
  return Object.fromEntries(nodes.map((node: { name: string; servers: string[] }) => [node.name, node.servers]));
}

/** Resolves with the lost host's servers. */
const lost = step(async () => {
  // Without a regulator on the third host, the first one runs both primaries.
  await cluster.start({ hosts: 3, failover: true, roles: { 3: "master,replica,execution" } });
  await loadStarted();
  await load.answers(ANSWERS, LIMIT_MS);
  const [host, { "node-1": servers = [] }] = await Promise.all([cluster.hostOf("node-1"), placed()]);
  await host.kill();
  await host.wipe();
  await until("the other manager answers", LIMIT_MS, placed);
  return servers;
});

const nodesPage = step([lost], async () => {
  browser = await chromium.launch(await browserOptions());
  const page = await (await browser.newContext({ viewport: { width: 1440, height: 900 } })).newPage();
  page.setDefaultTimeout(LIMIT_MS);
  await logIn(page, cluster.access);
  await openLive(page, `${cluster.access.url}/nodes`);
  return page;
});

const replaced = check("the console invites a replacement, and moves every server of the lost host to it", async () => {
  const [servers, page] = [await lost(), await nodesPage()];
  const kinds = ["configuration-manager", "execution-server", "state-master", "state-replica", "traffic-regulator"];
  expect(servers.map((name) => name.replace(/-\d+$/, "")).sort()).toEqual(kinds);
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Replace node-1" }).click();
  await dialog.getByLabel("Name", { exact: true }).fill("host-4");
  await dialog.getByLabel("Failure domain").fill("rack-4");
  await inspect(page, "invitation");
  await dialog.getByRole("button", { name: "Create token" }).click();
  const token = await textOf(dialog.getByLabel("Join token", { exact: true }));
  const [, , , joinAddress = ""] = (await textOf(dialog.getByLabel("Join command", { exact: true }))).split(" ");
  await Promise.all([cluster.join(await cluster.network.host(4), { token, joinAddress }), inspect(page, "token")]);
  await dialog.getByRole("button", { name: "Review the move" }).click();

  const moves = dialog.getByRole("table", { name: "Planned moves" }).getByRole("rowheader");
  await dialog.getByText("node-1 is down. It is revoked first").waitFor();
  expect((await moves.allInnerTexts()).sort()).toEqual(servers.toSorted());
  await inspect(page, "plan");
  load.startGap();
  await dialog.getByRole("button", { name: "Remove node" }).click();
  await page.getByRole("progressbar", { name: "Servers moved" }).waitFor();
  await inspect(page, "progress");
  await page.getByText("5 servers were moved, and node-1 is removed.").waitFor({ timeout: MOVES_LIMIT_MS });

  const table = page.getByRole("table", { name: "Nodes" });
  expect((await table.getByRole("rowheader").allInnerTexts()).sort()).toEqual(["host-2", "host-3", "host-4"]);
  expect(await textOf(table.getByRole("row", { name: /^host-4/ }))).toMatch(
    /regulator, manager\s+10\.77\.0\.4\s+rack-4/,
  );
  expect(await page.content()).not.toContain(token);
  await cluster.ready();
  expect((await placed())["host-4"]).toEqual(servers);
  expect((await cluster.status()).domains).toMatchObject({ toleratedNow: 1, risks: [] });
  const { startedAt, endedAt }: Json = await cluster.api.nodes.moves.query();
  return `5 servers moved in ${seconds(Date.parse(endedAt) - Date.parse(startedAt))}, longest pause ${seconds(load.longestGapMs)}`;
});

const withdrawn = check("an open invitation is listed, and can be withdrawn", async () => {
  const page = await nodesPage();
  await page.reload();
  await waitUntilLive(page);
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Add node" }).click();
  await dialog.getByLabel("Name", { exact: true }).fill("host-3");
  await dialog.getByRole("button", { name: "Create token" }).click();
  await dialog.getByText("The name host-3 is taken").waitFor();
  await dialog.getByLabel("Name", { exact: true }).fill("spare");
  await dialog.getByLabel("regulator", { exact: true }).uncheck();
  await dialog.getByRole("button", { name: "Create token" }).click();
  await dialog.getByText("Waiting for spare to join.").waitFor();
  await page.keyboard.press("Escape");
  const table = page.getByRole("table", { name: "Open invitations" });
  expect(await textOf(table)).toContain("execution, acceptance, replica, master\t");
  await inspect(page, "nodes");
  await table.getByRole("button", { name: "Withdraw the invitation of spare" }).click();
  await confirm(page);
  await table.waitFor({ state: "detached" });
  expect((await cluster.api.nodes.list.query()).invitations).toEqual([]);
});

check("each of these steps is accessible", [replaced, withdrawn], async () => {
  const steps = ["invitation", "token", "plan", "progress", "nodes"];
  expect([...inspections]).toEqual(steps.map((name) => [name, "accessible"]));
});

const removed = check("the host of the active manager and the primary regulator is removed", [replaced], async () => {
  await browser?.close();
  const [leaving, replacement] = await Promise.all([cluster.hostOf("host-2"), cluster.hostOf("host-4")]);
  load.startGap();
  const job = await replacement.redoubt<{ state: string; startedAt: string; endedAt: string }>(
    "node",
    "remove",
    "host-2",
  );
  expect(job.state).toBe("done");
  await leaving.kill();
  await load.answers(ANSWERS, LIMIT_MS);
  const { nodes, servers } = await cluster.ready();
  expect([nodes.map(({ name }) => name), servers.length]).toEqual([["host-3", "host-4"], 13]);
  return `5 servers moved in ${seconds(Date.parse(job.endedAt) - Date.parse(job.startedAt))}, longest pause ${seconds(load.longestGapMs)}`;
});

checkHistory([replaced, withdrawn, removed]);
