import { rmSync } from "node:fs";
import type { Page } from "@playwright/test";
import { openLive } from "../../support/log-in.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

async function search(page: Page, text: string): Promise<void> {
  await page.getByRole("searchbox", { name: "Search", exact: true }).fill(text);
  await page.keyboard.press("Enter");
}

test("@slow backups are scheduled to a destination that the host allows", async ({ page, cluster }) => {
  const folder = `${cluster.data}-scheduled`;
  const schedule = async () => (await cluster.api.backups.show.query()).schedule;
  const dialog = page.getByRole("dialog");
  await openLive(page, "/");
  await search(page, "schedule backups");
  await expect(dialog).toContainText("The host allows no destination yet.");
  await cluster.redoubt("backup", "allow", folder);
  await expect(dialog.getByLabel("Destination")).toHaveValue(folder);
  await dialog.getByLabel("Back up", { exact: true }).selectOption("At an interval");
  await dialog.getByLabel("Interval", { exact: true }).fill("10s");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(dialog.getByLabel("Interval", { exact: true })).toHaveAccessibleDescription(/at least a minute/i);
  await expectAccessible(page, "the schedule's dialog", ["light"]);
  await dialog.getByLabel("Interval", { exact: true }).fill("6h");
  await page.keyboard.press("Enter");
  await expect.poll(schedule).toMatchObject({ folder, intervalSeconds: 21_600, keep: 7 });

  await expect
    .poll(async () => (await cluster.api.backups.show.query()).lastGoodAt, { timeout: 120_000 })
    .not.toBeNull();
  await page.getByRole("button", { name: "Change schedule…" }).click();
  await expect(dialog.getByLabel("Interval", { exact: true })).toHaveValue("6h");
  await dialog.getByLabel("Back up", { exact: true }).selectOption("Never");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect.poll(schedule).toBeNull();
  await cluster.redoubt("backup", "allow", folder, "--off");
  rmSync(folder, { recursive: true });
});

test("a server is found as the picture spells it, and one that keeps crashing can be replaced or stopped on Nodes", async ({
  page,
  cluster,
}) => {
  const name = "state-replica-3";
  await openLive(page, "/");
  await search(page, "replica 3");
  await expect(page).toHaveURL(`/servers/${name}`);
  const crash = async (): Promise<void> => {
    const pid = (await cluster.servers()).find((each) => each.name === name)?.pid;
    if (pid) process.kill(pid, "SIGKILL");
  };
  const crashing = setInterval(() => crash().catch(String), 200);
  const dialog = page.getByRole("dialog");
  try {
    await search(page, "replace server");
    await page.getByRole("button", { name: `Replace ${name}` }).click();
    await expect(dialog).toContainText(`Replace ${name}`);
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: `Stop ${name}` }).click();
    await dialog.getByLabel("Reason").fill("it keeps crashing");
    await dialog.getByRole("button", { name: "Stop", exact: true }).click();
    await expect(dialog, "the stop is not refused").toBeHidden();
  } finally {
    clearInterval(crashing);
    await cluster.redoubt("server", "start", name);
  }
  await cluster.complete(60_000);
});
