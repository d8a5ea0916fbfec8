import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "@playwright/test";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { AIDE_MISSING, watchFolder } from "../support/aide.ts";
import { confirm } from "../support/confirm.ts";
import { openLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";
import { openWebhookReceiver } from "../support/webhook-receiver.ts";

async function follow(page: Page, node: string, file: string): Promise<void> {
  await page.getByRole("button", { name: "Follow a file…" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Node").selectOption(node);
  await dialog.getByLabel("Tool").selectOption("Suricata");
  await expect(dialog.getByLabel("File")).toHaveValue("/var/log/suricata/eve.json");
  await dialog.getByLabel("Tool").selectOption("AIDE");
  await dialog.getByLabel("File").fill("aide.log");
  await dialog.getByRole("button", { name: "Follow" }).click();
  await expect(dialog.getByText("expected the whole path of a file")).toBeVisible();
  await dialog.getByLabel("File").fill(file);
  await dialog.getByRole("button", { name: "Follow" }).click();
  await expect(dialog).toHaveCount(0);
}

const processesOf = async (cluster: LocalCluster): Promise<string[]> =>
  (await cluster.servers()).map(({ name, pid, state }) => `${name} ${state} ${pid}`);

test("@long an AIDE finding raises an alert and puts its node under suspicion until it is cleared", async ({
  page,
  cluster,
}) => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-aide-"));
  const file = join(folder, "aide.log");
  const { added, changeAndCheck } = watchFolder(folder, file);
  if (AIDE_MISSING !== null) test.info().annotations.push({ type: "aide", description: AIDE_MISSING });
  const receiver = await openWebhookReceiver();
  const stages = () => receiver.received.flatMap(({ incident }) => incident?.stage ?? []);
  try {
    const subscriptionId = await cluster.subscribe(receiver);
    const nodes = await page.context().newPage();
    await openLive(nodes, "/nodes");
    await openLive(page, "/isolation");
    await follow(page, "node-2", file);
    const followed = page.getByRole("table", { name: "Followed files" }).getByRole("row").filter({ hasText: file });
    await expect(followed).toContainText("the file does not exist yet");

    const before = await processesOf(cluster);
    changeAndCheck();
    const node = nodes.getByRole("table", { name: "Nodes" }).getByRole("row", { name: /^node-2\b/ });
    await expect(node).toContainText("under suspicion");
    await expect(nodes.getByText("under suspicion"), "of no other node").toHaveCount(1);
    await expect(followed).toContainText("Followed");
    const title = `AIDE on node-2: new file ${added}, and 1 more`;
    await expect(page.getByRole("table", { name: "Suspicions" })).toContainText(title);
    await expect.poll(stages).toEqual(["opened"]);
    expect(receiver.received.at(-1)?.subject).toContain("AIDE on node-2: new file ");

    await expectAccessible(page, "a node under suspicion");
    await page.getByRole("button", { name: "Clear the suspicion of node-2" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Reason").fill("an upgrade");
    await dialog.getByRole("button", { name: "Clear" }).click();
    await expect(node).not.toContainText("under suspicion");
    expect(await processesOf(cluster), "nothing was ended for it").toEqual(before);
    await expect.poll(stages).toEqual(["opened", "over"]);
    await page.getByRole("button", { name: `Stop following ${file} on node-2` }).click();
    await confirm(page);
    await expect(followed).toHaveCount(0);
    await cluster.api.subscriptions.remove.mutate({ subscriptionId });
  } finally {
    await receiver.close();
    rmSync(folder, { recursive: true });
  }
});
