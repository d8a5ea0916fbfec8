/** Two clusters behind HAProxy with the shipped configuration. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { processCpuMs } from "@redoubt/cluster/bench";
import { afterAll, expect } from "vitest";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { type Running, startCommand } from "../harness/command.ts";
import { type Caller, send } from "../harness/http.ts";
import { unpackMissing } from "../harness/namespaces/packages.ts";
import { after, check, scratch, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const PROXY_PORT = await freePortBlock();
const CALLERS = 64;
const DEPOSITS = 6_000;

const flags = ["--trust-proxy", "127.0.0.1"];
const [first, second] = [useCluster(flags, "a"), useCluster(flags, "b")];
second.portBase = await freePortBlock();
let proxy: Running | undefined;
afterAll(() => proxy?.signal("SIGKILL"));

const file = (name: string): string => join(scratch.data, name);
const tenant = (name: string, { caller }: typeof first): Caller => ({
  url: `https://127.0.0.1:${PROXY_PORT}`,
  key: caller.key,
  secure: { ca: readFileSync(file("service.pem"), "utf8"), servername: `${name}.service.example` },
});
const ask = (caller: Caller, operation: string, input: unknown, headers = {}) =>
  send(caller, `/v1/operations/${operation}`, {
    body: JSON.stringify(input),
    headers: { host: `${caller.secure?.servername}:${PROXY_PORT}`, ...headers },
  });
const deposit = (caller: Caller, customer: number, headers = {}) =>
  ask(caller, "deposit", { customer, account: "checking", amount: 1 }, headers);

const started = step(async () => {
  const name = ["-subj", "/CN=service.example", "-addext", "subjectAltName=DNS:*.service.example"];
  const files = ["-keyout", file("service.pem.key"), "-out", file("service.pem")];
  execFileSync("openssl", ["req", "-x509", "-newkey", "ed25519", "-nodes", ...name, ...files], { stdio: "ignore" });
  const shipped = (name: string): string => readFileSync(join(projectRoot, "deploy/haproxy", name), "utf8");
  const configuration = shipped("cells.cfg")
    .replaceAll("/etc/haproxy", scratch.data)
    .replace(":443", `127.0.0.1:${PROXY_PORT}`)
    .replace(/10\.0\.(\d)\.\d:7400/g, (_, cell) => `127.0.0.1:${(cell === "1" ? first : second).portBase}`);
  writeFileSync(file("cells.cfg"), configuration);
  writeFileSync(file("tenants.map"), shipped("tenants.map"));
  const usr = (await unpackMissing(["haproxy"], file("packages"))) ?? "/usr";
  const libraries = ["x86_64", "aarch64"].map((machine) => join(usr, `lib/${machine}-linux-gnu`)).filter(existsSync);
  const environment = { LD_LIBRARY_PATH: libraries.join(":") };
  proxy = startCommand([join(usr, "sbin/haproxy"), "-db", "-f", file("cells.cfg")], { environment, limitMs: 0 });
  await until("HAProxy serves", 30_000, async () => {
    expect(proxy?.output.stderr).not.toContain("ALERT");
    return (await deposit(tenant("globex", second), 1)).status === 200;
  });
});

/** Shares the deposits among the tenants, and returns the statuses other than 200, with 0 for a broken connection. */
async function load(tenants: readonly Caller[], count: number): Promise<number[]> {
  const failed: number[] = [];
  const calls = Array.from({ length: CALLERS }, async (_, index) => {
    for (let sent = index; sent < count; sent += CALLERS) {
      const caller = tenants[index % tenants.length] as Caller;
      const { status } = await deposit(caller, index + 1).catch(() => ({ status: 0 }));
      if (status !== 200) failed.push(status);
    }
  });
  await Promise.all(calls);
  return failed;
}

check("a host name chooses the cell, and a key works only in its own", [started], async () => {
  const [acme, globex] = [tenant("acme", first), tenant("globex", second)];
  const balances = () =>
    Promise.all([acme, globex].map(async (each) => (await ask(each, "balance", { customer: 99 })).json.checking));
  const before = await balances();
  // If these reached the cell, they would name two different clients and get 400.
  const madeUp = { "x-forwarded-for": "192.0.2.1", forwarded: "for=192.0.2.2" };
  expect((await deposit(acme, 99, madeUp)).status).toBe(200);
  expect(await balances()).toEqual([before[0] + 1, before[1]]);
  expect((await deposit(tenant("globex", first), 1)).status).toBe(401);
  expect((await deposit(tenant("unknown", first), 1)).status).toBe(404);
});

check("the proxy's idle timeouts exceed the one in the Keep-Alive header", [started], async () => {
  const { headers } = await ask(tenant("acme", first), "balance", { customer: 99 });
  const announced = Number(/timeout=(\d+)/.exec(`${headers["keep-alive"]}`)?.[1]);
  const configuration = readFileSync(file("cells.cfg"), "utf8");
  for (const name of ["http-keep-alive", "client"])
    expect(Number(new RegExp(`timeout ${name} (\\d+)s`).exec(configuration)?.[1]), name).toBeGreaterThan(announced);
});

const measured = check(
  "each regulator and replica does at most 0.6 of the work of one cluster",
  [started],
  async () => {
    const [acme, globex] = [tenant("acme", first), tenant("globex", second)];
    const servers = [...(await first.servers()), ...(await second.servers())];
    const spent = { one: servers.map(() => 0), two: servers.map(() => 0) };
    const round = async (tenants: Caller[], sums: number[]): Promise<void> => {
      const before = servers.map(({ pid }) => processCpuMs(Number(pid)));
      expect(await load(tenants, DEPOSITS)).toEqual([]);
      for (const [index, { pid }] of servers.entries())
        sums[index] = Number(sums[index]) + Number(processCpuMs(Number(pid))) - Number(before[index]);
    };
    await round([acme, globex], []);
    await round([acme, globex], []);
    for (let count = 0; count < 2; count++) {
      await round([acme], spent.one);
      await round([acme, globex], spent.two);
    }
    const shares = ["traffic-regulator", "state-replica"].map((name) => {
      const busiest = (sums: number[]) => Math.max(...sums.filter((_, index) => servers[index]?.component === name));
      return busiest(spent.two) / busiest(spent.one);
    });
    expect(Math.max(...shares), `${shares}`).toBeLessThanOrEqual(0.6);
    return `CPU time of the busiest regulator and replica: ${shares.map((share) => share.toFixed(2)).join(" and ")}`;
  },
);

check("an outage of one cell fails no request of the other", [started, after([measured])], async () => {
  const running = load([tenant("acme", first)], DEPOSITS);
  const lost = load([tenant("globex", second)], DEPOSITS);
  await second.cutPower();
  expect(await running).toEqual([]);
  expect((await lost).length).toBeGreaterThan(0);
  const { status, headers, json } = await deposit(tenant("globex", second), 1);
  expect([status, headers["retry-after"], json.type]).toEqual([503, "1", "https://redoubt.dev/problems/not-ready"]);
});
