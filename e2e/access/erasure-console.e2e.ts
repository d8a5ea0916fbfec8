/** An administrator erases an end user of examples/accounts in a browser, and replays the erasure after a restore. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Page, expect as shows } from "@playwright/test";
import { expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { callUntilAnswered, type Json, send } from "../harness/http.ts";
import { after, check, scratch, step, useCluster, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { inBrowser, logIn, openLive } from "../support/log-in.ts";
import { open } from "../support/navigation.ts";
import { expectAccessible } from "../support/test.ts";

const LIMIT_MS = 120_000;
const APPROVER = { email: "paula@example.org", password: "correct horse battery" };
const see = shows.configure({ timeout: LIMIT_MS });

const cluster = useCluster(["--app", join(projectRoot, "examples/accounts"), "--nodes", "3"], "original");
const restored = useStoppedCluster("restored");
const file = (name: string): string => join(scratch.data, name);

const call = async (operation: string, input: object, token = ""): Promise<Json> => {
  const reply = await callUntilAnswered({ url: cluster.caller.url, key: token }, operation, input, {
    deadlineMs: LIMIT_MS,
  });
  expect(reply.status, operation).toBeLessThan(300);
  return reply.json;
};

async function register(name: string): Promise<{ id: string; token: string; email: string }> {
  const email = `${name}.zq7@example.org`;
  const { token } = await call("register", { email, password: "correct horse" });
  const [found] = await cluster.api.endUsers.find.mutate({ key: email });
  return { id: found?.principal.slice("user:".length) ?? "", token, email };
}

const people = step(async () => {
  const [ada, bob, eve] = [await register("ada"), await register("bob"), await register("eve")];
  await call("change-email", { email: "ada.new.zq7@example.org" }, ada.token);
  await call("leave", {}, ada.token);
  await cluster.redoubt("backup", "create", file("with-ada.backup"));
  await call("leave", {}, bob.token);
  return { ada, bob, eve };
});

/** `E2E_SCREENSHOTS` names a folder for them. */
async function look(page: Page, name: string): Promise<void> {
  await expectAccessible(page, name, ["light"]);
  expect.soft(await page.evaluate(() => document.documentElement.scrollWidth), name).toBe(page.viewportSize()?.width);
  const folder = process.env.E2E_SCREENSHOTS;
  if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
}

async function orderErasure(page: Page, button: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill("request 17 of the privacy officer");
  await dialog.getByRole("button", { name: button }).click();
  await page.waitForURL(/\/erasure\?id=/, { timeout: LIMIT_MS });
}

async function eraseOnTheUsersPage(page: Page): Promise<void> {
  const { ada, eve } = await people();
  const dialog = page.getByRole("dialog");
  await open(page, "Application", "Erasure");
  const waiting = page.getByRole("table", { name: "Waiting to be erased" });
  await see(waiting.getByRole("row")).toHaveCount(5);
  await see(waiting).not.toContainText(eve.id);
  await look(page, "waiting");
  await openLive(page, `${cluster.access.url}/end-users`);
  await page.getByRole("textbox", { name: "End user" }).fill("ada.new.zq7@example.org");
  await page.getByRole("button", { name: "Find", exact: true }).click();
  await see(page.getByRole("main")).toContainText("The account was deleted");
  await see(page.getByRole("main")).toContainText("2 deleted objects are waiting");
  await look(page, "end-user");
  await page.getByRole("button", { name: "Erase now…" }).click();
  await see(dialog).toContainText("with-ada.backup");
  await see(dialog).toContainText(`user/${ada.id} versions 1 to 2`);
  await look(page, "preview");
  await orderErasure(page, "Erase for good");
  const receipt = page.locator("#receipt");
  await see(receipt).toContainText("confirmed by every replica");
  for (const text of ["state-replica-1, state-replica-2, state-replica-3", "with-ada.backup"])
    await see(receipt).toContainText(text);
  await see(waiting).not.toContainText(ada.id);
  await look(page, "receipt");
  await receipt.getByRole("link", { name: `user/${ada.id}` }).click();
  await page.getByRole("option", { name: /^Version 2,/ }).click();
  await see(page.locator("#version")).toContainText("Its value was erased at");
  await see(page.locator("#version")).toContainText(`user:${ada.id}`);
  await look(page, "erased-version");
  await openLive(page, `${cluster.access.url}/history`);
  await page.getByLabel("Object, or type/").fill(`user/${ada.id}`);
  await page.getByRole("main").getByRole("button", { name: "Search", exact: true }).click();
  await see(page.getByRole("row", { name: /change-email/ })).toContainText("Erased");
  await look(page, "history");
}

