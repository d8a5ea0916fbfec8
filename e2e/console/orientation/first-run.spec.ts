import { truncateSync } from "node:fs";
import type { Locator, Page } from "@playwright/test";
import { closeScratch, openScratch } from "../../../tooling/setup/scratch.mjs";
import { callUntilAnswered } from "../../harness/http.ts";
import { LocalCluster } from "../../harness/local-cluster.ts";
import { attack } from "../../support/attack.ts";
import { logIn } from "../../support/log-in.ts";
import { openMailServer, type StandInMailServer } from "../../support/mail-server.ts";
import { open } from "../../support/navigation.ts";
import { decide } from "../../support/review.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";
import { groupOf } from "../../support/topology.ts";
import { openWebhookReceiver } from "../../support/webhook-receiver.ts";

const ADDRESS = "ada@example.org";
const CLICKS_MAX = 2;
const LIMIT_MS = 600_000;
const CHANGE_LIMIT_MS = 180_000;

const checklistOf = (page: Page): Locator => page.getByRole("region", { name: "Finish setting up" });
const button = (within: Page | Locator, name: string): Locator => within.getByRole("button", { name, exact: true });

/** Goes to the Overview, and from there to a task. */
async function reach(page: Page, ...clicks: Locator[]): Promise<void> {
  expect(clicks.length).toBeLessThanOrEqual(CLICKS_MAX);
  await open(page, "Overview");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Overview");
  for (const target of clicks) await target.click();
}

/** The checklist is one line until it is opened. */
async function takeStep(page: Page, ...clicks: Locator[]): Promise<void> {
  await reach(page, checklistOf(page).getByText("Finish setting up"));
  for (const target of clicks) await target.click();
}

const step = (page: Page, name: string): Locator => checklistOf(page).getByRole("link", { name, exact: true });
const section = (page: Page, name: string): Locator =>
  page.getByRole("navigation", { name: "Pages", exact: true }).getByRole("link", { name });

async function subscribe(page: Page, server: StandInMailServer): Promise<void> {
  await takeStep(page, step(page, "Set up mail"));
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Security").selectOption("Opportunistic TLS");
  await dialog.getByLabel("Server", { exact: true }).fill("127.0.0.1");
  await dialog.getByLabel("Port").fill(String(server.port));
  await dialog.getByLabel("From address").fill("redoubt@example.org");
  await button(dialog, "Save and connect").click();
  await expect(dialog).toHaveCount(0);

  await takeStep(page, step(page, "Subscribe"));
  await page.getByLabel("E-mail address").fill(ADDRESS);
  await button(page, "Subscribe").click();
  await expect.poll(() => server.mails.length).toBe(1);
  await page
    .getByLabel(`Verification code for ${ADDRESS}`)
    .fill(/code is (\d{6})/.exec(server.mails[0] ?? "")?.[1] ?? "");
  await button(page, "Verify").click();
  await expect(page.getByRole("table", { name: "Subscriptions" })).toContainText("active");

  await takeStep(page, step(page, "Send a test"), button(page, `Send test to ${ADDRESS}`));
  await expect(page.getByText("Test sent")).toBeVisible();
  expect(server.mails[1]).toContain("This is a test");
}

async function backUp(page: Page): Promise<void> {
  await takeStep(page, step(page, "Back up"), button(page, "Back up now…"));
  await expectAccessible(page, "the dialog of a backup");
  await button(page.getByRole("dialog"), "Back up").click();
  const row = page.getByRole("table", { name: "Recent backups" }).getByRole("row").nth(1);
  await expect(row).toContainText(/Verified .*inside the data folder/, { timeout: CHANGE_LIMIT_MS });
  await row.getByRole("button", { name: "Verify" }).click();
  await expect(row).toContainText("Verified again");

  const file = (await row.getByText(/^\/.*\.backup$/).textContent()) ?? "";
  truncateSync(file, 1_000);
  await row.getByRole("button", { name: "Verify" }).click();
  await expect(row).toContainText("Verification failed");
  await takeStep(page, step(page, "Back up"), button(page, "Back up now…"));
  await button(page.getByRole("dialog"), "Back up").click();
  await expect(row).toContainText("Verified", { timeout: CHANGE_LIMIT_MS });
}

async function setUpHeartbeat(page: Page, url: string): Promise<void> {
  await takeStep(page, step(page, "Set up heartbeat"));
  await page.getByLabel("Heartbeat URL").fill(url);
  await button(page, "Save and send").click();
  await expect(page.getByText("Last accepted")).toBeVisible();
}

async function confirmAttack(page: Page): Promise<void> {
  await decide(page, "Reject and block", "reviewed on the first day");
  await expect(page.getByText(/^Decided by/)).toBeVisible();
}

async function growReplicas(page: Page): Promise<void> {
  await reach(page, section(page, "Replication"));
  const replicas = groupOf(page, "State replicas");
  await replicas.change("more");
  await replicas.isChanged(5, CHANGE_LIMIT_MS);
}

test("@long a new administrator finishes the checklist, and reaches each main task in two clicks", async ({ page }) => {
  test.setTimeout(LIMIT_MS);
  const cluster = new LocalCluster(await openScratch("first-run"));
  const [mail, monitor] = await Promise.all([openMailServer(), openWebhookReceiver()]);
  try {
    const { started } = await cluster.start(["--production"]);
    await page.context().clearCookies();
    await logIn(page, started.console);
    await expect(checklistOf(page)).toContainText("6 of 6 steps left");
    await expect(page.getByRole("region", { name: "Topology" })).toContainText("Clients0 verified replies");
    await expectAccessible(page, "the Overview of a new cluster");

    await test.step("an e-mail subscription is tested", () => subscribe(page, mail));
    await test.step("a backup is taken, and found damaged", () => backUp(page));
    await test.step("the heartbeat is sent", () => setUpHeartbeat(page, monitor.url));
    await test.step("the drill alerts, and harms nobody even when it is confirmed", async () => {
      await takeStep(page, button(page, "Run drill"));
      await expect(page.getByRole("region", { name: "Verdict" })).toContainText("drill");
      await expect.poll(() => mail.mails.at(-1)).toMatch(/^Subject: .*drill/im);
      await confirmAttack(page);
      await open(page, "Quarantine", "Blocks");
      await expect(page.getByText("Nobody is blocked")).toBeVisible();
      await open(page, "Quarantine", "Rules");
      await expect(page.getByText("No signatures")).toBeVisible();
      expect((await callUntilAnswered(started.client, "balance", { customer: 1 })).status).toBe(200);
      await reach(page);
      await expect(checklistOf(page)).toHaveCount(0);
    });
    await test.step("an attack is reviewed", async () => {
      await attack(cluster, { client: "mallory", address: "127.9.0.7" });
      await page.setViewportSize({ width: 390, height: 844 });
      await expect(page.getByRole("button", { name: /^Menu.*Quarantine: 1$/ })).toBeVisible();
      await page.setViewportSize({ width: 1440, height: 900 });
      await reach(
        page,
        section(page, "Quarantine"),
        page
          .getByRole("row", { name: /mallory/ })
          .getByRole("link")
          .first(),
      );
      await confirmAttack(page);
    });
    await test.step("the replicas go from 3 to 5", () => growReplicas(page));
    expect((await cluster.status()).degrees["state-replica"]).toMatchObject({ wanted: 5, live: 5 });
  } finally {
    await Promise.all([mail.close(), monitor.close(), closeScratch(cluster, { keepFolder: false })]);
  }
});
