import { confirm } from "../../support/confirm.ts";
import { openLive } from "../../support/log-in.ts";
import { open } from "../../support/navigation.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

test("@slow a search and an unfinished rule are still there after Back", async ({ page }) => {
  for (const [path, label] of [
    ["/history", "Operation"],
    ["/rules?edit", "Description"],
  ] as const) {
    await openLive(page, path);
    await page.getByLabel(label, { exact: true }).fill("transfer");
    await open(page, "Incidents");
    await page.waitForURL("/incidents");
    await page.goBack();
    await expect(page.getByLabel(label, { exact: true })).toHaveValue("transfer");
  }
});

test("@slow a dialog keeps its input through a stray click, Escape, Back and a new login", async ({
  page,
  context,
}) => {
  await openLive(page, "/");
  await open(page, "Alerts");
  await page.getByRole("button", { name: /^Silence/ }).click();
  const dialog = page.getByRole("dialog");
  const send = () => dialog.getByRole("button", { name: "Silence" }).click();
  await dialog.getByLabel("Reason").fill("a form to keep");
  await page.mouse.click(5, 5);
  await page.keyboard.press("Escape");
  await expect(dialog).toContainText("Your input is not saved");
  await dialog.getByLabel("Subject").fill("node-99");
  await expect(dialog).not.toContainText("Your input is not saved");
  await page.evaluate(() => history.back());
  await expect(dialog).toContainText("Your input is not saved");

  await dialog.getByLabel("Duration").fill("6h");
  const cookies = await context.cookies();
  await context.clearCookies();
  await send();
  await expect(dialog.getByRole("link", { name: /Log in again/ })).toHaveAttribute("target", "_blank");
  await expectAccessible(page, "a dialog without a session");
  await context.addCookies(cookies);
  await send();
  await expect(dialog).toContainText("is called node-99");
  await dialog.getByLabel("Subject").fill("backups");
  await send();

  const row = page.getByRole("row", { name: /a form to keep/ });
  const until = Date.parse((await row.locator("time").getAttribute("datetime")) ?? "");
  expect((until - Date.now()) / 3_600_000).toBeCloseTo(6, 1);
  await row.getByRole("button").dblclick();
  await expectAccessible(page, "a confirmation");
  await confirm(page);
  await expect(row).toHaveCount(0);
});

test("@slow automatic scaling changes only when it is saved", async ({ page }) => {
  await openLive(page, "/replication");
  const choice = page.getByRole("combobox", { name: "State masters: automatic scaling" });
  const save = page.getByRole("button", { name: /^Save automatic scaling/ });
  await choice.selectOption("1");
  await expect(save).toBeVisible();
  await openLive(page, "/replication");
  await expect(choice).toHaveValue("");
  for (const value of ["1", ""]) {
    await choice.selectOption(value);
    await save.click();
    await expect(save).toHaveCount(0);
    await expect(choice).toHaveValue(value);
  }
});
