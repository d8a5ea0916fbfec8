import type { Page } from "@playwright/test";
import { attack, reworded } from "../support/attack.ts";
import { confirm } from "../support/confirm.ts";
import { logIn, openLive } from "../support/log-in.ts";
import { openMessenger } from "../support/messenger.ts";
import { open } from "../support/navigation.ts";
import { decide } from "../support/review.ts";
import { expect, expectAccessible, test } from "../support/test.ts";
import { openWebhookReceiver, type WebhookReceiver } from "../support/webhook-receiver.ts";

/** As everybody but its owner sees it. */
const masked = ({ url }: WebhookReceiver): string => `${new URL(url).host}/…${url.slice(-4)}`;

/** An attack sends one alert within 5 s, with links to the request and the incident, and another when it is decided. */
async function expectOneMessage(page: Page, { received }: WebhookReceiver): Promise<void> {
  const stages = () => received.flatMap(({ incident }) => incident?.stage ?? []);
  await expect.poll(stages, { timeout: 5_000 }).toEqual(["opened"]);
  const { subject = "", text = "" } = received.find(({ incident }) => incident !== undefined) ?? {};
  expect(subject).toBe("[warning] Quarantined: import-statement from wendy");
  expect(text).toMatch(/ (was|were) replaced\. .+ blocked\. Review the request/);
  const [request = "", incident = ""] = text.match(/https?:\S+/g) ?? [];
  await page.goto(incident);
  await page.getByRole("button", { name: "Acknowledge" }).click();
  await expect(page.getByText(/^Acknowledged by/)).toBeVisible();
  await page.goto(request);
  await decide(page, "Reject and block", "told by a message");
  await expect.poll(stages).toEqual(["opened", "over"]);
}

test.beforeEach(({ cluster }) => cluster.acknowledgeIncidents());

test("@quick a webhook gets only its code until it is verified, then tests and alerts, all logged", async ({
  page,
  cluster,
}) => {
  const receiver = await openWebhookReceiver();
  try {
    await openLive(page, "/alerts");
    await page.getByLabel("Channel").selectOption("Webhook");
    await page.getByLabel("Webhook URL").fill(receiver.url);
    await page.getByRole("button", { name: "Subscribe" }).click();
    const subscription = page
      .getByRole("table", { name: "Subscriptions" })
      .getByRole("row")
      .filter({ hasText: receiver.url });
    await expect(subscription).toContainText("unverified");
    await expect.poll(() => receiver.received.length).toBe(1);
    const [{ purpose, code = "", isSigned } = { purpose: "nothing", isSigned: false }] = receiver.received;
    expect({ purpose, isSigned }).toEqual({ purpose: "verification", isSigned: true });

    await page.getByLabel(`Verification code for ${receiver.url}`).fill(code === "000000" ? "000001" : "000000");
    await subscription.getByRole("button", { name: "Verify" }).click();
    await expect(subscription.getByRole("alert")).toContainText("not the code");
    await page.getByLabel(`Verification code for ${receiver.url}`).fill(code);
    await subscription.getByRole("button", { name: "Verify" }).click();
    await expect(subscription).toContainText("active");

    await page.getByRole("button", { name: `Send test to ${receiver.url}` }).click();
    await expect.poll(() => receiver.received.map((each) => each.purpose)).toContain("test");

    const reply = await attack(cluster, {
      client: "wendy",
      address: "127.9.0.37",
      body: reworded("wendy"),
    });
    expect(reply.status, reply.text).toBe(403);
    await expectOneMessage(page, receiver);
    expect(receiver.received.filter((each) => !each.isSigned)).toEqual([]);

    await page.goto("/alerts/channels");
    const log = page.getByRole("table", { name: "Deliveries" }).getByRole("row").filter({ hasText: receiver.url });
    for (const each of ["verification", "test", "event"]) {
      await expect(log.filter({ hasText: each }).first()).toContainText("sent");
      await expect(log.filter({ hasText: each }).first()).toContainText("204");
    }
    await open(page, "Alerts");
    await page.getByRole("button", { name: `Remove ${receiver.url}` }).click();
    await confirm(page);
    await expect(subscription).toHaveCount(0);
  } finally {
    await receiver.close();
  }
});

