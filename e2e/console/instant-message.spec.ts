import type { Locator, Page } from "@playwright/test";
import { startXmppServer } from "../../tooling/test/xmpp-server.mjs";
import { attack, reworded } from "../support/attack.ts";
import { confirm } from "../support/confirm.ts";
import { openLive } from "../support/log-in.ts";
import { open } from "../support/navigation.ts";
import { openOtherAddress } from "../support/other-address.ts";
import { expect, test } from "../support/test.ts";

const ADA = "ada@localhost";
const PASSWORD = "grüße";
const TEST_LIMIT_MS = 240_000;

const setUpRow = (page: Page, name: string): Locator =>
  page.getByRole("table", { name: "Settings" }).getByRole("row").filter({ hasText: name });

async function nameConsole(page: Page, url: string): Promise<void> {
  await page.getByRole("button", { name: "Change the console address" }).click();
  await page.getByRole("dialog").getByLabel("URL").fill(url);
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByRole("dialog")).toHaveCount(0);
}

async function setUpXmpp(page: Page, server: string): Promise<void> {
  await page.getByRole("button", { name: "Set up the XMPP account" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Account").fill("redoubt@localhost");
  await dialog.getByLabel("Server").fill(server);
  await dialog.getByLabel("Password").fill("wrong");
  await dialog.getByRole("button", { name: "Save and connect" }).click();
  await expect(dialog.getByRole("alert")).toContainText("not-authorized");
  await dialog.getByLabel("Password").fill(PASSWORD);
  await dialog.getByRole("button", { name: "Save and connect" }).click();
  await expect(setUpRow(page, "XMPP account")).toContainText("Connected");
}

async function subscribe(page: Page, heard: readonly string[]): Promise<void> {
  await page.getByLabel("Channel").selectOption("XMPP (Jabber)");
  await page.getByLabel("XMPP address").fill(ADA);
  await page.getByRole("button", { name: "Subscribe" }).click();
  await expect.poll(() => heard.length).toBe(1);
  await page.getByLabel(`Verification code for ${ADA}`).fill(/\b\d{6}\b/.exec(heard[0] ?? "")?.[0] ?? "");
  const subscription = page.getByRole("table", { name: "Subscriptions" }).getByRole("row").filter({ hasText: ADA });
  await subscription.getByRole("button", { name: "Verify" }).click();
  await expect(subscription).toContainText("active");
}

test.beforeEach(({ cluster }) => cluster.acknowledgeIncidents());

test("@long an XMPP alert links to the console's public address, and a reply acknowledges the incident", async ({
  page,
  cluster,
  browser,
}) => {
  test.setTimeout(TEST_LIMIT_MS);
  const other = await openOtherAddress(cluster.access.url);
  const server = await startXmppServer({ "redoubt@localhost": PASSWORD, [ADA]: PASSWORD });
  const heard = server.kept(ADA);
  const localLinks = page.getByText("work only on the cluster’s own machine");
  try {
    await openLive(page, "/alerts/channels");
    await nameConsole(page, other.url);
    await expect(setUpRow(page, "Console address")).toContainText(other.url);
    await setUpXmpp(page, server.server);
    await open(page, "Alerts");
    await subscribe(page, heard);
    await expect(page.getByText(`They point to ${other.url}.`), "it is a loopback address too").toBeVisible();

    await attack(cluster, { client: "xaver", address: "127.9.0.43", body: reworded("xaver") });
    await expect.poll(() => heard.find((text) => text.includes("xaver"))).toBeDefined();
    const alert = heard.find((text) => text.includes("xaver")) ?? "";
    const [, order = "", number = ""] = /(ack R-(\d+))/.exec(alert) ?? [];
    server.say(ADA, "redoubt@localhost", order);
    await expect.poll(() => heard.at(-1)).toMatch(new RegExp(`^Acknowledged R-${number}: Quarantined`));

    // Without a session, the first link leads to the login page and then to the request.
    const [link = "", incident = ""] = alert.match(/https?:\S+/g) ?? [];
    expect(new URL(link).origin).toBe(other.url);
    const elsewhere = await browser.newPage({ storageState: { cookies: [], origins: [] } });
    await elsewhere.goto(link);
    await elsewhere.getByLabel("E-mail").fill(cluster.access.email);
    await elsewhere.getByLabel("Password").fill(cluster.access.password);
    await elsewhere.getByRole("button", { name: "Log in" }).click();
    await expect(elsewhere.getByRole("complementary", { name: "Decision" })).toBeVisible();
    await expect(elsewhere).toHaveURL(link);
    await elsewhere.goto(incident);
    await expect(elsewhere.getByText(`Acknowledged by ${cluster.access.email}`)).toBeVisible();
    await elsewhere.close();

    await open(page, "Alerts", "Channels");
    await nameConsole(page, "");
    await expect(setUpRow(page, "Console address")).toContainText(cluster.access.url);
    await open(page, "Alerts");
    await expect(localLinks).toBeVisible();
    await page.getByRole("button", { name: `Remove ${ADA}` }).click();
    await confirm(page);
    await expect(page.getByRole("dialog")).toHaveCount(0);
  } finally {
    await server.stop();
    other.close();
  }
});
