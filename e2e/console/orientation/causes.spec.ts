/** From a chart or an incident to the requests and servers behind it. */
import { call, callUntilAnswered } from "../../harness/http.ts";
import { openLive } from "../../support/log-in.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

test("dragging zooms the charts, and leads to the requests of that time", async ({ page, cluster }) => {
  const { headers } = await callUntilAnswered(cluster.caller, "deposit", {
    customer: 9,
    account: "checking",
    amount: 1,
  });
  const deposit = String(headers["redoubt-request-id"]).slice(0, 12);
  expect((await call(cluster.caller, "transfer", { from: 9, to: 10, amount: 499_999 })).status).toBe(422);
  await openLive(page, "/?range=30d");
  const chart = page.getByRole("img", { name: /^Requests per second/ }).locator(".u-over");
  await chart.scrollIntoViewIfNeeded();
  const { x = 0, y = 0, width = 0 } = (await chart.boundingBox()) ?? {};
  await page.mouse.move(x + width / 2, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + width - 1, y + 20, { steps: 5 });
  await page.mouse.up();
  await expect(page).toHaveURL(/from=.*to=/);
  const { searchParams } = new URL(page.url());
  const [from = 0, to = 0] = ["from", "to"].map((name) => Date.parse(searchParams.get(name) ?? ""));
  expect(to - from, "30 days of a young cluster fit its age").toBeLessThan(3_600_000);
  await expectAccessible(page, "a zoomed chart");

  await page.getByRole("link", { name: "View the requests of this time" }).click();
  const rows = page.getByRole("table", { name: "Requests" }).locator("tbody tr");
  await expect(rows.filter({ hasText: deposit })).toContainText(/200\d+(\.\d)? m?sSucceeded/);
  await page.getByRole("textbox", { name: "Status" }).fill("4xx");
  await expect(page).toHaveURL(/status=4xx/);
  await page.getByRole("textbox", { name: "Operation" }).fill("transfer");
  await expect(page).toHaveURL(/from=.*&status=4xx&operation=transfer/);
  await page.reload();
  await expect(rows.first()).toContainText(/transfer.*422/);
  await expect(rows.filter({ hasNotText: /transfer.*4\d\d/ })).toHaveCount(0);
  await expectAccessible(page, "filtered requests");
  await page.getByLabel("Min. duration (ms)").fill("3600000");
  await expect(page.getByText("No request matches these filters")).toBeVisible();
});

test("@long the incident of an outage has its charts, and starts the stopped servers", async ({ page, cluster }) => {
  test.slow();
  const servers = ["state-replica-2", "state-replica-3"];
  const outage = async () =>
    (await cluster.api.incidents.groups.query({ openOnly: true, limit: 100 })).find(({ kind }) => kind === "outage");
  for (const server of servers) await cluster.redoubt("server", "stop", server, "--force");
  await expect.poll(outage).toBeDefined();
  await openLive(page, `/incidents/${(await outage())?.incidentId}`);
  await expect(page.getByRole("img", { name: /^Error rate/ }).locator("canvas")).toBeVisible();
  await expect(page.getByRole("main")).not.toContainText("redoubt status");
  await expectAccessible(page, "an outage's incident");
  for (const server of servers) {
    await page.getByRole("button", { name: `Start ${server}` }).click();
    await page.getByRole("dialog").getByLabel("Reason").fill("it was stopped by mistake");
    await page.getByRole("dialog").getByRole("button", { name: "Start", exact: true }).click();
    await expect(page.getByRole("dialog")).toHaveCount(0);
  }
  await expect(page.getByRole("main").getByText("Resolved", { exact: true })).toBeVisible({ timeout: 180_000 });
});

test("the rules have a part for the signatures", async ({ page }) => {
  await page.goto("/rules#signatures");
  await expect(page.getByRole("region", { name: "Signatures", exact: true })).toContainText("learned from attacks");
});
