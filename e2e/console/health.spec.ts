import { openLive } from "../support/log-in.ts";
import { expect, test } from "../support/test.ts";

/** Covers the cluster's first full minute and the next one. */
const FIRST_MINUTES_MS = 150_000;

test("@long health history has charts, text summaries and tables, and the URL keeps the selection", async ({
  page,
}) => {
  test.setTimeout(2 * FIRST_MINUTES_MS);
  await openLive(page, "/nodes");
  const health = page.getByRole("region", { name: "Health over time" });
  const chart = health.getByRole("img", { name: /^CPU: node-1 at most [\d.]+ %/ });
  await expect(async () => {
    await page.reload();
    await expect(chart.locator("canvas")).toBeVisible({ timeout: 3_000 });
  }).toPass({ timeout: FIRST_MINUTES_MS });

  await health.getByLabel("Show").selectOption("State replicas");
  await expect(health.getByRole("list", { name: "Lines" })).toContainText(
    "state-replica-1state-replica-2state-replica-3",
  );
  await health.getByRole("button", { name: "the last 6 hours" }).click();
  await expect(page).toHaveURL("/nodes?of=state-replica&range=6h");
  await expect(health.getByRole("img", { name: /^Disk sync latency: state-replica-1 at most/ })).toBeVisible();

  await health.getByRole("button", { name: "Table of Memory" }).click();
  const table = health.getByRole("table", { name: "Memory" });
  await expect(table.getByRole("row")).toHaveCount(361);
  // There is no data from before the cluster started, and none is invented.
  await expect(table.getByRole("row").last()).toContainText("no data");
  await expect(table.getByRole("row").filter({ hasText: "MiB" })).not.toHaveCount(0);
  await page.reload();
  await expect(health.getByLabel("Show")).toHaveValue("state-replica");
  await expect(health.getByRole("button", { name: "the last 6 hours" })).toHaveAttribute("aria-pressed", "true");
});