test("a chat service gets messages in its own format, and is retried after a rate limit", async ({ page }) => {
  const discord = await openMessenger();
  try {
    await openLive(page, "/alerts");
    await page.getByLabel("Channel").selectOption("Discord");
    await page.getByLabel("Webhook URL").fill(discord.url);
    await page.getByRole("button", { name: "Subscribe" }).click();
    // Anyone who has the full URL can post to it, so it is not shown again.
    const shown = `${new URL(discord.url).host}/…cret`;
    const subscription = page.getByRole("table", { name: "Subscriptions" }).getByRole("row").filter({ hasText: shown });
    await expect(subscription).toContainText("Discord");
    await expect.poll(() => discord.messages.length, { timeout: 20_000 }).toBe(1);
    const code = /\b\d{6}\b/.exec(discord.messages[0] ?? "")?.[0] ?? "";
    await page.getByLabel(`Verification code for ${shown}`).fill(code);
    await subscription.getByRole("button", { name: "Verify" }).click();
    await expect(subscription).toContainText("active");
    await page.getByRole("button", { name: `Send test to ${shown}` }).click();
    await expect.poll(() => discord.messages.at(-1)).toContain("This is a test");
    expect(discord.refused).toEqual([]);
    await page.getByRole("button", { name: `Remove ${shown}` }).click();
    await confirm(page);
    await expect(subscription).toHaveCount(0);
  } finally {
    await discord.close();
  }
});

test("@long a user chooses topics and gets a second code; disabling them pauses one address and hands over another", async ({
  page,
  browser,
  cluster,
}) => {
  test.slow();
  const { api, access } = cluster;
  const [email, password] = ["on-call@example.org", "a long password for on call"];
  const [team, home] = [await openWebhookReceiver(), await openWebhookReceiver()];
  const own = await browser.newPage({ storageState: { cookies: [], origins: [] } });
  const rowOf = (within: Page, { url }: WebhookReceiver) =>
    within
      .getByRole("row")
      .filter({ hasText: `${new URL(url).host}/` })
      .first();
  try {
    await own.goto((await api.people.invite.mutate({ email, name: "On call", role: "viewer" })).link);
    await own.getByLabel("New password").fill(password);
    await own.getByLabel("Confirm password").fill(password);
    await own.getByRole("button", { name: "Set the password" }).click();
    await expect(own.getByText("Your password is set")).toBeVisible();
    await logIn(own, { url: access.url, email, password });
    await openLive(own, "/alerts");
    await own.getByLabel("Channel").selectOption("Webhook");
    await own.getByLabel("Capacity").uncheck();
    await own.getByLabel("Repeat critical alerts").selectOption("15");
    for (const receiver of [team, home]) {
      await own.getByLabel("Webhook URL").fill(receiver.url);
      await own.getByRole("button", { name: "Subscribe" }).click();
      await expect.poll(() => receiver.received.length).toBe(1);
      await own.getByRole("button", { name: `Resend code to ${receiver.url}` }).click();
      await expect.poll(() => receiver.received.length).toBe(2);
      await own.getByLabel(`Verification code for ${receiver.url}`).fill(receiver.received[1]?.code ?? "");
      await rowOf(own, receiver).getByRole("button", { name: "Verify" }).click();
      await expect(rowOf(own, receiver)).toContainText(
        /Reviews, Attacks, Availability, Application.*every 15 min.*active/,
      );
    }
    await expectAccessible(own, "topics");

    const dialog = page.getByRole("dialog");
    await openLive(page, "/people");
    await page.getByRole("button", { name: `Change ${email}` }).click();
    await page.getByRole("menuitem", { name: "Disable" }).click();
    await expect(dialog).toContainText("Nobody else would hear of an outage");
    await dialog.getByLabel(`Hand over ${masked(team)}`).check();
    await expect(dialog).not.toContainText("Nobody else");
    await expectAccessible(page, "handing subscriptions over");
    await dialog.getByLabel("Reason").fill("has left");
    await dialog.getByRole("button", { name: "Disable" }).click();
    await expect(dialog).toHaveCount(0);
    await openLive(page, "/alerts");
    await expect(rowOf(page, home)).toContainText("paused: owner disabled");
    await expect(rowOf(page, team)).toContainText(access.email);

    await attack(cluster, { client: "olga", address: "127.9.0.38", body: reworded("olga") });
    await expect.poll(() => team.received.some(({ subject }) => subject.includes("olga"))).toBe(true);
    const queued = await api.subscriptions.deliveries.query({ limit: 100 });
    expect(queued.filter(({ address, purpose }) => address === masked(home) && purpose === "event")).toEqual([]);
  } finally {
    for (const { subscriptionId, address } of await api.subscriptions.list.query())
      if ([team, home].map(masked).includes(address)) await api.subscriptions.remove.mutate({ subscriptionId });
    await Promise.all([own.close(), team.close(), home.close()]);
  }
});
