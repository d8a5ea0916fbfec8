import type { Page } from "@playwright/test";
import { call, send } from "../../harness/http.ts";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { openLive, waitUntilLive } from "../../support/log-in.ts";
import { openMailServer } from "../../support/mail-server.ts";
import { decide } from "../../support/review.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

const email = "paula@example.org";
const password = "a long password of paula";
const deposit = { customer: 640, account: "checking", amount: 6_543 };
const reason = "a test of approvals";

async function addApprover(page: Page, { api }: LocalCluster): Promise<void> {
  const { link } = await api.people.invite.mutate({ email, name: "Paula", role: "approver", forMs: 3_600_000 });
  await page.goto(link);
  await page.getByLabel("New password").fill(password);
  await page.getByLabel("Confirm password").fill(password);
  await page.getByRole("button", { name: "Set the password" }).click();
  await expect(page.getByText("Your password is set")).toBeVisible();
}

async function holdDeposit({ api, caller }: LocalCluster): Promise<string> {
  const expression = `operation == "deposit" && input.amount == ${deposit.amount}`;
  const rule = { name: "four-eyes", expression, action: "hold", mode: "enforce" } as const;
  await api.rules.save.mutate({ rule, skipBacktest: true, reason });
  const { status, headers } = await call(caller, "deposit", deposit);
  await api.rules.remove.mutate({ name: rule.name, reason });
  expect(status).toBe(202);
  const requestId = String(headers["redoubt-request-id"]);
  await expect(() => api.quarantine.item.query({ requestId })).toPass();
  return requestId;
}

async function answer(page: Page, name: "Approve" | "Decline" | "Withdraw"): Promise<void> {
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: `${name}…` }).click();
  await dialog.getByLabel("Reason").fill("I have called the customer");
  await expect(dialog.getByRole("button", { name })).toBeEnabled();
  if (name === "Approve") await expectAccessible(page, "an approval's dialog");
  await dialog.getByRole("button", { name }).click();
  await expect(dialog).toHaveCount(0);
}

/** The live feed removes the card, and the user closes the dialog, before the call fails. */
async function withdrawAndLoseReply(page: Page): Promise<void> {
  await page.route(/approvals\.withdraw/, async (route) => {
    await route.fetch();
    // The console sends the call again, when the dialog is already closed.
    const cancel = page.getByRole("dialog").getByRole("button", { name: "Cancel" });
    if (await cancel.isVisible()) await cancel.click();
    await expect(page.getByRole("dialog")).toHaveCount(0);
    await route.abort();
  });
  await answer(page, "Withdraw");
  const banner = page.getByRole("alert").filter({ hasText: "after its form had closed" });
  await expect(banner).toContainText("may or may not have taken effect");
  await expectAccessible(page, "the error of a closed form");
  await banner.getByRole("button", { name: "Dismiss" }).click();
  await expect(banner).toHaveCount(0);
}

test("a second person follows the link in a mail and approves a release, which runs", async ({
  page,
  browser,
  cluster,
}) => {
  test.slow();
  const { api } = cluster;
  const server = await openMailServer();
  const approver = await (await browser.newContext({ storageState: { cookies: [], origins: [] } })).newPage();
  const lastMailTo = (to: string) =>
    (server.mails.findLast((mail) => mail.includes(`To: ${to}`)) ?? "").replaceAll("=\n", "").replaceAll("=3D", "=");
  try {
    const sender = { host: "127.0.0.1", port: server.port, from: "root@localhost", user: null, authorityPem: null };
    await api.senders.setMail.mutate({ ...sender, security: "none" });
    await api.quarantine.setTwoPersonRule.mutate({ reasons: ["rule"], reason });
    await addApprover(approver, cluster);
    const requestId = await holdDeposit(cluster);
    const seenByClient = async () =>
      JSON.parse((await send(cluster.caller, `/v1/requests/${requestId}`, { method: "GET" })).text);

    await openLive(page, `/quarantine/${requestId}`);
    await decide(page, "Run it", "by mistake");
    await withdrawAndLoseReply(page);
    await expect(page.getByRole("complementary", { name: "Decision" })).toContainText(
      /Release withdrawn.*I have called the customer/,
    );
    await decide(page, "Run it", "a known customer");
    await expect(page.getByRole("article")).toContainText("Mailed to");
    await expectAccessible(page, "a request that awaits approval");
    await expect.poll(() => lastMailTo(email)).toContain("a known customer");

    await approver.goto(/http\S+/.exec(lastMailTo(email))?.[0] ?? "");
    await approver.getByLabel("E-mail").fill(email);
    await approver.getByLabel("Password").fill(password);
    await approver.getByRole("button", { name: "Log in" }).click();
    await waitUntilLive(approver);
    await expect(approver.getByRole("article", { name: "Run 1 request" })).toContainText(/a known customer.*640/);
    await expectAccessible(approver, "the approval inbox");
    expect(await seenByClient()).toMatchObject({ state: "held" });
    await answer(approver, "Approve");

    await expect(approver.getByRole("table", { name: "Results" })).toContainText("Succeeded (200)");
    expect(await seenByClient()).toMatchObject({ state: "verified", status: 200 });
    await expect(page.getByRole("complementary", { name: "Decision" })).toContainText(`Decided by ${email}`);
    await expect(page.getByRole("article")).toHaveCount(0);
    await expect.poll(() => lastMailTo(cluster.access.email)).toContain(`approved by ${email}`);
  } finally {
    await api.quarantine.setTwoPersonRule.mutate({ reasons: [], reason });
    await api.senders.setMail.mutate(null);
    await approver.context().close();
    await server.close();
  }
});
