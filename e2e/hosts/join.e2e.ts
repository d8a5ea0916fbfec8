/** Hosts that join, as data folders on loopback addresses. It needs no root, and checks what does not depend on a network. */
import { execFile, execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { selfSigned } from "../../apps/cluster/src/adapters/testing/self-signed.ts";
import { isAlive, recordedProcesses, serversOf, shortOf, status, stop } from "../cluster/cluster.mjs";
import { check, step, usePlace } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { projectRoot, redoubtJson, until } from "../cluster/place.mjs";

const LIMIT_MS = 120_000;
const ADDRESSES = { first: "127.0.2.1", state: "127.0.2.2", workers: "127.0.2.3", spare: "127.0.2.4" };
type Host = keyof typeof ADDRESSES;

const root = usePlace();
const at = (host: Host) => ({ data: join(root.data, host), portBase: root.portBase });
const json = async (host: Host, args: string[]) => (await redoubtJson(at(host), args, { limitMs: LIMIT_MS })).value;
const pidOf = (host: Host, name: string): number | undefined =>
  recordedProcesses(at(host)).find((record) => record.name === name && isAlive(record.pid))?.pid;

afterAll(async () => {
  await Promise.all((Object.keys(ADDRESSES) as Host[]).map((host) => stop(at(host))));
});

/** The standard error of a command that must fail. */
const refusal = (host: Host, args: string[]): Promise<string> =>
  new Promise((resolve, reject) => {
    const words = [join(projectRoot, "apps/cli/bin/redoubt.mjs"), ...args, "--data", at(host).data];
    execFile(process.execPath, words, { timeout: LIMIT_MS }, (error, _stdout, stderr) =>
      error ? resolve(stderr) : reject(new Error(`redoubt ${args.join(" ")} succeeded`)),
    );
  });

/** Invites the host, and returns the arguments with which it joins. */
async function invite(host: Host, roles: string): Promise<string[]> {
  const { token, joinAddress } = await json("first", ["node", "invite", host, "--roles", roles]);
  const file = join(root.data, `${host}.token`);
  writeFileSync(file, `${token}\n`);
  return ["join", joinAddress, "--token-file", file, "--detach", "--address"];
}

const healthy = () =>
  until(
    "every server is up",
    LIMIT_MS,
    async () => {
      const state = await status(at("first"));
      const isUp =
        serversOf(state).length === 11 && serversOf(state).every((each: { state: string }) => each.state === "up");
      return isUp && shortOf(state).length === 0 ? state : undefined;
    },
    1_500,
  );

const started = step(async () => {
  const { certificate, key } = await selfSigned("bank.test");
  writeFileSync(join(root.data, "tls.crt"), certificate);
  writeFileSync(join(root.data, "tls.key"), key, { mode: 0o600 });
  const summary = await json("first", [
    ...["up", "--detach", "--port-base", String(root.portBase), "--address", ADDRESSES.first, "--roles", "manager"],
    ...["--expect-nodes", "3", "--client-address", ADDRESSES.first],
    ...["--tls-cert", join(root.data, "tls.crt"), "--tls-key", join(root.data, "tls.key")],
  ]);
  const url = `https://${ADDRESSES.state}:${root.portBase}`;
  return { summary, caller: { url, key: summary.client.key, secure: { ca: certificate, servername: "bank.test" } } };
});

async function expectServed(): Promise<void> {
  const { caller } = await started();
  const reply = await callUntilAnswered(caller, "balance", { customer: 7 }, { deadlineMs: 60_000 });
  expect(reply.status).toBe(200);
}

const joined = check("a first host waits for two more, and then serves over TLS from a joined one", async () => {
  expect((await started()).summary.waiting).toBe("its servers start when 2 more nodes have joined");
  const asState = await invite("state", "regulator,master,replica");
  expect(await json("state", [...asState, ADDRESSES.state])).toMatchObject({ problem: null, servers: [] });
  expect(await refusal("spare", [...asState, ADDRESSES.spare])).toContain("already been used");
  await json("workers", [...(await invite("workers", "execution")), ADDRESSES.workers]);
  await healthy();
  await expectServed();
});

check("a host has only the secrets of its own servers", [joined], async () => {
  const secrets = (host: Host) => readdirSync(join(at(host).data, "secrets")).sort();
  expect(secrets("state")).toEqual(["client-certificate.pem", "client-key.pem", "user-key"]);
  expect(secrets("workers")).toEqual([]);
  for (const host of ["state", "workers"] as const) expect(existsSync(join(at(host).data, "ca"))).toBe(false);
  expect(readdirSync(join(at("state").data, "postgres"))).toContain("master-3");
});

check("an agent that is killed is restarted by its parent, and adopts its servers", [joined], async () => {
  for (const [host, node, server] of [
    ["first", "node-1", "configuration-manager-1"],
    ["state", "state", "traffic-regulator-1"],
  ] as const) {
    const [agent, adopted] = [pidOf(host, node), pidOf(host, server)];
    process.kill(agent as number, "SIGKILL");
    await until(`a new agent of ${node} reports`, 30_000, async () => {
      const { pid } = (await status(at("first"))).nodes.find(({ name }: { name: string }) => name === node);
      return pid !== null && pid !== agent ? pid : undefined;
    });
    expect(pidOf(host, server)).toBe(adopted);
  }
});

check("a host comes back with an expired certificate and a damaged bundle", [joined], async () => {
  const { data } = at("workers");
  await stop(at("workers"));
  const expire = ["--conditions=source", "--import", "tsx", "apps/cluster/src/adapters/testing/end-certificates.ts"];
  execFileSync(process.execPath, [...expire, data, "1", join(at("first").data, "ca")], { cwd: projectRoot });
  const [hash = ""] = readdirSync(join(data, "applications"));
  writeFileSync(join(data, "applications", hash, "execution.mjs"), "damaged");
  expect(await json("workers", ["up", "--detach"])).toMatchObject({ problem: null });
  await healthy();
  await expectServed();
  expect(readFileSync(join(data, "logs/workers.log"), "utf8")).toContain("the manager replaced it");
});

check("a join and a revocation restart no regulator, and the revoked host stops for good", [joined], async () => {
  const regulator = pidOf("state", "traffic-regulator-1");
  await json("spare", [...(await invite("spare", "replica")), ADDRESSES.spare]);
  expect(await refusal("first", ["node", "revoke", "state"])).toContain("traffic-regulator-1");
  await json("first", ["node", "revoke", "spare"]);
  await until("the revoked host stops", 30_000, async () =>
    recordedProcesses(at("spare")).some(({ pid }) => isAlive(pid)) ? undefined : true,
  );
  expect(await refusal("spare", ["up", "--detach"])).toContain("spare was removed from the cluster");
  const { nodes } = await json("first", ["node", "list"]);
  expect(nodes.map(({ name }: { name: string }) => name)).toEqual(["node-1", "state", "workers"]);
  expect(regulator).toBeDefined();
  expect(pidOf("state", "traffic-regulator-1")).toBe(regulator);
  const audit = JSON.stringify(await json("first", ["audit", "list"]));
  expect(audit).toContain(`Join spare at ${ADDRESSES.spare} as replica, by an invitation of local`);
  expect(audit).not.toContain(readFileSync(join(root.data, "spare.token"), "utf8").trim().slice(-43));
});