async function approve(address: string): Promise<void> {
  const { email, password } = APPROVER;
  const { link } = await cluster.api.people.invite.mutate({ email, name: "Paula", role: "approver", forMs: 3_600_000 });
  const { origin, hash } = new URL(link);
  const body = JSON.stringify({ token: hash.slice(1), newPassword: password });
  const reset = await send({ url: origin, key: "" }, "/api/auth/reset-password", { body, headers: { origin } });
  expect(reset.status).toBe(200);
  await inBrowser(async (page) => {
    await logIn(page, { url: cluster.access.url, ...APPROVER });
    await openLive(page, address);
    await page.getByRole("button", { name: "Approve…" }).click();
    await page.getByRole("dialog").getByLabel("Reason").fill("the request is genuine");
    await page.getByRole("dialog").getByRole("button", { name: "Approve", exact: true }).click();
    await see(page.getByRole("dialog")).toHaveCount(0);
  });
}

async function askForApproval(page: Page): Promise<void> {
  const { bob, eve } = await people();
  const dialog = page.getByRole("dialog");
  const preview = async (id: string): Promise<void> => {
    await openLive(page, `${cluster.access.url}/erasure`);
    await page.getByRole("button", { name: "Erase now…" }).click();
    await dialog.getByLabel("IDs of end users").fill(id);
    await dialog.getByRole("button", { name: "Preview" }).click();
  };
  await preview(eve.id);
  await see(dialog).toContainText("It still exists");
  await see(dialog.getByRole("button", { name: "Erase for good" })).toBeDisabled();
  await look(page, "nothing-to-erase");
  await cluster.redoubt("quarantine", "two-person", "all");
  await preview(bob.id);
  await see(dialog).toContainText("with-ada.backup");
  await orderErasure(page, "Ask for approval");
  await see(page.locator("#receipt")).toContainText("It awaits a second person");
  await see(page.getByRole("button", { name: "Approve…" })).toHaveCount(0);
  await look(page, "awaiting-approval");
  await approve(page.url());
  await see(page.locator("#receipt")).toContainText("confirmed by every replica");
  await see(page.locator("#receipt")).toContainText(APPROVER.email);
  await see(page.getByRole("main")).toContainText("Nothing is waiting.");
  await page.setViewportSize({ width: 390, height: 844 });
  await look(page, "phone");
}

const erased = check("an administrator erases one user at once, and another with approval", [people], () =>
  inBrowser(async (page) => {
    page.setDefaultTimeout(LIMIT_MS);
    await logIn(page, cluster.access);
    await eraseOnTheUsersPage(page);
    await askForApproval(page);
  }),
);

check("the command line shows an erased version, and the audit log has no address", [after([erased])], async () => {
  const { ada, eve } = await people();
  const { versions } = await cluster.redoubt("state", "show", `user/${ada.id}`);
  expect(versions.map(({ erasedAt }: Json) => erasedAt !== undefined)).toEqual([true, true, false]);
  const { changes } = await cluster.redoubt("history", "search", "--object", `user/${ada.id}`);
  const shown = await cluster.command(["history", "show", changes[1].position, "--unmask", "--reason", "is it gone"]);
  expect(shown.stdout).toMatch(new RegExp(`change-email by user:${ada.id}[^]*erased at`));
  const audit = JSON.stringify(await cluster.redoubt("audit", "list"));
  expect([audit.includes("erasures.finish"), `${audit}${shown.stdout}`.includes("zq7")]).toEqual([true, false]);
  expect((await cluster.command(["erasure", "run", "--user", ada.id, "--reason", "once more"])).stderr).toContain(
    "nothing to erase",
  );
  expect(await cluster.api.endUsers.find.mutate({ key: "ada.new.zq7@example.org" })).toEqual([]);
  expect(await call("me", {}, eve.token)).toMatchObject({ email: eve.email });
});

check(
  "a replay after a restore erases again, and the period erases what is deleted afterwards",
  [after([erased])],
  async () => {
    const { ada, bob } = await people();
    const list = JSON.stringify(await cluster.redoubt("erasure", "export"));
    expect(list).not.toContain("zq7");
    writeFileSync(file("erasures.json"), list);
    await cluster.redoubt("down");
    await restored.redoubt(
      "restore",
      file("with-ada.backup"),
      "--allow-revoked-credentials",
      "--port-base",
      String(restored.portBase),
    );
    await restored.start();
    const erasedOf = async (id: string): Promise<number> =>
      (await restored.redoubt("state", "show", `user/${id}`)).versions.filter(({ erasedAt }: Json) => erasedAt).length;
    expect(await erasedOf(ada.id)).toBe(0);
    const { code, value } = await restored.attempt("erasure", "replay", file("erasures.json"), "--reason", "restored");
    expect([code, await erasedOf(ada.id)]).toEqual([1, 2]);
    expect(value.left).toContainEqual(expect.objectContaining({ object: `user/${bob.id}`, why: "restored" }));
    await restored.redoubt("config", "set", "erasureDelayMs=10s");
    await call("leave", {}, (await call("login", { email: bob.email, password: "correct horse" })).token);
    const [deletion] = (await restored.api.erasures.waiting.query({ user: bob.id })).deletions;
    const done = await until("the period has ended", LIMIT_MS, async () =>
      (await restored.api.erasures.list.query({ user: bob.id })).find(({ state }) => state === "done"),
    );
    expect([done.requestedAt >= (deletion?.dueAt ?? "never"), await erasedOf(bob.id)]).toEqual([true, 1]);
  },
);
