import { callUntilAnswered, send } from "../harness/http.ts";
import { openLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

test("@long a client is added, found with its requests, given a new key and revoked", async ({ page, cluster }) => {
  const balance = async (key: string) =>
    (await send({ url: cluster.caller.url, key }, "/v1/operations/balance", { body: '{"customer":5}' })).status;
  const dialog = page.getByRole("dialog");
  const takeKey = async () => {
    const key = (await dialog.getByLabel("New key").textContent()) ?? "";
    await dialog.getByRole("button", { name: "Done" }).click();
    await expect(page.getByText(key)).toHaveCount(0);
    return key;
  };
  await openLive(page, "/clients");
  await page.getByRole("button", { name: "Add client…" }).click();
  await dialog.getByLabel("Name").fill("Web Shop");
  await dialog.getByRole("button", { name: "Add client" }).click();
  await expect(dialog.getByText("expected lower-case letters")).toBeVisible();
  await dialog.getByLabel("Name").fill("web-shop");
  await dialog.getByRole("button", { name: "Add client" }).click();
  const first = await takeKey();
  expect(await balance(first)).toBe(200);
  await callUntilAnswered(cluster.caller, "balance", { customer: 6 });

  await page.getByRole("searchbox", { name: "Search", exact: true }).fill("web-shop");
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL("/clients/web-shop");
  await expect(page.getByRole("table", { name: "Verified requests" }).getByRole("row")).toHaveCount(2);
  await page.getByRole("link", { name: "View more verified requests" }).click();
  await expect(page.getByLabel("Client", { exact: true })).toHaveValue("web-shop");
  await expect(page.getByRole("table", { name: "Requests" }).getByRole("row")).toHaveCount(2);
  await page.goBack();

  await page.getByRole("button", { name: "Rotate key of web-shop" }).click();
  await dialog.getByLabel("Accept the current key for").fill("1h");
  await dialog.getByRole("button", { name: "Rotate key" }).click();
  const second = await takeKey();
  await expect(page.getByText("2 keys; the previous one expires")).toBeVisible();
  expect([await balance(first), await balance(second)]).toEqual([200, 200]);

  await page.getByRole("button", { name: "Revoke web-shop" }).click();
  await expect(dialog.getByRole("button", { name: "Revoke client" })).toBeDisabled();
  await dialog.getByLabel("Type web-shop to confirm").fill("web-shop");
  await dialog.getByRole("button", { name: "Revoke client" }).click();
  await expect(page.getByText("revoked", { exact: true })).toBeVisible();
  expect([await balance(first), await balance(second)]).toEqual([401, 401]);
});

test("@long an API token works through the console's address with its own role until it is revoked", async ({
  page,
  cluster,
}) => {
  const call = async (token: string, procedure: string) =>
    (await fetch(`${cluster.access.url}/api/trpc/${procedure}`, { headers: { authorization: `Bearer ${token}` } }))
      .status;
  const dialog = page.getByRole("dialog");
  await openLive(page, "/people");
  await page.getByRole("button", { name: "Create token…" }).click();
  await dialog.getByLabel("Name").fill("grafana");
  await dialog.getByRole("button", { name: "Create token" }).click();
  const token = (await dialog.getByLabel("New token").textContent()) ?? "";
  await expectAccessible(page, "a new token");
  await dialog.getByRole("button", { name: "Done" }).click();
  const row = page.getByRole("table", { name: "API tokens" }).getByRole("row", { name: /^grafana/ });
  await expect(row).toContainText("never used");
  expect([await call(token, "cluster.status"), await call(token, "tokens.list")]).toEqual([200, 403]);
  await expect(row).not.toContainText("never used");

  await row.getByRole("button", { name: "Revoke grafana" }).click();
  await dialog.getByRole("button", { name: "Revoke token" }).click();
  await expect(row).toContainText("revoked");
  expect(await call(token, "cluster.status")).toBe(401);

  const value = await cluster.redoubt("token", "add", "audit-export", "--role", "auditor", "--valid-for", "never");
  expect(await call(value.token, "tokens.list")).toBe(200);
  await expect(page.getByRole("row", { name: /^audit-export/ })).toContainText("auditor");
});

test("@long an object's value needs the permission and a reason, and masks confidential fields until asked", async ({
  page,
  cluster,
}) => {
  const { json } = await callUntilAnswered(cluster.caller, "balance", { customer: 950 });
  const dialog = page.getByRole("dialog");
  await openLive(page, "/state/account%2F950");
  await page.getByRole("button", { name: "Show value" }).click();
  await dialog.getByLabel("Reason").fill("support case 17");
  await dialog.getByRole("button", { name: "Show value" }).click();
  const value = page.getByRole("region", { name: "Value", exact: true });
  await expect(value).toContainText(`"checking": ${json.checking}`);
  await expect(value).toContainText('"holder": "••••••"');
  await page.getByRole("button", { name: "Unmask…" }).click();
  await expect(dialog.getByLabel("Reason")).toHaveValue("");
  await dialog.getByLabel("Reason").fill("support case 17");
  await dialog.getByRole("button", { name: "Unmask" }).click();
  await expect(value).toContainText(/"holder": "\p{L}/u);
  await expectAccessible(page, "a value");

  const printed = await cluster.redoubt("state", "value", "account/950", "--reason", "by command");
  expect(JSON.parse(printed.text)).toMatchObject({ checking: json.checking, holder: "••••••" });

  const viewer = await cluster.redoubt("token", "add", "no-payloads");
  const refused = await fetch(`${cluster.access.url}/api/trpc/state.value`, {
    method: "POST",
    headers: { authorization: `Bearer ${viewer.token}`, "content-type": "application/json" },
    body: JSON.stringify({ json: { object: "account/950", number: 1, c1: "0".repeat(64), reason: "curious" } }),
  });
  expect(refused.status).toBe(403);
  await page.goto("/audit");
  await expect(page.getByRole("row").filter({ hasText: "support case 17" })).toHaveCount(2);
});
