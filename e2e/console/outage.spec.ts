import type { Page } from "@playwright/test";
import { send } from "../harness/http.ts";
import { openLive } from "../support/log-in.ts";
import { forEveryPage } from "../support/routes.ts";
import { expect, expectAccessible, test } from "../support/test.ts";
import { groupOf, serverIn, serviceStatus } from "../support/topology.ts";

const LIMIT_MS = 480_000;
const desk = { width: 1440, height: 900 };
const telephone = { width: 390, height: 844 };

async function expectOutageOn(page: Page, path: string): Promise<void> {
  await page.goto(path);
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  for (const size of [telephone, desk]) {
    await page.setViewportSize(size);
    for (const text of ["Down", "State replicas have lost quorum"]) {
      const shown = serviceStatus(page).getByText(text, { exact: true });
      await expect(shown, `${path} at ${size.width} px`).toBeInViewport({ ratio: 1 });
      expect(await shown.evaluate((each) => each.scrollWidth <= each.clientWidth), "it is not cut off").toBe(true);
    }
    await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBe(size.width);
  }
  await expectAccessible(page, `${path} in an outage`);
}

test("@long during a lost quorum every page shows the outage on its first screen, also on a phone", async ({
  page,
  cluster,
}) => {
  test.setTimeout(LIMIT_MS);
  const [first, second] = ["state-replica-2", "state-replica-3"];
  const status = serviceStatus(page);
  await openLive(page, "/");
  await expect(status).toHaveText("Healthy All servers are up");
  try {
    await cluster.redoubt("server", "stop", first);
    await expect(status).toHaveText(`At risk ${first} is down`);
    await expect(status.getByRole("link")).toHaveAttribute("href", `/servers/${first}`);

    await cluster.redoubt("server", "stop", second, "--force");
    await expect(groupOf(page, "State replicas").card).toContainText("Quorum lost");
    await expect(serverIn(page, /^state-replica-\d, down$/)).toHaveCount(2);
    const body = JSON.stringify({ customer: 3, account: "checking", amount: 1 });
    await expect(async () => {
      const reply = await send(cluster.caller, "/v1/operations/deposit", { body, limitMs: 60_000 });
      expect(reply.status).toBeGreaterThanOrEqual(503);
      await expect(page.locator('dt:text-is("Errors now") + dd')).toHaveText("100 %", { timeout: 5_000 });
    }).toPass({ timeout: 90_000 });

    await status.getByRole("link").click();
    await expect(page.getByRole("status").filter({ hasText: "lost quorum" })).toContainText(`${first}, ${second}`);
    await expect(page.getByRole("table", { name: "Nodes" }).getByText("1 server down")).toHaveCount(2);
    await page.goto("/applications");
    const versions = page.getByRole("table", { name: "Versions" });
    await expect(versions).toContainText("active, service down");
    await expect(versions.locator(".text-good")).toHaveCount(0);
    await forEveryPage(page, (path) => test.step(path, () => expectOutageOn(page, path)));
    await page.setViewportSize(telephone);
    await page.goto("/");
    await expectAccessible(page, "the Overview on a phone");
  } finally {
    for (const replica of [first, second]) await cluster.attempt("server", "start", replica);
  }
  await expect(status).toHaveText("Healthy All servers are up");
});
