import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, openSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { writeServerEnvironment } from "../env.ts";
import { endDeadCluster, stopCluster } from "./start.ts";

const scratch = useScratch();

function folder(...path: string[]): string {
  mkdirSync(join(scratch.path, ...path), { recursive: true });
  return join(scratch.path, ...path);
}

async function started(options: SpawnOptions, program = "/bin/cat") {
  const child = spawn(program, { detached: true, ...options });
  onTestFinished(() => void child.kill());
  await once(child, "spawn");
  return child;
}

function agentOf(data: string, log: number | "pipe" = "pipe"): Promise<ChildProcess> {
  const node = { cluster: "one", node: "node-1", server: "node-1", address: "127.0.0.1", port: 1, incarnation: "1" };
  return started({
    stdio: ["pipe", log, "pipe"],
    env: writeServerEnvironment({ ...node, component: "node-agent", data, settings: {}, logLevel: "info" }),
  });
}

test.each([
  ["a stop", stopCluster],
  ["a start", (data: string) => endDeadCluster(data, () => undefined)],
])("%s ends the folder's processes that have no record, and no others", async (_, end) => {
  const [data, database] = [folder("data"), folder("data", "postgres")];
  symlinkSync(data, join(scratch.path, "link"));
  copyFileSync("/bin/cat", join(scratch.path, "postgres"));
  const postgres = await started({ cwd: database }, join(scratch.path, "postgres"));
  writeFileSync(join(database, "postmaster.pid"), `${postgres.pid}\n`);
  const separated = await agentOf(folder("copy"), openSync(join(folder("data", "logs"), "node-1.log"), "a"));
  const strays = [separated, await agentOf(data), await agentOf(join(scratch.path, "link")), postgres];
  const shell = await started({ cwd: database, env: { REDOUBT_DATA: data } });
  const others = [await agentOf(folder("data-2")), shell];
  await end(data);
  await vi.waitFor(() => expect(strays.map(({ signalCode }) => signalCode)).toEqual(strays.map(() => "SIGTERM")));
  expect(others.map(({ signalCode }) => signalCode)).toEqual([null, null]);
});
