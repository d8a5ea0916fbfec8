/** What changes between seeing and acting. */
import { call } from "../../harness/http.ts";
import { logIn, openLive } from "../../support/log-in.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

const reason = "a test of changes";

test("@long a decision leaves out later arrivals, and revoked senders unless the reviewer insists", async ({
  page,
  cluster,
}) => {
  test.slow();
  const { api } = cluster;
  const dialog = page.getByRole("dialog");
  const rule = {
    name: "meanwhile",
    expression: 'operation == "deposit" && input.customer == 650',
    action: "hold",
    mode: "enforce",
  } as const;
  await api.rules.save.mutate({ rule, skipBacktest: true, reason });
  const stateOf = async (requestId: string) => (await api.quarantine.item.query({ requestId })).state;
  const hold = async (client: string, amount: number): Promise<string> => {
    const { key } = await api.clients.add.mutate({ client });
    const { headers } = await call({ ...cluster.caller, key }, "deposit", {
      customer: 650,
      account: "checking",
      amount,
    });
    const requestId = String(headers["redoubt-request-id"]);
    await expect(() => stateOf(requestId)).toPass();
    return requestId;
  };
  const [honest, leaked] = [await hold("punctual", 5), await hold("leaked", 6)];
  const { previewId } = await cluster.redoubt("quarantine", "run", honest, "--same-payload", "--dry-run");
  await openLive(page, "/quarantine?by=cause&check=meanwhile");
  await page.getByRole("table", { name: "Quarantine" }).getByRole("checkbox").check();
  const late = await hold("latecomer", 5);
  await api.rules.remove.mutate({ name: rule.name, reason });
  await expect(cluster.redoubt("quarantine", "run", honest, "--same-payload", "--preview", previewId)).rejects.toThrow(
    "changed since the preview",
  );
  await expect(page.getByText("1 new, not selected")).toBeVisible();
  await expectAccessible(page, "a row with a new request");

  await page.getByRole("region", { name: "Bulk decision" }).getByRole("button", { name: "Run them…" }).click();
  await expect(dialog.locator("tbody tr")).toHaveText([/punctual/, /leaked/]);
  await api.clients.rotate.mutate({ client: "leaked", keepSeconds: 0 });
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByRole("button", { name: "Run them" }).click();
  await expect(dialog).toContainText("Skips 1 request from leaked");
  await expectAccessible(page, "a decision with a revoked sender");
  await dialog.getByRole("button", { name: "Run it" }).click();
  await expect(page.getByText("Succeeded (200)")).toBeVisible();
  expect(await Promise.all([honest, leaked, late].map(stateOf))).toEqual(["released", "new", "new"]);

  await expect(cluster.redoubt("quarantine", "run", leaked)).rejects.toThrow("--insist");
  await openLive(page, `/quarantine/${leaked}`);
  await page.getByRole("button", { name: "Run it…" }).click();
  await dialog.getByLabel("Also run 1 request").check();
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByRole("button", { name: "Run it" }).click();
  await expect.poll(async () => (await api.quarantine.item.query({ requestId: leaked })).replyStatus).toBe(200);
  await cluster.redoubt("quarantine", "reject", late);
});

test("@long a rule that has changed since it was shown is not enforced or removed", async ({ cluster }) => {
  const { rules } = cluster.api;
  const file = await rules.export.query();
  const { previewId } = await rules.import.mutate({ file, prune: true, dryRun: true });
  const rule = { name: "added-meanwhile", expression: "inputSize > 99999", action: "count" } as const;
  const { name, revision } = await rules.save.mutate({ rule });
  await expect(rules.import.mutate({ file, prune: true, previewId })).rejects.toThrow("changed since the preview");
  await rules.save.mutate({ rule: { ...rule, expression: "inputSize > 1" }, revision });
  await expect(rules.setMode.mutate({ name, revision, mode: "enforce" })).rejects.toThrow("in the meantime");
  await expect(rules.remove.mutate({ name, revision })).rejects.toThrow("in the meantime");
  await rules.remove.mutate({ name, revision: revision + 1 });
});

test("@long the block dialog names the block that it would shorten", async ({ page, cluster }) => {
  const [host, dialog] = ["198.51.100.88", page.getByRole("dialog")];
  await cluster.api.blocks.block.mutate({ host, reason: "card fraud", forMs: null });
  await openLive(page, "/blocks");
  await page.getByRole("button", { name: "Block…" }).click();
  await dialog.getByLabel("Client, address or network").fill(host);
  await expect(dialog).toContainText(/Keeps the permanent block .*card fraud/);
  await dialog.getByLabel("Shorten the existing block").check();
  await expect(dialog).toContainText("Replaces the permanent block");
  await expectAccessible(page, "a block that replaces another");
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByRole("button", { name: "Block", exact: true }).click();
  await expect(dialog).toHaveCount(0);
  expect(await cluster.api.blocks.list.query()).toContainEqual(
    expect.objectContaining({ host, until: expect.any(String) }),
  );
  await cluster.api.blocks.unblock.mutate({ host, reason });
});

test("@long a disabled administrator's tokens and links end", async ({ page, browser, cluster }) => {
  test.slow();
  const { api } = cluster;
  const [email, password] = ["leaver@example.org", "a long password of a leaver"];
  const own = await (await browser.newContext({ storageState: { cookies: [], origins: [] } })).newPage();
  const { link } = await api.people.invite.mutate({ email, name: "Leaver", role: "admin" });
  const { url } = cluster.access;
  await own.goto(link);
  await own.getByLabel("New password").fill(password);
  await own.getByLabel("Confirm password").fill(password);
  await own.getByRole("button", { name: "Set the password" }).click();
  await expect(own.getByText("Your password is set")).toBeVisible();
  await logIn(own, { url, email, password });
  const mutate = (name: string, json: object) =>
    own.request.post(`${url}/api/trpc/${name}`, { data: { json }, headers: { origin: url } });
  const { token } = (await (await mutate("tokens.create", { name: "leavers", role: "admin" })).json()).result.data.json;
  await mutate("people.invite", { email: "friend@example.org", name: "Friend", role: "admin" });
  await own.context().close();
  const statusOfToken = async () =>
    (await fetch(`${url}/api/trpc/cluster.status`, { headers: { authorization: `Bearer ${token}` } })).status;
  expect(await statusOfToken()).toBe(200);

  const dialog = page.getByRole("dialog");
  await openLive(page, "/people");
  await page.getByRole("button", { name: `Change ${email}` }).click();
  await page.getByRole("menuitem", { name: "Disable" }).click();
  await expect(dialog).toContainText(/the API token leavers.*the password link for friend/);
  await expectAccessible(page, "what ends with a user");
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByRole("button", { name: "Disable" }).click();
  await expect(dialog).toHaveCount(0);
  expect(await statusOfToken()).toBe(401);
  expect(await api.people.list.query()).toContainEqual(expect.objectContaining({ name: "Friend", linkUntil: null }));
});
