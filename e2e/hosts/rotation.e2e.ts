/** `redoubt secret rotate all` on three hosts under load: first with a manager that is killed meanwhile, then with a host that is down. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { useHostCluster } from "../harness/namespaces/host-cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { after, check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { Member, whileMembersWork } from "../load/members.ts";
import { Browser } from "../support/cookie-browser.ts";
import { oneTimeCode } from "../support/one-time-code.ts";
import { seconds } from "./host-faults.ts";

const LIMIT_MS = 180_000;
const AGENT_PORT_OFFSET = 9;

interface Rotated {
  readonly rotation: { readonly phase: string };
  readonly lockedOut: { readonly subject: string; readonly action: string }[];
  readonly notReplaced: { readonly subject: string }[];
}

const cluster = useHostCluster(useNetwork());
const { access } = cluster;
/** The last one does nothing until both rotations are over. */
const members = ["ann", "bob", "cy"].map((name) => new Member(cluster.caller, name));
const [active, sleeper] = [members.slice(0, -1), members.at(-1) as Member];
const browser = new Browser(() => access.url);
const read = ({ data }: Host, ...path: string[]): string => readFileSync(join(data, ...path), "utf8");

function agentIdentity(host: Host): { cert: string; key: string } {
  const folder = join("nodes", host.name, host.name, "tls");
  return { cert: read(host, folder, "certificate.pem"), key: read(host, folder, "private-key.pem") };
}

/** An agent acknowledges the data of a peer that it accepts, and otherwise closes the connection. */
async function isAcceptedBy(host: Host, identity: { cert: string; key: string }): Promise<boolean> {
  const port = await host.forward(cluster.network.portBase + AGENT_PORT_OFFSET, { address: host.address });
  const options = {
    host: "127.0.0.1",
    port,
    rejectUnauthorized: false,
    ALPNProtocols: [`${readFileSync(join(host.data, "run", "protocol"), "utf8")}+ack`],
  };
  const socket = connect({ ...options, ...identity }, () => socket.write(Buffer.of(0)));
  return new Promise<boolean>((resolve) => {
    socket.on("error", () => undefined).once("data", () => resolve(true));
    socket.once("close", () => resolve(false));
  }).finally(() => socket.destroy());
}

const statusWith = (token: string): Promise<number> =>
  fetch(`http://127.0.0.1:${cluster.network.portBase + 2}/trpc/cluster.status`, {
    headers: { authorization: `Bearer ${token}` },
  }).then(({ status }) => status);

const consoleStatus = async (): Promise<number> => (await browser.ask("trpc/cluster.whoAmI")).status;

async function signIn(): Promise<void> {
  const credentials = { email: access.email, password: access.password };
  const isUp = async () => (await browser.ask("auth/sign-in/email", credentials)).status === 200 || undefined;
  await until("the console accepts the password", LIMIT_MS, isUp, 4_000);
}

const started = step(async () => {
  const flags = ["--app", join(projectRoot, "e2e/applications/members"), "--production"];
  const roles = { 3: "master,replica,execution" };
  const hosts = (await cluster.start({ hosts: 3, failover: true, roles, flags })) as [Host, Host, Host];
  for (const member of members) await member.register().then(() => member.saveNote());
  await signIn();
  const { json: offer } = await browser.ask("auth/two-factor/enable", { password: access.password });
  const code = () => ({ code: oneTimeCode(new URL(offer.totpURI).searchParams.get("secret") ?? "") });
  await browser.ask("auth/two-factor/verify-totp", code());
  const tokens: string[] = [
    read(hosts[0], "secrets", "admin-token"),
    (await cluster.api.tokens.create.mutate({ name: "script", role: "admin" })).token,
    (await browser.ask("auth/token")).json.token,
  ];
  const old = { tokens, identity: agentIdentity(hosts[1]), nodeKey: read(hosts[1], "node-key.pem") };
  expect(await Promise.all([...tokens.map(statusWith), consoleStatus()])).toEqual([200, 200, 200, 200]);
  expect(await isAcceptedBy(hosts[2], old.identity)).toBe(true);
  return { hosts, old, code };
});

async function rotateUnderLoad(host: Host, meanwhile = async (): Promise<void> => undefined) {
  const startedAt = performance.now();
  let result: Rotated | undefined;
  const figures = await whileMembersWork(active, async () => {
    [result] = await Promise.all([host.redoubt<Rotated>("secret", "rotate", "all"), meanwhile()]);
  });
  expect(result?.rotation.phase).toBe("done");
  return { ...(result as Rotated), figures: `${seconds(performance.now() - startedAt)}: ${figures}` };
}

