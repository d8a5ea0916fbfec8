import type { CDPSession, Page } from "@playwright/test";
import { logIn, waitUntilLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

test.use({ storageState: { cookies: [], origins: [] } });

/** A virtual security key that responds immediately. */
async function plugIn(page: Page): Promise<{ key: CDPSession; authenticatorId: string }> {
  const key = await page.context().newCDPSession(page);
  await key.send("WebAuthn.enable");
  const options = {
    protocol: "ctap2",
    transport: "internal",
    hasResidentKey: true,
    hasUserVerification: true,
  } as const;
  const { authenticatorId } = await key.send("WebAuthn.addVirtualAuthenticator", {
    options: { ...options, isUserVerified: true, automaticPresenceSimulation: true },
  });
  return { key, authenticatorId };
}

async function logOut(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("menuitem", { name: "Log out" }).click();
  await expect(page).toHaveURL(/\/login$/);
}

test("a passkey logs in; the password alone, a cloned passkey and a removed one are refused @long", async ({
  page,
  cluster,
}) => {
  const { email, password } = cluster.access;
  // Browsers do not allow passkeys on an IP address.
  const url = cluster.access.url.replace("127.0.0.1", "localhost");
  const { key, authenticatorId } = await plugIn(page);
  await logIn(page, { url, email, password });
  await page.goto(`${url}/account`);
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Add a passkey…" }).click();
  await expectAccessible(page, "a new passkey");
  await dialog.getByLabel("Name").fill("Telephone");
  await dialog.getByLabel("Your password").fill(`${password}!`);
  await dialog.getByRole("button", { name: "Add" }).click();
  await expect(dialog.getByLabel("Your password")).toHaveAccessibleDescription("The password is incorrect.");
  await dialog.getByLabel("Your password").fill(password);
  await dialog.getByRole("button", { name: "Add" }).click();
  const row = page.getByRole("table", { name: "Your passkeys" }).getByRole("row", { name: /Telephone/ });
  await expect(row).toContainText(url);
  await expect(row).toContainText("never");
  const { credentials } = await key.send("WebAuthn.getCredentials", { authenticatorId });

  await logOut(page);
  await page.getByRole("button", { name: "Use a passkey" }).click();
  await waitUntilLive(page);
  await page.goto(`${url}/account`);
  await expect(row).not.toContainText("never");
  await logOut(page);
  await page.getByLabel("E-mail").fill(email);
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Log in" }).click();
  await expect(page.getByRole("heading", { name: "Second factor" })).toBeVisible();
  await page.getByRole("button", { name: "Use a passkey" }).click();
  await waitUntilLive(page);
  const { credentials: used } = await key.send("WebAuthn.getCredentials", { authenticatorId });

  // An earlier clone of the passkey has a lower signature counter than the console expects.
  const [copy] = credentials;
  const [current] = used;
  if (copy === undefined || current === undefined) throw new Error("the key holds no passkey");
  const hold = async (credential: typeof copy) => {
    await key.send("WebAuthn.clearCredentials", { authenticatorId });
    await key.send("WebAuthn.addCredential", { authenticatorId, credential });
  };
  await logOut(page);
  await hold(copy);
  await page.getByRole("button", { name: "Use a passkey" }).click();
  await expect(page.getByRole("alert").filter({ hasText: "could not be verified" })).toBeVisible();
  await hold(current);
  await page.getByRole("button", { name: "Use a passkey" }).click();
  await waitUntilLive(page);

  await page.goto(`${url}/account`);
  await row.getByRole("button", { name: "Remove Telephone" }).click();
  await dialog.getByLabel("Your password").fill(password);
  await dialog.getByRole("button", { name: "Remove" }).click();
  await expect(row).toBeHidden();
  await logOut(page);
  await page.getByRole("button", { name: "Use a passkey" }).click();
  await expect(page.getByRole("alert").filter({ hasText: "not registered here" })).toBeVisible();
  await logIn(page, { url, email, password });
});
