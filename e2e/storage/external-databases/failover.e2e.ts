/**
 * A manager with a lease, the console and a master use one PostgreSQL server with a streaming standby, through URLs that name
 * both. The standby is promoted without the last changes.
 */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import {
  type DebianPostgres,
  startDebianPostgres,
} from "../../../apps/cluster/src/adapters/testing/debian-postgres.ts";
import { callUntilAnswered, send } from "../../harness/http.ts";
import { check, scratch, step, useStoppedCluster } from "../../harness/suite.ts";
import { until } from "../../harness/wait.ts";
import { Browser } from "../../support/cookie-browser.ts";

const LIMIT_MS = 90_000;
const POLL_MS = 500;
const NAMES = ["manager", "auth", "master-1"];
const DEGREES = ["state-master=1", "state-replica=1", "execution-server=1"];
const [OLD_PASSWORD, NEW_PASSWORD] = ["the former long password", "the present long password"];
const USERS = ["disabled", "demoted", "careful", "leaving"] as const;

const primary = (await startDebianPostgres()) ?? assert.fail("this test needs Debian's package postgresql");
for (const name of NAMES) await primary.create(name);
const standby = await primary.copy("standby");
const servers: DebianPostgres[] = [primary, standby];
afterAll(() => Promise.all(servers.map((server) => server.stop())));
const [cluster, guest] = [useStoppedCluster("failover"), useStoppedCluster("guest")];
const { api } = cluster;

const emailOf = (name: string): string => `${name}@example.org`;
const openBrowser = () => new Browser(() => `http://127.0.0.1:${cluster.portBase + 1}`);
const logIn = async (browser: Browser, name: string, password: string): Promise<number> =>
  (await browser.ask("auth/sign-in/email", { email: emailOf(name), password })).status;
const choosePassword = async (link: string): Promise<number> =>
  (await openBrowser().ask("auth/reset-password", { token: new URL(link).hash.slice(1), newPassword: OLD_PASSWORD }))
    .status;
const adminStatus = async (key: string): Promise<number> =>
  (await send({ url: `http://127.0.0.1:${cluster.portBase + 2}`, key }, "/trpc/cluster.whoAmI", { method: "GET" }))
    .status;
const clientStatus = async (key: string): Promise<number> =>
  (await send({ ...cluster.caller, key }, `/v1/requests/${"0".repeat(64)}`, { method: "GET" })).status;

function revokedCertificates(): string[] {
  const file = join(cluster.data, "nodes", "node-1", "configuration-manager-1", "memory.json");
  return Object.keys(JSON.parse(readFileSync(file, "utf8")).revoked);
}

const started = check("a cluster starts on URLs whose first host is a standby", async () => {
  const urlOf = (name: string): string =>
    `${primary.url(name).replace("@", `@127.0.0.1:${standby.port},`)}?target_session_attrs=read-write`;
  await cluster.start([
    ...["--address", "127.0.4.1"],
    ...DEGREES.flatMap((degree) => ["--degree", degree]),
    ...NAMES.flatMap((name) => ["--database", `${name}=${urlOf(name)}`]),
  ]);
  await guest.redoubt(...(await cluster.invite("guest", "--roles", "execution")), "--address", "127.0.4.2");
  await cluster.healthy(LIMIT_MS);
});

const granted = step(async () => {
  await started();
  const browsers = new Map(USERS.map((name) => [name, openBrowser()]));
  const invite = (name: string) => api.people.invite.mutate({ email: emailOf(name), name, role: "admin" });
  for (const [name, browser] of browsers) {
    expect(await choosePassword((await invite(name)).link)).toBe(200);
    expect(await logIn(browser, name, OLD_PASSWORD)).toBe(200);
  }
  const keys = {
    token: (await api.tokens.create.mutate({ name: "script", role: "admin" })).token,
    session: (await browsers.get("leaving")?.ask("auth/token"))?.json.token as string,
    revoked: (await cluster.addClient("revoked")).key,
    rotated: (await cluster.addClient("rotated")).key,
  };
  expect([await adminStatus(keys.token), await adminStatus(keys.session)]).toEqual([200, 200]);
  await api.nodes.invite.mutate({ name: "uninvited" });
  return { browsers, keys, link: (await invite("late")).link };
});

