import { existsSync } from "node:fs";
import pino from "pino";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type TemporaryDirectory, temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import type { ServerEnvironment } from "../env.ts";
import { ServerStarts } from "../node-agent/server-starts.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { requireSeparation } from "./separation.ts";

const CLUSTER = { name: "test", development: false } as ClusterFile;
const REFUSAL = /REDOUBT_SEPARATION is off.*certificate authority.*--allow-unseparated/;

let scratch: TemporaryDirectory;
beforeEach(() => {
  scratch = temporaryDirectory();
  vi.stubEnv("REDOUBT_SEPARATION", "off");
  vi.stubEnv("REDOUBT_ALLOW_UNSEPARATED", "");
});
afterEach(() => {
  vi.unstubAllEnvs();
  scratch.remove();
});

function startServer() {
  const agent = { data: scratch.path, cluster: "test", node: "node-1" } as ServerEnvironment;
  const order = { server: "state-replica-1", component: "state-replica", port: 0, incarnation: "1" } as const;
  return new ServerStarts(agent, pino({ enabled: false })).separate({ ...order, desired: "running", settings: {} });
}

test("a first host, a joined host and an agent refuse to run servers unseparated", async () => {
  await expect(requireSeparation(scratch.path, CLUSTER)).rejects.toThrow(REFUSAL);
  await expect(requireSeparation(scratch.path)).rejects.toThrow(REFUSAL);
  expect(existsSync(dataLayout(scratch.path).nodeFolder(".trial"))).toBe(false);
  await expect(startServer()).rejects.toThrow(REFUSAL);
});

test("--allow-unseparated is saved for later starts and for the agents", async () => {
  vi.stubEnv("REDOUBT_ALLOW_UNSEPARATED", "1");
  await requireSeparation(scratch.path, CLUSTER);
  vi.stubEnv("REDOUBT_ALLOW_UNSEPARATED", "");
  await requireSeparation(scratch.path, CLUSTER);
  expect(await startServer()).toMatchObject({ separation: { mechanism: "none" } });
});

test("the demo and redoubt dev need no separation, but a later redoubt up in their folder does", async () => {
  await requireSeparation(scratch.path, { ...CLUSTER, demo: true });
  await requireSeparation(scratch.path, { ...CLUSTER, development: true });
  await expect(requireSeparation(scratch.path, CLUSTER)).rejects.toThrow(REFUSAL);
});
