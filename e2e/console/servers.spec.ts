import type { Page } from "@playwright/test";
import { openLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

async function search(page: Page, text: string): Promise<void> {
  const box = page.getByRole("searchbox", { name: "Search", exact: true });
  await box.fill(text);
  await box.press("Enter");
}

async function act(page: Page, action: string, server: string): Promise<void> {
  await page.getByRole("button", { name: `${action} ${server}` }).click();
  await page.getByRole("dialog").getByLabel("Reason").fill("browser test");
  await page.getByRole("dialog").getByRole("button", { name: action, exact: true }).click();
}

const fact = (page: Page, title: string) =>
  page.getByRole("region", { name: "Status" }).locator(`dt:text-is("${title}") + dd`);

test("@long a server is found by name, stopped and started, and a stop that would lose the quorum is refused", async ({
  page,
}) => {
  await openLive(page, "/");
  await search(page, "state-replica");
  await expect(page.getByRole("alert").filter({ hasText: "Several names match: server state-replica-" })).toBeVisible();
  await search(page, "replica-2");
  await expect(page).toHaveURL("/servers/state-replica-2");
  await expect(fact(page, "State")).toHaveText("up");
  await act(page, "Stop", "state-replica-2");
  await expect(fact(page, "State")).toContainText("down");
  await expect(page.getByRole("list", { name: "Recent events" })).toContainText("state-replica-2 is down");

  await openLive(page, "/servers/state-replica-1");
  await act(page, "Stop", "state-replica-1");
  const dialog = page.getByRole("dialog");
  await expect(dialog.getByRole("alert")).toContainText("state-replica-2 was stopped");
  await expect(dialog.getByLabel("Force")).not.toBeChecked();
  await expectAccessible(page, "a refused stop");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await expect(fact(page, "State")).toHaveText("up");
  await expect(page.getByRole("region", { name: "Events" })).not.toContainText("state-replica-2 is down");

  await search(page, "state-replica-2");
  await act(page, "Start", "state-replica-2");
  await expect(fact(page, "State")).toHaveText("up");
  const lines = page.getByRole("region", { name: "Log lines" }).getByRole("listitem");
  await expect(lines.first()).toBeVisible();
  await page.getByLabel("Contains").fill("no line has this text");
  await expect(page.getByText("No matching log lines")).toBeVisible();
});

test("@long a server is rejuvenated and isolated from its node's page, and both pages chart only their own subject", async ({
  page,
  cluster,
}) => {
  test.setTimeout(240_000);
  const name = "execution-server-3";
  const pidOf = async () => (await cluster.servers()).find((each) => each.name === name && each.state === "up")?.pid;
  await openLive(page, `/servers/${name}`);
  const node = (await fact(page, "Node").textContent()) ?? "";
  await fact(page, "Node").getByRole("link").click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(node);
  for (const action of ["Rejuvenate", "Isolate"]) {
    const before = await pidOf();
    await act(page, action, name);
    await expect.poll(async () => ((await pidOf()) ?? before) !== before, { timeout: 100_000 }).toBe(true);
  }
  await expect(page.getByRole("region", { name: "Log lines" })).toContainText(name);
  for (const [path, subject] of [
    ["nodes", node],
    ["servers", name],
  ]) {
    await expect(async () => {
      await page.goto(`/${path}/${subject}`);
      await expect(page.getByRole("list", { name: "Lines" })).toHaveText(`${subject}no data`, { timeout: 5_000 });
    }).toPass({ timeout: 130_000 });
    await expect(page.getByRole("img", { name: /^Memory: / }).locator("canvas")).toBeVisible();
    await expectAccessible(page, `the page of ${subject}`);
  }
  await expect(fact(page, "Isolation")).toHaveText(/\d archives?/);
});