const rotated = check("a rotation outlasts a killed manager, and fails no request", async () => {
  const { hosts } = await started();
  const { lockedOut, notReplaced, figures } = await rotateUnderLoad(hosts[1], async () => {
    const { servers } = await cluster.status();
    const manager = servers.find(({ component, role }) => component === "configuration-manager" && role === "primary");
    const host = await cluster.hostOf(manager?.node ?? "");
    const isInstalling = async () =>
      (await cluster.api.rotation.show.query()).rotation?.phase === "install" || undefined;
    await until("the new secrets are being installed", LIMIT_MS, isInstalling, 100);
    await host.shell(`kill -9 ${manager?.pid}`);
  });
  expect(lockedOut).toEqual([]);
  expect(notReplaced.map(({ subject }) => subject)).toContain("client keys (default)");
  await cluster.ready();
  const incidents = JSON.stringify(await hosts[0].redoubt("incident", "list"));
  expect(incidents).not.toMatch(/certificate/);
  return figures;
});

const refused = check("old certificates, tokens, sessions and node keys are refused", [rotated], async () => {
  const { hosts, old } = await started();
  const [first, second, third] = hosts;
  expect([await isAcceptedBy(third, old.identity), await isAcceptedBy(third, agentIdentity(second))]).toEqual([
    false,
    true,
  ]);
  expect(await Promise.all([...old.tokens.map(statusWith), consoleStatus()])).toEqual([401, 401, 401, 401]);
  expect((await sleeper.send("GET", "/me", undefined, sleeper.token)).status).toBe(401);
  const copy = join(second.disk, "copy");
  mkdirSync(copy);
  copyFileSync(join(second.data, "node.json"), join(copy, "node.json"));
  writeFileSync(join(copy, "node-key.pem"), old.nodeKey);
  const { joinAddress } = await cluster.api.nodes.list.query();
  expect(await second.refusal("join", String(joinAddress), "--data", copy, "--detach")).toContain(
    "does not know this node",
  );
  for (const file of ["ca/key.pem", "ca/membership-key.pem", "secrets/user-key", "secrets/auth-secret"])
    expect(read(first, file) === read(second, file), file).toBe(true);
});

const returned = check(
  "a host that was down is locked out, and rejoins by the printed steps",
  [rotated, after([refused])],
  async () => {
    const [first, , third] = (await started()).hosts;
    await third.kill();
    const isDown = async () => (await cluster.status()).nodes.find(({ state }) => state === "down");
    await until("the host is down", LIMIT_MS, isDown, 500);
    const { lockedOut, figures } = await rotateUnderLoad(first);
    const advice = "redoubt node invite host-3";
    expect(lockedOut).toEqual([{ subject: "host-3", action: expect.stringContaining(advice) }]);
    await third.boot();
    expect(await third.refusal("up", "--detach")).toContain(advice);
    await cluster.join(third, await cluster.invite("host-3"));
    await cluster.ready();
    expect((await first.redoubt<Rotated>("secret", "show")).lockedOut).toEqual([]);
    return figures;
  },
);

const loggedIn = check("users log in with their passwords, and second factors still work", [returned], async () => {
  const { code } = await started();
  await sleeper.logIn();
  await sleeper.checkNote();
  await signIn();
  expect((await browser.ask("auth/two-factor/verify-totp", code())).status).toBe(200);
  expect(await consoleStatus()).toBe(200);
});

check("a backup restores with its passwords and an intact audit log", [loggedIn], async () => {
  const [first, ...others] = (await started()).hosts;
  const [file, data] = [join(first.disk, "rotated.backup"), join(first.disk, "restored")];
  await first.redoubt("backup", "create", file);
  for (const host of [first, ...others]) await host.kill();
  await first.boot();
  for (const name of ["MANAGER", "AUTH"]) delete first.environment[`REDOUBT_DATABASE_URL_${name}`];
  await first.redoubt("restore", file, "--allow-revoked-credentials", "--data", data);
  await first.redoubt("up", "--detach", "--data", data);
  for (const member of members) await member.logIn().then(() => member.checkNote());
  expect(await first.redoubt("audit", "verify", "--data", data)).toMatchObject({ intact: true });
  const audit = JSON.stringify(await first.redoubt("audit", "list", "--action", "rotation", "--data", data));
  expect(audit.match(/"rotation\.\w+"/g)).toEqual(Array(2).fill(['"rotation.complete"', '"rotation.start"']).flat());
});
