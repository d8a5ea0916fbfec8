import type { Page } from "@playwright/test";
import { waitUntilLive } from "../support/log-in.ts";
import { oneTimeCode } from "../support/one-time-code.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

const EMAIL = "ines@example.org";
const PASSWORD = "a long enough password";
const LIMIT_MS = 240_000;

async function invite(page: Page): Promise<string> {
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Invite…" }).click();
  await dialog.getByLabel("E-mail").fill(EMAIL);
  await dialog.getByLabel("Name").fill("Ines <b>bold</b>");
  await dialog.getByLabel("Role").selectOption("operator");
  await expectAccessible(page, "an invitation");
  await dialog.getByRole("button", { name: "Create link" }).click();
  const made = page.getByRole("dialog", { name: `Link for ${EMAIL}` });
  const link = (await made.locator("code").textContent()) ?? "";
  await made.getByRole("button", { name: "Done" }).click();
  return link;
}

async function join(page: Page, link: string): Promise<void> {
  await page.goto(link);
  await page.getByLabel("New password").fill(PASSWORD);
  await page.getByLabel("Confirm password").fill(`${PASSWORD}!`);
  await page.getByRole("button", { name: "Set the password" }).click();
  await expect(page.getByLabel("Confirm password")).toHaveAccessibleDescription(/do not match/);
  await page.getByLabel("Confirm password").fill(PASSWORD);
  await page.getByRole("button", { name: "Set the password" }).click();
  await page.getByRole("link", { name: "Log in" }).click();
}

async function typePassword(page: Page): Promise<void> {
  await page.getByLabel("E-mail").fill(EMAIL);
  await page.getByLabel("Password").fill(PASSWORD);
  await page.getByRole("button", { name: "Log in" }).click();
}

/** Returns the authenticator app's secret and a recovery code. */
async function setUpSecondFactor(page: Page): Promise<{ key: string; recoveryCode: string }> {
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("menuitem", { name: "Password and second factor" }).click();
  await page.getByRole("button", { name: "Set up…" }).click();
  await dialog.getByLabel("Your password").fill(PASSWORD);
  await dialog.getByRole("button", { name: "Continue" }).click();
  await expect(dialog.getByRole("img", { name: "QR code for the authenticator app" })).toBeVisible();
  await expectAccessible(page, "the set-up of a second factor");
  const key = ((await dialog.locator("code").textContent()) ?? "").replaceAll(" ", "");
  const recoveryCode = (await dialog.getByRole("listitem").first().textContent()) ?? "";
  await dialog.getByLabel("Code", { exact: true }).fill("000000");
  await dialog.getByRole("button", { name: "Turn on" }).click();
  await expect(dialog.getByLabel("Code", { exact: true })).toHaveAccessibleDescription(/That code is incorrect/);
  await dialog.getByLabel("Code", { exact: true }).fill(oneTimeCode(key));
  await dialog.getByRole("button", { name: "Turn on" }).click();
  await expect(page.getByRole("button", { name: "Turn off…" })).toBeVisible();
  return { key, recoveryCode };
}

test("@long an invited user sets up a second factor, and is logged out when an administrator disables them", async ({
  page,
  browser,
  baseURL,
}) => {
  test.setTimeout(LIMIT_MS);
  await page.goto("/people");
  const link = await invite(page);
  const row = page.getByRole("table", { name: "People" }).getByRole("row", { name: new RegExp(EMAIL) });
  await expect(row).toContainText("invited until");
  await expect(row, "a name is text").toContainText("Ines <b>bold</b>");

  const theirs = await browser.newContext({ baseURL, storageState: { cookies: [], origins: [] } });
  const ines = await theirs.newPage();
  await join(ines, link);
  await typePassword(ines);
  await waitUntilLive(ines);
  const { key, recoveryCode } = await setUpSecondFactor(ines);

  const logOut = async () => {
    await ines.getByRole("button", { name: "Your account" }).click();
    await ines.getByRole("menuitem", { name: "Log out" }).click();
    await expect(ines).toHaveURL("/login");
  };
  await logOut();
  await typePassword(ines);
  await ines.getByLabel("Code").fill(oneTimeCode(key, Date.now() + 30_000));
  await ines.getByRole("button", { name: "Continue" }).click();
  await waitUntilLive(ines);
  await logOut();
  await typePassword(ines);
  await ines.getByRole("button", { name: "Use a recovery code" }).click();
  await ines.getByLabel("Recovery code").fill(recoveryCode);
  await ines.getByRole("button", { name: "Continue" }).click();
  await waitUntilLive(ines);

  await page.reload();
  await expect(row).toContainText("operator");
  await row.getByRole("button", { name: `Change ${EMAIL}` }).click();
  await page.getByRole("menuitem", { name: "Disable…" }).click();
  await page.getByRole("dialog").getByLabel("Reason").fill("has left");
  await page.getByRole("dialog").getByRole("button", { name: "Disable" }).click();
  await expect(row).toContainText("disabled");
  await expect(ines.getByText("Your session has ended."), "what they look at").toBeVisible();
  await ines.goto("/nodes");
  await expect(ines).toHaveURL("/login?page=%2Fnodes");
  await theirs.close();
});