const failedOver = check("a standby that lacks the last changes becomes the primary without help", async () => {
  const { browsers } = await granted();
  await standby.disconnect(primary);
  const from = Date.now();
  const revokedBefore = revokedCertificates();
  await cluster.redoubt("node", "revoke", "guest", "--force");
  await api.nodes.revoke.mutate({ name: "uninvited" });
  await cluster.redoubt("client", "revoke", "revoked");
  const { key } = await api.clients.rotate.mutate({ client: "rotated" });
  await api.people.disable.mutate({ email: emailOf("disabled"), reason: "has left" });
  await api.people.setRole.mutate({ email: emailOf("demoted"), role: "viewer" });
  const { link } = await api.people.link.mutate({ email: emailOf("late") });
  expect((await browsers.get("leaving")?.ask("auth/sign-out", {}))?.status).toBe(200);
  const passwords = { currentPassword: OLD_PASSWORD, newPassword: NEW_PASSWORD };
  // The primary fails as soon as these two are confirmed.
  const [changed] = await Promise.all([
    browsers.get("careful")?.ask("auth/change-password", passwords),
    api.tokens.revoke.mutate({ name: "script" }),
  ]);
  await primary.stop();
  const to = Date.now();
  expect(changed?.status).toBe(200);
  const certificates = revokedCertificates();
  expect(certificates.length).toBeGreaterThan(revokedBefore.length);
  expect(await standby.query(`SELECT name FROM "ApiToken" WHERE "revokedAt" IS NULL`, "manager")).toHaveLength(1);

  await standby.promote();
  await until("a change", LIMIT_MS, () => api.clients.add.mutate({ client: randomUUID(), roles: [] }), POLL_MS);
  Object.assign(gap, { from, to, certificates, key, link });
  return `administration works ${((Date.now() - to) / 1_000).toFixed(1)} s after the primary stopped`;
});
const gap = { from: 0, to: 0, certificates: [] as string[], key: "", link: "" };

check("an incident names the gap of each database", [failedOver], async () => {
  for (const subject of ["manager", "auth"]) {
    const find = async () =>
      (await cluster.incidents()).find((each) => each.subject === subject && each.title.endsWith("has failed over"));
    const text = (await until(`the incident of ${subject}`, LIMIT_MS, find, POLL_MS)).timeline[0]?.text ?? "";
    const [, from = "", to = ""] = /lacked the changes from (\S+) to (\S+),/.exec(text) ?? assert.fail(text);
    const times = [gap.from - 15_000, Date.parse(from), Date.parse(to), gap.to];
    expect(times, text).toEqual(times.toSorted((one, other) => one - other));
  }
});

check("revoked keys, tokens, hosts and certificates stay revoked", [failedOver], async () => {
  const { keys } = await granted();
  expect(await adminStatus(keys.token)).toBe(401);
  expect(await Promise.all([keys.revoked, keys.rotated, gap.key].map(clientStatus))).toEqual([401, 401, 404]);
  const { nodes, invitations } = await api.nodes.list.query();
  expect(nodes.map(({ name }) => name)).not.toContain("guest");
  expect(invitations).toEqual([]);
  expect(revokedCertificates()).toEqual(expect.arrayContaining(gap.certificates));
});

check("users, roles, passwords, links and sessions are as they were left", [failedOver], async () => {
  const { browsers, keys, link } = await granted();
  expect(await adminStatus(keys.session)).toBe(401);
  expect((await browsers.get("leaving")?.ask("trpc/cluster.whoAmI"))?.status).toBe(401);
  expect(await logIn(openBrowser(), "disabled", OLD_PASSWORD)).toBe(403);
  expect(await logIn(openBrowser(), "careful", OLD_PASSWORD)).toBe(401);
  expect(await logIn(openBrowser(), "careful", NEW_PASSWORD)).toBe(200);
  expect([await choosePassword(link), await choosePassword(gap.link)]).toEqual([400, 200]);
  const browser = openBrowser();
  expect(await logIn(browser, "demoted", OLD_PASSWORD)).toBe(200);
  expect((await browser.ask("trpc/cluster.whoAmI")).json.result.data.json.role).toBe("viewer");
});

check("the audit log has the entries of the gap, and verifies", [failedOver], async () => {
  const { entries } = await api.audit.list.query({ limit: 10, action: "tokens.revoke" });
  expect(entries.map(({ subject, outcome }) => [subject, outcome])).toEqual([["script", "succeeded"]]);
  await cluster.redoubt("audit", "verify");
});

check("the master stores its metadata on the new primary, and a backup works", [failedOver], async () => {
  const input = { customer: 470, account: "checking", amount: 5 };
  const reply = await callUntilAnswered(cluster.caller, "deposit", input, { idempotencyKey: randomUUID() });
  expect(reply.status, reply.text).toBe(200);
  await cluster.healthy(LIMIT_MS);
  await cluster.redoubt("backup", join(scratch.data, "failover.backup"));
});

check("an older copy that was not promoted is still refused", [failedOver], async () => {
  const copy = await standby.copy("independent");
  servers.push(copy);
  await api.clients.add.mutate({ client: "later", roles: [] });
  await cluster.stop();
  const flags = NAMES.flatMap((name) => ["--database", `${name}=${copy.url(name)}`]);
  expect(await cluster.refusal("up", "--detach", ...flags)).toMatch(
    /manager's database is refused: it is an older copy/,
  );
});
