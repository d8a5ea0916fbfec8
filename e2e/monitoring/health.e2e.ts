/**
 * A dead database, an expired certificate and a full disk each show within 30 s in `status --check`, the metrics and a shipped alert
 * rule. The cluster runs in the foreground, as under systemd, with its data folder on a tmpfs in a mount namespace of its own.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readlinkSync, renameSync, rmSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { canMount, MountNamespace, NO_MOUNTS } from "../../tooling/test/mount-namespace.ts";
import { checkMetrics, firingAlerts, NO_PROMTOOL, SCRAPE_SECONDS } from "../../tooling/test/promtool.ts";
import type { Running } from "../harness/command.ts";
import { call, callUntilAnswered } from "../harness/http.ts";
import { useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { postLogin } from "../support/log-in.ts";
import { writeCertificate, writeKey } from "../support/short-certificate.ts";
import { openWebhookReceiver, type WebhookReceiver } from "../support/webhook-receiver.ts";

const LIMIT_MS = 30_000;
const LOAD_MS = 20_000;
const RECOVERY_MS = 90_000;
const YEAR_MS = 365 * 86_400_000;
const MIB = 1024 * 1024;

const inside = useStoppedCluster();
/** The same folder, as this process reaches it. */
const cluster = inside.with({});
const { caller } = cluster;
const certificates = mkdtempSync(join(tmpdir(), "redoubt-tls-"));
const scrapes: { at: number; page: string }[] = [];
let mounts: MountNamespace;
let receiver: WebhookReceiver;
let up: Running;
let scraper: NodeJS.Timeout | undefined;

const output = (): string => up.output.stdout + up.output.stderr;
const controlFileOf = (name: string): string =>
  `/proc/${up.child.pid}/root${readlinkSync(`/proc/${cluster.pidOf(name)}/cwd`)}/global/pg_control`;
const healthCheck = () => cluster.api.monitoring.check.query();
const subjects = (): string => receiver.received.map(({ subject }) => subject).join("\n");
const eventually = (what: string, limitMs: number, assertion: () => Promise<unknown>) =>
  until(what, limitMs, () => assertion().then(() => true), 500);

async function scrape(): Promise<void> {
  const signal = AbortSignal.timeout(SCRAPE_SECONDS * 1_000);
  const page = await cluster.metrics(signal).catch(() => "");
  scrapes.push({ at: Date.now(), page });
}

interface Expected {
  state: string;
  problem: RegExp;
  series: string[];
  alert: string;
}

/** Returns the measured delays. */
async function expectShown(failedAt: number, { state, problem, series, alert }: Expected): Promise<string> {
  const leftMs = (): number => failedAt + LIMIT_MS - Date.now();
  await eventually("the health check", leftMs(), async () => {
    const result = await healthCheck();
    expect({ ...result, problems: result.problems.join("\n") }).toMatchObject({
      state,
      problems: expect.stringMatching(problem),
    });
  });
  const checkMs = Date.now() - failedAt;
  const { value, code } = await cluster.attempt("status", "--check");
  expect([code, value.state, value.problems.join("\n")]).toEqual([1, state, expect.stringMatching(problem)]);
  const shown = await until(`the metrics ${series.join(", ")}`, leftMs(), () =>
    scrapes.find(({ at, page }) => at > failedAt && series.every((line) => page.includes(`\n${line}\n`))),
  );
  expect(Math.max(checkMs, shown.at - failedAt)).toBeLessThan(LIMIT_MS);
  const figures = `check after ${(checkMs / 1_000).toFixed(1)} s, scrape after ${((shown.at - failedAt) / 1_000).toFixed(1)} s`;
  if (NO_PROMTOOL !== null) return `${figures}; the rule was skipped: ${NO_PROMTOOL}`;
  const alertsAt = (end: number) =>
    firingAlerts(
      scrapes
        .filter(({ at }) => at <= end)
        .slice(-8)
        .map(({ page }) => page),
    );
  expect(alertsAt(failedAt)).not.toContain(alert);
  expect(alertsAt(shown.at)).toContain(alert);
  return `${figures}, where ${alert} fires`;
}

