/** Vitest on real clusters. docs/internals/tests.md explains how to write and run such a test. */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, test } from "vitest";
import { NoBrowser } from "../../tooling/setup/browser.mjs";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import { removeData } from "../../tooling/setup/scratch.mjs";
import { closeConnections, type Json } from "./http.ts";
import { LocalCluster } from "./local-cluster.ts";
import { isAlive } from "./processes.ts";
import { until } from "./wait.ts";

/** A check or a step. */
export type Need = () => Promise<unknown>;
type Declared<Value> = [body: () => Promise<Value>] | [needs: readonly Need[], body: () => Promise<Value>];

// The product must not inherit Vitest's variables, which disable security checks of the console's login, or real credentials.
for (const name of Object.keys(process.env))
  if (/^(NODE_ENV|TEST|MODE|DEV|PROD|SSR|BASE_URL|AWS_.*)$/.test(name)) delete process.env[name];

/** The folder and ports of this test file. */
export const scratch = {
  data: process.env.E2E_DATA ?? join(tmpdir(), `redoubt-e2e-${randomUUID().slice(0, 8)}`),
  portBase: countFrom("E2E_PORT_BASE", await freePortBlock()),
};

let hasPassed: boolean | undefined;
// PostgreSQL may run as another user, who needs access to the folder.
beforeAll(() => void mkdirSync(scratch.data, { recursive: true, mode: 0o755 }));
afterEach(({ task }) => {
  hasPassed = hasPassed !== false && task.result?.state !== "fail";
});
afterAll(() => {
  if (process.env.E2E_DATA) return;
  if (hasPassed) removeData(scratch.data);
  else process.stderr.write(`data and logs kept in ${scratch.data}\n`);
});

const open = new Set<LocalCluster>();
for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const)
  process.once(signal, () => {
    for (const cluster of open) cluster.abandon();
    process.kill(process.pid, signal);
  });

/** Checks whose outcome Vitest has already reported. */
const reported = new Set<Need>();

/** Work that is not a test. It runs when it is first needed or called, and later calls get the same result or error. */
export function step<Value>(...args: Declared<Value>): () => Promise<Value> {
  const [needs, body] = args.length === 1 ? [[], args[0]] : args;
  let outcome: Promise<Value> | undefined;
  const run = async () => {
    for (const need of needs) await need();
    return body();
  };
  return () => (outcome ??= run());
}

/** Declares a test that other checks can need. They fail if it fails. The report shows a string that it returns. */
export function check(name: string, ...args: Declared<unknown>): Need {
  const run = step(...args);
  const needed = () =>
    run().catch((cause) => {
      throw new Error(`The prerequisite "${name}" failed`, { cause });
    });
  test(name, async ({ annotate, skip }) => {
    const figures = await run()
      .finally(() => reported.add(needed))
      .catch((error: unknown) => {
        // Only CI fails for lack of a browser.
        const lack = process.env.CI ? undefined : NoBrowser.behind(error);
        if (lack === undefined) throw error;
        skip(lack.message);
      });
    if (typeof figures === "string") await annotate(figures);
  });
  return needed;
}

/** Needs these checks to have run, but not to have passed: data loss is worth checking even after a slow failover. */
export const after = (checks: readonly Need[]): Need =>
  step(async () => {
    for (const earlier of checks) if (!reported.has(earlier)) await earlier();
  });

/** A cluster that the test starts itself. It is stopped after the enclosing file or `describe`. */
export function useStoppedCluster(subfolder = ""): LocalCluster {
  const cluster = new LocalCluster({ ...scratch, data: join(scratch.data, subfolder) });
  beforeAll(() => {
    mkdirSync(cluster.data, { recursive: true, mode: 0o755 });
    open.add(cluster);
  });
  afterAll(async () => {
    closeConnections();
    if (existsSync(join(cluster.data, "run"))) await cluster.stop();
    open.delete(cluster);
  });
  return cluster;
}

/** A cluster that starts with these flags before the tests of the enclosing file or `describe`. */
export function useCluster(flags: string[] | (() => Promise<string[]>) = [], subfolder = "") {
  const cluster = useStoppedCluster(subfolder);
  const firstStart = step(async (): Promise<Json> => {
    const { started } = await cluster.start(Array.isArray(flags) ? flags : await flags());
    assert.equal(typeof started.console.password, "string");
    return started;
  });
  beforeAll(firstStart);
  return Object.assign(cluster, { firstStart });
}

export const checkShutdown = (cluster: LocalCluster): Need =>
  check("redoubt down leaves no process running", async () => {
    const pids = new Set([...(await cluster.status()).processes.map(({ pid }) => pid), ...cluster.pids()]);
    const { seconds } = await cluster.timed("down");
    await until("no process is left", 5_000, () => {
      assert.deepEqual([...pids, ...cluster.pids()].filter(isAlive), []);
      return true;
    });
    return `${pids.size} processes stopped in ${seconds.toFixed(1)} s`;
  });

/** A count that an environment variable may override. */
export function countFrom(variable: string, fallback: number): number {
  const count = Number(process.env[variable] ?? fallback);
  assert.ok(Number.isInteger(count) && count > 0, `${variable} must be a positive integer`);
  return count;
}
