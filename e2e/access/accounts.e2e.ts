/** examples/accounts on a real cluster: its page in a browser, a mail server on loopback, a failover, and erasure. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "@playwright/test";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { searchFolder } from "../conduit/search.ts";
import { EffectReceivers } from "../effects/effect-receivers.ts";
import { call as callOnce, callUntilAnswered } from "../harness/http.ts";
import { after, check, scratch, useCluster, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { inBrowser } from "../support/log-in.ts";
import { setMailServer } from "../support/mail-server.ts";

const LIMIT_MS = 90_000;
const EXAMPLE = join(projectRoot, "examples/accounts");
const ADA = { email: "ada.zq7@example.org", password: "correct horse" };
const BOB = { email: "bob.zq7@example.org", password: "correct horse" };
const NEW = "battery staple";

const flags = ["--app", EXAMPLE, "--production", "--nodes", "3", "--degree", "traffic-regulator=2"];
const cluster = useCluster([...flags, "--setting", "idempotencyWindowMs=10000"], "original");
const { caller } = cluster;
const restored = useStoppedCluster("restored");
const receivers = new EffectReceivers();
const { smtpPort } = await receivers.open();
afterAll(() => receivers.close());

const backupFile = (): string => join(scratch.data, "accounts.backup");
const call = (operation: string, input: object, token = "") =>
  callUntilAnswered({ url: caller.url, key: token }, operation, input, { deadlineMs: LIMIT_MS });
const tokenOf = async (operation: string, input: object): Promise<string> =>
  ((await call(operation, input)).json as { token: string }).token;
const statusesOf = (...tokens: string[]) =>
  Promise.all(tokens.map(async (token) => (await call("me", {}, token)).status));

/** The link in the next mail. */
async function nextLink(to: string): Promise<string> {
  const mail = await until("a mail", LIMIT_MS, () => receivers.mails.shift());
  expect(mail.to).toEqual([to]);
  return /http:\S+/.exec(mail.text.replaceAll("=\r\n", "").replaceAll("=3D", "="))?.[0] ?? "";
}

const filesWith = (folder: string, text: string): string[] => searchFolder(folder, [text]).found.flat();

async function press(page: Page, button: string, fields: Record<string, string>, shown: string): Promise<void> {
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(label).fill(value);
  await page.getByRole("button", { name: button, exact: true }).click();
  await page.getByRole("status").getByText(shown).waitFor();
}

const mailIsSetUp = check("the operator sets up mail", async () => {
  await setMailServer(cluster, smtpPort, "site@example.org");
  await cluster.redoubt("effect", "mail", "codes", "--domains", "example.org");
  await call("register", BOB);
});

const isReset = check(
  "a user resets the password in a browser, and old tokens stop working",
  [mailIsSetUp],
  async () => {
    const tokens = [await tokenOf("register", ADA), await tokenOf("login", ADA)];
    expect(await statusesOf(...tokens)).toEqual([200, 200]);
    await inBrowser(async (page) => {
      const body = readFileSync(join(EXAMPLE, "index.html"), "utf8").replace("http://127.0.0.1:7400", "/api");
      await page.route("http://localhost:8080/**", async (route) => {
        const [, path] = route.request().url().split("/api");
        if (path === undefined) return route.fulfill({ body, contentType: "text/html" });
        return route.fulfill({ response: await route.fetch({ url: caller.url + path }) });
      });
      await page.goto("http://localhost:8080/");
      await press(page, "Forgot password", { Address: "nobody@example.org" }, "a mail is on its way");
      await press(page, "Forgot password", { Address: ADA.email }, "a mail is on its way");
      const link = await nextLink(ADA.email);
      await page.goto(link);
      await press(page, "Set new password", { Password: NEW }, `${ADA.email} (not confirmed)`);
      expect(await statusesOf(...tokens)).toEqual([401, 401]);
      await press(page, "Set new password", { Password: "a third password" }, "has been used");
      await press(page, "Log in", { Password: ADA.password }, "is wrong");
      await press(page, "Send confirmation mail", {}, "A mail is on its way");
      await page.goto(await nextLink(ADA.email));
      await press(page, "Confirm address", {}, "(confirmed)");
      // Execution servers get nothing that the journals do not have.
      expect(filesWith(cluster.data, link.slice(-32))).toEqual([]);
    });
  },
);

const erased = check("a deleted account's address is in no file after the stated bound", [isReset], async () => {
  const rule = ["moves", 'operation == "change-email"', "--action", "hold"];
  await cluster.redoubt("rule", "add", ...rule, "--mode", "enforce", "--skip-backtest");
  const token = await tokenOf("login", { ...ADA, password: NEW });
  const held = await until("the rule applies", LIMIT_MS, async () => {
    const reply = await callOnce({ url: caller.url, key: token }, "change-email", { email: ADA.email });
    return reply.status === 202 ? reply : undefined;
  });
  await until(
    "the payload is in the manager's database",
    LIMIT_MS,
    () => filesWith(join(cluster.data, "postgres"), ADA.email)[0],
  );
  await cluster.redoubt("quarantine", "reject", String(held.headers["redoubt-request-id"]));
  await cluster.redoubt("history", "retention", "set", "--max-age", "20s");
  await until("no incident is open", LIMIT_MS, async () => {
    const open = JSON.stringify(await cluster.api.incidents.groups.query({ limit: 9, state: "open" }));
    if (open.includes('"title"')) throw new Error(open);
    return true;
  });
  expect((await call("leave", {}, token)).status).toBe(200);
  const deletedAt = Date.now();
  const { erasedWithinMs } = await cluster.redoubt("history", "retention");
  await until("the bound has passed", 2 * LIMIT_MS, () => Date.now() > deletedAt + erasedWithinMs);
  expect(filesWith(cluster.data, ADA.email)).toEqual([]);
  await cluster.redoubt("backup", backupFile());
  return `the bound is ${erasedWithinMs / 1_000} s`;
});

const failedOver = check(
  "codes, logouts and the mail limit survive a failover",
  [mailIsSetUp, after([erased])],
  async () => {
    const [first, second] = [await tokenOf("login", BOB), await tokenOf("login", BOB)];
    await call("logout", {}, first);
    const forgot = () => call("forgot-password", { email: BOB.email });
    await Promise.all([forgot(), forgot(), forgot()]);
    const [link] = [await nextLink(BOB.email), await nextLink(BOB.email), await nextLink(BOB.email)];
    await cluster.killServer(({ name, role }) => name.startsWith("traffic-regulator") && role === "primary", LIMIT_MS);
    expect(await statusesOf(first, second)).toEqual([401, 200]);
    await forgot();
    await call("send-verification", {}, second);
    expect(await nextLink(BOB.email)).toContain("#verify=");
    await call("logout-everywhere", {}, second);
    expect(await statusesOf(second)).toEqual([401]);
    expect((await call("reset-password", { code: link.split("=")[1], password: NEW })).status).toBe(200);
  },
);

check("the backup from after the bound does not have the deleted address", [erased, after([failedOver])], async () => {
  await cluster.stop();
  await restored.redoubt("restore", backupFile(), "--port-base", String(restored.portBase));
  expect(filesWith(restored.data, ADA.email)).toEqual([]);
  expect(filesWith(restored.data, BOB.email)).not.toEqual([]);
});