beforeAll(async () => {
  mounts = await MountNamespace.open();
  mounts.stopAtEnd(inside.data);
  if (canMount) mounts.mount("-t", "tmpfs", "-o", "size=2g,mode=755", "tmpfs", inside.data);
  Object.assign(cluster, { data: mounts.outside(inside.data), portBase: inside.portBase });
  writeCertificate(certificates, Date.now() + YEAR_MS);
  const tls = ["--tls-cert", join(certificates, "cert.pem"), "--tls-key", join(certificates, "key.pem")];
  const node = mounts.inside(process.execPath);
  up = inside.with({ node }).spawn(["up", "--port-base", String(inside.portBase), ...tls], { limitMs: 0 });
  await until("redoubt up", 240_000, () => output().includes("Ctrl-C stops") || up.child.exitCode !== null);
  expect(up.child.exitCode, output()).toBeNull();
  Object.assign(caller, { url: `http://127.0.0.1:${cluster.portBase}`, key: cluster.secret("client-key") });
  receiver = await openWebhookReceiver();
  await cluster.subscribe(receiver);
  await cluster.healthy(RECOVERY_MS);
  await scrape();
  scraper = setInterval(scrape, SCRAPE_SECONDS * 1_000);
});

afterAll(async () => {
  clearInterval(scraper);
  up.signal("SIGTERM");
  await up.ended;
  await mounts.close();
  await receiver?.close();
  rmSync(certificates, { recursive: true });
});

test("without a terminal, up names the files of the key and the password instead of printing them", async () => {
  for (const name of ["client-key", "initial-admin-password"]) {
    expect(output()).toContain(join(inside.data, "secrets", name));
    expect(statSync(join(cluster.data, "secrets", name)).mode & 0o777).toBe(0o600);
  }
  for (const name of ["client-key", "initial-admin-password", "admin-token", "user-key", "auth-secret", "webhook-key"])
    expect(output()).not.toContain(cluster.secret(name));
  const example = /Try: +(curl.*?)\n +Stop:/s.exec(output())?.[1] ?? "";
  const [shell = "", ...words] = mounts.inside("sh", "-c", `${example} -o /dev/null -w '%{http_code}'`);
  expect(execFileSync(shell, words, { encoding: "utf8" })).toBe("200");
  const url = `http://127.0.0.1:${cluster.portBase + 1}`;
  const password = cluster.secret("initial-admin-password");
  expect((await postLogin({ url, email: "admin@redoubt.local", password })).status).toBe(200);
});

test("a healthy cluster has no findings and fires no rule", async () => {
  await eventually("all resources", LIMIT_MS, async () =>
    expect((await cluster.status()).health).toMatchObject({
      state: "ok",
      certificates: [{ name: "clients", state: "ok" }],
      databases: Array(5).fill({ problem: null }),
    }),
  );
  await scrape();
  const pages = scrapes.map(({ page }) => page);
  expect(pages.at(-1)).toContain('redoubt_quarantined_requests_total{reason="crash"} 0\n');
  if (NO_PROMTOOL !== null) return;
  checkMetrics(pages.at(-1) ?? "");
  // The machine's own disk may be low where the data folder is not on a tmpfs.
  expect(firingAlerts(pages).filter((alert) => canMount || alert !== "RedoubtDiskLow")).toEqual([]);
});

test("the check stays ok under load", async () => {
  const endsAt = Date.now() + LOAD_MS;
  const deposit = async (customer: number): Promise<void> => {
    while (Date.now() < endsAt)
      await callUntilAnswered(caller, "deposit", { customer, account: "checking", amount: 1 });
  };
  const load = Promise.all(Array.from({ length: 8 }, (_, index) => deposit(index + 1)));
  const problems = new Set<string>();
  // The idle time afterwards is longer than a server may lag.
  await until("the end of the load", 4 * LOAD_MS, async () => {
    for (const problem of (await healthCheck()).problems) problems.add(problem);
    return Date.now() > endsAt + LOAD_MS;
  });
  await load;
  expect([...problems]).toEqual([]);
});

