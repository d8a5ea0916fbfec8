import { closeScratch, openScratch } from "../../../tooling/setup/scratch.mjs";
import { call } from "../../harness/http.ts";
import { LocalCluster } from "../../harness/local-cluster.ts";
import { logIn, openLive } from "../../support/log-in.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";
import { openWebhookReceiver } from "../../support/webhook-receiver.ts";

const CLIENTS = 20;
const HELD_PER_CLIENT = 10;
const SCREENS = [
  { width: 1360, height: 850 },
  { width: 390, height: 844 },
];

test("@long with 200 held requests, an outage is on the first screen, also on a phone", async ({ page }) => {
  test.setTimeout(600_000);
  const cluster = new LocalCluster(await openScratch("busy-incidents"));
  const receiver = await openWebhookReceiver();
  try {
    const { started } = await cluster.start();
    await cluster.subscribe(receiver);
    const rule = { name: "transfers", expression: 'operation == "transfer"', action: "hold", mode: "enforce" } as const;
    await cluster.api.rules.save.mutate({ rule, skipBacktest: true, reason: "review all transfers" });
    for (let from = 1; from <= CLIENTS; from++) {
      const { key } = await cluster.api.clients.add.mutate({ client: `payroll-${from}` });
      const caller = { ...started.client, key };
      await expect.poll(async () => (await call(caller, "balance", { customer: from })).status).toBe(200);
      for (let amount = 1; amount <= HELD_PER_CLIENT; amount++)
        expect((await call(caller, "transfer", { from, to: from + 1, amount })).status).toBe(202);
    }
    for (const replica of ["state-replica-2", "state-replica-3"])
      await cluster.redoubt("server", "stop", replica, "--force");

    await page.context().clearCookies();
    await logIn(page, started.console);
    await openLive(page, `${started.console.url}/incidents`);
    const rows = page.getByRole("table", { name: "Incidents" }).locator("tbody tr");
    const held = rows.filter({ hasText: "held for review" });
    await expect(rows.first()).toContainText(/Critical.*Outage/);
    await expect(held.getByRole("cell", { name: "200", exact: true })).toBeVisible();
    for (const screen of SCREENS) {
      await page.setViewportSize(screen);
      await expect(rows.first()).toBeInViewport({ ratio: 1 });
      expect((await held.boundingBox())?.height).toBeLessThan(150);
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(screen.width);
      await expectAccessible(page, `the incidents at ${screen.width} px`);
    }

    await rows.first().getByRole("button", { name: "Acknowledge" }).click();
    await expect(rows.first()).toContainText(started.console.email);
    await held.getByRole("link").click();
    await page.getByLabel("New note").fill("It is the payroll.");
    await page.getByRole("button", { name: "Add note" }).click();
    await expect(page.getByRole("region", { name: "Notes" })).toContainText("It is the payroll.");
    await expect(page.getByRole("region", { name: "Events" })).toContainText("the first 50 of 200");
    await expect(page.getByRole("table", { name: "Notifications" })).toContainText(/webhook.*sent/);
    await expectAccessible(page, "the page of an incident");
  } finally {
    await Promise.all([receiver.close(), closeScratch(cluster, { keepFolder: false })]);
  }
});
