import type { Browser, Page } from "@playwright/test";
import { startIdentityProvider } from "../../tooling/test/identity-provider.mjs";
import { confirm } from "../support/confirm.ts";
import { waitUntilLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

const LIMIT_MS = 240_000;
const people = {
  ada: { email: "ada@example.org", email_verified: true, name: "Ada <b>bold</b>", groups: ["watch"] },
  ben: { email: "ben@example.org", name: "Ben", groups: ["sales"] },
};

async function setUp(page: Page, { issuer, client }: { issuer: string; client: { clientId: string; secret: string } }) {
  const dialog = page.getByRole("dialog", { name: "Single sign-on" });
  await page.getByRole("button", { name: "Set up single sign-on…" }).click();
  await dialog.getByLabel("Issuer").fill(issuer);
  await dialog.getByLabel("Client ID").fill(client.clientId);
  await dialog.getByLabel("Client secret").fill("wrong");
  await dialog.getByRole("button", { name: "Test" }).click();
  await expect(dialog.getByLabel("Client secret")).toHaveAccessibleDescription(/rejects this client/);
  await expectAccessible(page, "single sign-on");
  await dialog.getByLabel("Client secret").fill(client.secret);
  await dialog.getByLabel("Claim").fill("groups");
  await dialog.getByLabel("Role mapping").fill("watch = operator");
  await dialog.getByLabel("Treat e-mail addresses as verified").check();
  await dialog.getByRole("button", { name: "Test" }).click();
  await expect(dialog.getByText(`${issuer} accepts this client ID and secret.`)).toBeVisible();
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText(`Users can log in with ${issuer}.`)).toBeVisible();
}

/** A page without cookies. */
async function stranger(browser: Browser, baseURL: string | undefined): Promise<Page> {
  const context = await browser.newContext({ ...(baseURL && { baseURL }), storageState: { cookies: [], origins: [] } });
  return context.newPage();
}

const useSignOn = (page: Page) => page.getByRole("link", { name: "Use single sign-on" }).click();

test("@long single sign-on grants the role from a claim until an administrator disables the user", async ({
  page,
  browser,
  baseURL,
  cluster,
}) => {
  test.setTimeout(LIMIT_MS);
  const provider = await startIdentityProvider(
    `${baseURL}/api/auth/single-sign-on/callback`,
    people,
    "client_secret_post",
  );
  await page.goto("/people");
  await setUp(page, provider);
  const shown = await cluster.redoubt("user", "sign-on", "show");
  expect(shown.provider).toEqual({
    issuer: provider.issuer,
    clientId: provider.client.clientId,
    claim: "groups",
    roles: { watch: "operator" },
    trustsAddresses: true,
  });

  provider.visitor = "ada";
  const ada = await stranger(browser, baseURL);
  await ada.goto("/nodes");
  await useSignOn(ada);
  await expect(ada.getByRole("heading", { name: "Nodes", level: 1 })).toBeVisible();
  await waitUntilLive(ada);
  for (const path of ["/audit", "/people"]) {
    await ada.goto(path);
    await expect(ada.getByText("You do not have permission to view"), path).toBeVisible();
  }
  await expectAccessible(ada, "a page without permission");
  await ada.goto("/account");
  await expect(ada.getByText("have no password here")).toBeVisible();
  provider.visitor = "ben";
  const ben = await stranger(browser, baseURL);
  await ben.goto("/login");
  await useSignOn(ben);
  await expect(ben.getByRole("alert").filter({ hasText: "not been invited" })).toBeVisible();

  await page.reload();
  const row = page.getByRole("table", { name: "People" }).getByRole("row", { name: /ada@example\.org/ });
  await expect(row).toContainText("operator");
  await expect(row, "a name is text").toContainText("Ada <b>bold</b>");
  await row.getByRole("button", { name: "Change ada@example.org" }).click();
  await page.getByRole("menuitem", { name: "Disable…" }).click();
  await page.getByRole("dialog").getByLabel("Reason").fill("has left");
  await page.getByRole("dialog").getByRole("button", { name: "Disable" }).click();
  await expect(row).toContainText("disabled");
  await ada.goto("/login");
  await useSignOn(ada);
  await expect(ada.getByRole("alert").filter({ hasText: "Your account is disabled" })).toBeVisible();

  await page.getByRole("button", { name: "Change single sign-on…" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await confirm(page);
  await expect(page.getByText("Single sign-on is off.")).toBeVisible();
  await ada.goto("/login");
  await expect(ada.getByRole("link", { name: "Use single sign-on" })).toHaveCount(0);
  await ada.context().close();
  await ben.context().close();
  provider.stop();
});
