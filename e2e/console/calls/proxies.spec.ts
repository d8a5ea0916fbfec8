import { logIn } from "../../support/log-in.ts";
import { openOtherAddress } from "../../support/other-address.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

const CLIENT = "203.0.113.7";

test("@long behind two proxies: a wrong address is explained, and the audit log has the client's own address", async ({
  browser,
  cluster,
}) => {
  const other = await openOtherAddress(cluster.access.url);
  const configure = (...args: string[]) => cluster.timed("user", "console-address", ...args);
  const page = await browser.newPage({
    storageState: { cookies: [], origins: [] },
    extraHTTPHeaders: { "x-forwarded-for": `198.51.100.1, ${CLIENT}:4711, 10.0.0.5` },
  });
  try {
    await page.goto(`${other.url}/login`);
    await page.getByLabel("E-mail").fill(cluster.access.email);
    await page.getByLabel("Password").fill(cluster.access.password);
    await page.getByRole("button", { name: "Log in" }).click();
    const explanation = page.getByRole("alert").filter({ hasText: "not configured for this address" });
    await expect(explanation).toBeVisible();
    await expectAccessible(page, "a log-in at a wrong address");

    const { value } = await configure(other.url, "--trust-proxy", "10.0.0.0/8");
    expect(value).toMatchObject({ url: other.url, trustedProxies: ["10.0.0.0/8"], problem: null });
    await logIn(page, { ...cluster.access, url: other.url });
    await page.goto(`${other.url}/account`);
    await expect(page.getByRole("row", { name: /\(current\)/ })).toContainText(CLIENT);
    const audited = async () => JSON.stringify(await cluster.redoubt("audit", "list", "--action", "login"));
    await expect.poll(audited).toContain(CLIENT);

    await page.goto(`${other.url}/alerts/channels`);
    await page.getByRole("button", { name: "Change the console address" }).click();
    const dialog = page.getByRole("dialog");
    await expect(dialog.getByLabel("Trusted proxies")).toHaveValue("10.0.0.0/8");
    await dialog.getByLabel("Trusted proxies").fill("10.0.0.0/33");
    await dialog.getByRole("button", { name: "Save" }).click();
    await expect(dialog.getByLabel("Trusted proxies")).toHaveAccessibleDescription(/expected an address or a network/);
    await expectAccessible(page, "the console's address");
    await configure("none");
    await dialog.getByRole("button", { name: "Save" }).click();
    await expect(explanation, "a change from an address that is no longer the console's").toBeVisible();
  } finally {
    await configure("none", "--trust-proxy", "none");
    await page.close();
    other.close();
  }
});
