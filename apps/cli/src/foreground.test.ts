import { spawn, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { testFolder } from "../../../tooling/test/test-folder.test-support.ts";
import { watchCluster } from "./foreground.ts";

let data: string;
let interrupted: AbortController;
const recordAgent = (record: object) => writeFileSync(join(data, "run", "node-1.json"), JSON.stringify(record));
const watch = (signal = interrupted.signal) => watchCluster(data, signal, 5);

beforeEach(() => {
  data = testFolder();
  mkdirSync(join(data, "run"));
  recordAgent({ pid: process.pid });
  interrupted = new AbortController();
});
afterEach(() => {
  interrupted.abort();
});

test("a cluster is stopped when another command marks it as ending", async () => {
  const ending = watch();
  writeFileSync(join(data, "run", "ending"), "");
  await expect(ending).resolves.toBe("stopped");
});

test("a cluster is stopped when its folder is gone", async () => {
  const ending = watch();
  rmSync(join(data, "run"), { recursive: true });
  await expect(ending).resolves.toBe("stopped");
});

test("a cluster with a living agent is watched until the command is interrupted", async () => {
  await expect(watch(AbortSignal.timeout(200))).resolves.toBe("interrupted");
});

test("a cluster has died when its last agent has exited", async () => {
  const agent = spawn("cat");
  recordAgent({ pid: agent.pid });
  const ending = watch();
  agent.kill("SIGKILL");
  await expect(ending).resolves.toBe("died");
});

test("another process with the agent's pid does not keep it alive", async ({ skip }) => {
  skip(process.platform !== "linux", "needs /proc");
  recordAgent({ pid: process.pid, startTicks: -1 });
  await expect(watch()).resolves.toBe("died");
});

const UNIT = join(import.meta.dirname, "../../../deploy/systemd/redoubt.service");

test("the systemd unit restarts a dead cluster and survives an OOM kill", () => {
  const lines = readFileSync(UNIT, "utf8").split("\n");
  expect(lines).toEqual(expect.arrayContaining(["Restart=on-failure", "Delegate=yes", "OOMPolicy=continue"]));
});

test("systemd accepts the unit", ({ skip }) => {
  const { error, status, stderr } = spawnSync("systemd-analyze", ["verify", UNIT], { encoding: "utf8" });
  skip(error !== undefined, "systemd-analyze is not installed");
  // Versions before 254 ignore DelegateSubgroup with a warning.
  const complaints = stderr
    .split("\n")
    .filter((line) => line.includes("redoubt") && !line.includes("DelegateSubgroup"));
  expect({ status, complaints }).toEqual({ status: 0, complaints: [] });
});