test("a database that cannot restart and one that hangs show, and the alert leaves without the outbox", async ({
  annotate,
}) => {
  const controlFile = controlFileOf("postgres-master-2");
  const postmaster = cluster.pidOf("postgres-manager");
  const children = execFileSync("pgrep", ["-P", String(postmaster)], { encoding: "utf8" })
    .trim()
    .split("\n");
  const signal = (name: string) => spawnSync("kill", [`-${name}`, String(postmaster), ...children]);
  const failedAt = Date.now();
  renameSync(controlFile, `${controlFile}.away`);
  process.kill(cluster.pidOf("postgres-master-2"), "SIGKILL");
  signal("STOP");
  try {
    const series = ["manager", "master-2"].map((name) => `redoubt_database_up{database="${name}"} 0`);
    const problem = /database of state-master-2 is unavailable.*manager's database is slow or unavailable/s;
    await annotate(await expectShown(failedAt, { state: "degraded", problem, series, alert: "RedoubtDatabaseDown" }));
    expect(subjects()).toContain("[critical] The manager's database is slow or unavailable");
    expect(receiver.received.at(-1)?.isSigned).toBe(true);
  } finally {
    signal("CONT");
    renameSync(`${controlFile}.away`, controlFile);
  }
  await cluster.healthy(RECOVERY_MS);
  await eventually("the all-clear", RECOVERY_MS + LIMIT_MS, async () =>
    expect(subjects()).toContain("[resolved] The manager's database"),
  );
  expect(subjects().match(/^\[(critical|resolved)\] .*database/gm)).toHaveLength(2);
});

