import type { Locator, Page } from "@playwright/test";
import { closeScratch, openScratch } from "../../../tooling/setup/scratch.mjs";
import { LocalCluster } from "../../harness/local-cluster.ts";
import { logIn, openLive } from "../../support/log-in.ts";
import { open } from "../../support/navigation.ts";
import { decide } from "../../support/review.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

const ADDRESS = "ada@example.org";
const LIMIT_MS = 480_000;
const CHANGE_LIMIT_MS = 180_000;

const tourOf = (page: Page): Locator => page.getByRole("region", { name: "Tour" });
const mailsOf = (page: Page): Locator => page.getByRole("list", { name: "Mails" }).getByRole("listitem");
const requestIdOf = (page: Page): string => /[0-9a-f]{64}/.exec(page.url())?.[0] ?? "";

async function take(page: Page, step: string): Promise<void> {
  await open(page, "Overview");
  await tourOf(page).getByRole("button", { name: step }).click();
}

async function onNewCluster(
  page: Page,
  flags: string[],
  work: (cluster: LocalCluster) => Promise<void>,
): Promise<void> {
  test.setTimeout(LIMIT_MS);
  const cluster = new LocalCluster(await openScratch("tour"));
  try {
    await cluster.start(flags);
    await page.context().clearCookies();
    await logIn(page, cluster.access);
    await work(cluster);
  } finally {
    await closeScratch(cluster, { keepFolder: false });
  }
}

async function subscribe(page: Page): Promise<void> {
  await take(page, "Subscribe to alerts");
  await page.getByLabel("E-mail address").fill(ADDRESS);
  await page.getByRole("button", { name: "Subscribe", exact: true }).click();
  const text = await mailsOf(page).getByText("The code is").textContent();
  await page.getByLabel(`Verification code for ${ADDRESS}`).fill(/\d{6}/.exec(text ?? "")?.[0] ?? "");
  await page.getByRole("button", { name: "Verify", exact: true }).click();
  await expect(page.getByRole("table", { name: "Subscriptions" })).toContainText("active");
}

async function stopExploit(page: Page, cluster: LocalCluster): Promise<void> {
  await take(page, "Send the exploit");
  await page.waitForURL(/quarantine.*[0-9a-f]{64}/);
  const requestId = requestIdOf(page);
  await open(page, "Alerts");
  const mail = mailsOf(page)
    .filter({ has: page.locator(`a[href*="${requestId}"]`) })
    .first();
  await expect(mail).toContainText(ADDRESS);
  await expectAccessible(page, "the mailbox");
  const link = mail.getByRole("link", { name: "Review in the console" });
  if (!(await link.isVisible())) await mail.locator("summary").click();
  await link.click();
  await page.waitForURL(new RegExp(requestId));
  await decide(page, "Reject and block", "It forges money");
  await expect.poll(async () => (await cluster.api.quarantine.item.query({ requestId })).state).toBe("confirmed");
  expect(await cluster.api.clients.list.query()).toContainEqual(
    expect.objectContaining({ client: "tour-mallory", blocked: true }),
  );
}

async function releaseTransfer(page: Page, cluster: LocalCluster): Promise<void> {
  await take(page, "Hold a large transfer");
  await page.waitForURL(/quarantine.*[0-9a-f]{64}/);
  const requestId = requestIdOf(page);
  const written = async () => (await cluster.redoubt("state", "list", "--request", requestId)).versions;
  expect(await written()).toEqual([]);
  await decide(page, "Run it", "The customer has confirmed it");
  await expect.poll(written).toMatchObject([{ status: "verified" }, { status: "verified" }]);
}

test("@long the tour shows all three tasks on a new cluster with the defaults", ({ page }) =>
  onNewCluster(page, [], async (cluster) => {
    const replicas = async () => (await cluster.api.cluster.status.query()).degrees["state-replica"];
    await expectAccessible(page, "the tour");
    expect(await cluster.api.clients.list.query(), "nothing starts without a click").toHaveLength(1);
    await test.step("subscribe by mail", () => subscribe(page));
    await test.step("sample traffic", async () => {
      await take(page, "Start sample traffic");
      await expect.poll(async () => (await cluster.api.cluster.traffic.query()).requestsPerSecond).toBeGreaterThan(5);
    });
    await test.step("the alert's link leads to the exploit", () => stopExploit(page, cluster));
    await test.step("the held transfer is released", () => releaseTransfer(page, cluster));
    await test.step("a replica crashes and comes back", async () => {
      await take(page, "Crash a replica");
      await expect.poll(replicas).toMatchObject({ live: 2 });
      await open(page, "Alerts");
      await expect(
        mailsOf(page)
          .filter({ hasText: /state-replica-\d on \S+ is down/ })
          .first(),
      ).toBeVisible();
      await expect.poll(replicas).toMatchObject({ live: 3, faultsToleratedNow: 1 });
    });
    await test.step("the replicas grow to five", async () => {
      await take(page, "Grow to five replicas");
      await page.waitForURL(/replication/);
      await expect
        .poll(replicas, { timeout: CHANGE_LIMIT_MS })
        .toMatchObject({ wanted: 5, live: 5, faultsToleratedNow: 2 });
    });
    await take(page, "Stop sample traffic");
    await expect.poll(async () => (await cluster.api.cluster.traffic.query()).requestsPerSecond).toBeLessThan(1);
    await expect(tourOf(page).getByRole("button", { name: /, done$/ })).toHaveCount(6);

    await page.getByRole("button", { name: "Hide the tour" }).click();
    await expect(tourOf(page)).toHaveCount(0);
    await page.getByRole("searchbox", { name: "Search", exact: true }).fill("tour");
    await page.getByRole("option", { name: "Show the tour" }).click();
    await expect(tourOf(page)).toBeVisible();
  }));

test("@long a production cluster has neither the tour nor the mailbox, and its API refuses both", ({ page }) =>
  onNewCluster(page, ["--production"], async ({ api, access }) => {
    await expect(page.getByRole("region", { name: "Finish setting up" })).toBeVisible();
    await expect(tourOf(page)).toHaveCount(0);
    await openLive(page, `${access.url}/alerts`);
    await expect(page.getByText("E-mail needs a mail server")).toBeVisible();
    await expect(page.getByRole("region", { name: "Mailbox" })).toHaveCount(0);

    const { show, hide, startTraffic, stopTraffic, sendExploit, holdTransfer, crashReplica } = api.tour;
    await expect(show.query()).rejects.toThrow("has no tour");
    await expect(hide.mutate({ isHidden: false })).rejects.toThrow("has no tour");
    for (const step of [startTraffic, stopTraffic, sendExploit, holdTransfer, crashReplica])
      await expect(step.mutate({})).rejects.toThrow("has no tour");
    await expect(api.senders.mailbox.query()).rejects.toThrow("has no mailbox");
    await api.subscriptions.add.mutate({ channel: "email", address: ADDRESS, minimumSeverity: "warning" });
    await expect.poll(() => api.subscriptions.deliveries.query({ limit: 1 })).toMatchObject([{ state: "delayed" }]);
  }));
