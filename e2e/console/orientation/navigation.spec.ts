import { openLive, waitUntilLive } from "../../support/log-in.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

test("a phone has a menu that closes after a choice", async ({ page }) => {
  await page.goto("/replication");
  await waitUntilLive(page);
  const sections = page.getByRole("navigation", { name: "Pages", exact: true });
  await expect(sections.getByRole("link")).toHaveCount(8);
  await expect(sections.locator("[aria-current=page]")).toHaveText("Replication");

  await page.setViewportSize({ width: 390, height: 844 });
  await expect(sections).toBeHidden();
  await page.getByRole("button", { name: "Menu" }).click();
  await sections.getByRole("link", { name: "Alerts" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Alerts");
  await expect(sections).toBeHidden();
});

test("the search finds pages and actions by keyboard", async ({ page }) => {
  await openLive(page, "/");
  await page.keyboard.press("/");
  await page.keyboard.type("back");
  await expect(page.getByRole("listbox", { name: "Results" }).getByRole("option")).toHaveText([
    /^Back up now/,
    /^Schedule backups/,
    /^Verify a backup/,
    /^Backtest a rule/,
    /^Roll back the application/,
    /^Storage/,
    /^Change the number of servers/,
    /^Look up “back”/,
  ]);
  await expectAccessible(page, "the results of a search");
  for (let row = 0; row < 5; row++) await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Storage");

  await page.keyboard.press("Control+k");
  await page.keyboard.type("invite\n");
  await expect(page.getByRole("dialog")).toContainText("Invite");
  await expect(page).toHaveURL("/people");
});