test("a master that is back without its database is up, and no fault is tolerated", async () => {
  const controlFile = controlFileOf("postgres-master-3");
  const [master, postgres] = [cluster.pidOf("state-master-3"), cluster.pidOf("postgres-master-3")];
  renameSync(controlFile, `${controlFile}.away`);
  try {
    for (const pid of [master, postgres]) process.kill(pid, "SIGKILL");
    const { server, degrees, health } = await until("the new master", LIMIT_MS, async () => {
      const now = await cluster.status();
      const server = now.servers.find(({ name }: { name: string }) => name === "state-master-3");
      return server?.state === "up" && server.pid !== master ? { ...now, server } : undefined;
    });
    expect([server.unready, health.state]).toEqual(["its database is not open yet", "degraded"]);
    expect(degrees["state-master"]).toMatchObject({ live: 3, faultsToleratedNow: 0 });
    const { value, code } = await cluster.attempt("status", "--check");
    expect([code, value.problems.join()]).toEqual([1, expect.stringContaining("state-master-3 is not ready to take")]);
    await scrape();
    expect(scrapes.at(-1)?.page).toContain('redoubt_faults_tolerated{component="state-master"} 0');
    expect(scrapes.at(-1)?.page).toMatch(/^redoubt_server_ready\{server="state-master-3".* 0$/m);
    const stop = cluster.api.servers.end.mutate({ server: "state-master-1", reason: "test" });
    await expect(stop).rejects.toThrow("state-master-3 is not ready");
  } finally {
    renameSync(`${controlFile}.away`, controlFile);
  }
  await cluster.healthy(RECOVERY_MS);
});

test("with a mismatched key the regulator is not rejuvenated, and comes back after a crash", async () => {
  const pid = cluster.pidOf("traffic-regulator-1");
  writeKey(certificates);
  const refused = await cluster.command(["server", "rejuvenate", "traffic-regulator-1"]);
  expect([refused.code, cluster.pidOf("traffic-regulator-1")]).toEqual([1, pid]);
  await eventually("the incident", LIMIT_MS, async () => expect(subjects()).toContain("TLS certificate files"));
  expect(await healthCheck()).toMatchObject({ state: "degraded", problems: [expect.stringContaining("key.pem")] });
  process.kill(pid, "SIGKILL");
  expect((await callUntilAnswered(caller, "balance", { customer: 1 })).status).toBe(200);
});

test("a certificate is a warning before it expires, and an outage after", async ({ annotate }) => {
  const endsAt = Math.ceil(Date.now() / 1_000) * 1_000 + 28_000;
  writeCertificate(certificates, endsAt);
  await eventually("the warning", endsAt - Date.now(), async () =>
    expect(await healthCheck()).toMatchObject({ state: "ok", warnings: [expect.stringContaining("expires in")] }),
  );
  const series = ['redoubt_certificate_valid{certificate="clients"} 0'];
  const problem = /certificate of the client API has expired/;
  await annotate(await expectShown(endsAt, { state: "outage", problem, series, alert: "RedoubtCertificateInvalid" }));
  writeCertificate(certificates, Date.now() + YEAR_MS);
  await cluster.healthy(RECOVERY_MS);
  expect(subjects()).toContain("[critical] The TLS certificate of the client API has expired");
});

test("a disk is a warning before it is full, and an outage after", async ({ annotate, skip }) => {
  skip(!canMount, NO_MOUNTS);
  const resize = (bytes: number) => mounts.mount("-o", `remount,size=${bytes}`, inside.data);
  const { blocks, bfree, bsize } = statfsSync(cluster.data);
  resize((blocks - bfree) * bsize + 64 * MIB);
  await eventually("the warning", LIMIT_MS, async () =>
    expect(await healthCheck()).toMatchObject({ state: "ok", warnings: [expect.stringContaining("nearly full")] }),
  );
  const supervisors = () => cluster.recorded().filter(({ name }) => /^(node|configuration-manager)-/.test(name));
  const before = supervisors();
  expect(() => writeFileSync(join(cluster.data, "filler"), Buffer.alloc(128 * MIB))).toThrow("ENOSPC");
  const failedAt = Date.now();
  // The manager and an agent now have to write down that a process has exited.
  process.kill(cluster.pidOf("execution-server-2"), "SIGKILL");
  const load = setInterval(() => void call(caller, "balance", { customer: 1 }).catch(() => undefined), 100);
  try {
    const series = [
      `redoubt_disk_writable{path="${inside.data}"} 0`,
      'redoubt_faults_tolerated{component="state-replica"} 0',
    ];
    await annotate(
      await expectShown(failedAt, { state: "outage", problem: /is full/, series, alert: "RedoubtDiskUnwritable" }),
    );
    const replicas = await cluster.servers("state-replica");
    expect(replicas).toMatchObject(Array(3).fill({ state: "down", cause: expect.stringContaining("is full") }));
    await eventually("the alert", failedAt + LIMIT_MS - Date.now(), async () =>
      expect(receiver.received.map(({ text }) => text).join()).toContain(`The disk at ${inside.data} is full`),
    );
    expect(supervisors()).toEqual(before);
  } finally {
    clearInterval(load);
    resize(2048 * MIB);
  }
  await cluster.healthy(RECOVERY_MS);
  expect((await callUntilAnswered(caller, "balance", { customer: 1 })).status).toBe(200);
  await eventually("the recorded incident", LIMIT_MS, async () =>
    expect(await cluster.incidents()).toContainEqual(
      expect.objectContaining({ title: `The disk at ${inside.data} is full` }),
    ),
  );
});

test("up exits with 1 when every process of the cluster has died", async () => {
  const pids = cluster.recorded().map(({ pid }) => String(pid));
  for (const signal of ["-STOP", "-KILL"]) spawnSync("kill", [signal, ...pids]);
  expect(await until("the exit of up", 60_000, () => up.child.exitCode ?? undefined)).toBe(1);
  expect(output()).toContain("the cluster has died");
});
