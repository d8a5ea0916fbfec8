import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type TemporaryDirectory, temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import { UsageError } from "../runtime/command-errors.ts";
import { type ClusterFile, readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { checkOptions } from "./options.ts";
import { prepareCluster } from "./prepare.ts";

const bank = join(import.meta.dirname, "../../../../examples/bank");
const frail = join(import.meta.dirname, "../../../../e2e/applications/frail");
const accept = async (): Promise<void> => undefined;

let scratch: TemporaryDirectory;
let made: ClusterFile;
const options = (given: object) => checkOptions({ data: scratch.path, defaultApplication: bank, ...given });
const FIRST = {
  portBase: 24_400,
  nodes: 3,
  profile: "basic",
  strictPaper: true,
  testing: { drills: false },
  settings: { scrubPeriodMs: "5000", metadataRetentionMs: "0" },
  degrees: { "execution-server": 2 },
};

beforeAll(async () => {
  scratch = temporaryDirectory();
  made = await prepareCluster(options(FIRST), accept);
}, 120_000);
afterAll(() => scratch.remove());

describe("a later start of a data folder", () => {
  test("needs no flags, and uses the saved configuration", async () => {
    expect(await prepareCluster(options({}), accept)).toEqual({ ...made, startedAt: expect.any(Number) });
  });

  test("with --production ends a demo for good", async () => {
    const data = join(scratch.path, "demo");
    const demoAfter = async (given: object) => (await prepareCluster(options({ data, ...given }), accept)).demo;
    expect([await demoAfter({}), await demoAfter({})]).toEqual([true, true]);
    expect([await demoAfter({ production: true }), await demoAfter({})]).toEqual([undefined, undefined]);
  }, 120_000);

  test("may repeat every flag of the first", async () => {
    expect(await prepareCluster(options(FIRST), accept)).toEqual({ ...made, startedAt: expect.any(Number) });
  });

  test.each([
    [{ portBase: 7400 }, "--port-base: 24400 expected, which this data folder was created with"],
    [{ nodes: 5 }, "--nodes: 3 expected"],
    [{ profile: "optimized" }, "--profile: basic expected"],
    [{ settings: { scrubPeriodMs: "30000" } }, "--setting scrubPeriodMs=30000: 5000 expected"],
    [{ settings: { keepSegments: "9" } }, "--setting keepSegments=9: its default expected"],
    [{ degrees: { "execution-server": 3 } }, "--degree execution-server=3: 2 expected"],
    [{ degrees: { "state-master": 5 } }, "--degree state-master=5: 3 expected"],
    [{ production: true, strictPaper: false }, "--strict-paper: this data folder was created with it"],
    [{ application: frail }, "--app: bank expected, which this data folder was created with, not frail"],
    [{ application: join(bank, "nowhere") }, "--app: "],
    [
      { nodes: 5, profile: "optimized" },
      "--profile: basic expected, which this data folder was created with; --nodes: 3",
    ],
  ])("refuses %j by name, and changes nothing", async (given, message) => {
    const failure = await prepareCluster(options(given), accept).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(UsageError);
    expect((failure as Error).message).toContain(message);
    expect(readClusterFile(scratch.path)?.nodes).toEqual(made.nodes);
    expect(readdirSync(dataLayout(scratch.path).applications)).toEqual([made.application]);
  });

  test("accepts a different metadata retention", async () => {
    const cluster = await prepareCluster(options({ settings: { metadataRetentionMs: "60000" } }), accept);
    expect(cluster.settings).toEqual({ scrubPeriodMs: "5000", metadataRetentionMs: "60000" });
  });

  test("uses the degree that an administrator has set since, and names it", async () => {
    const manager = dataLayout(scratch.path).serverFolder("node-1", "configuration-manager-1");
    mkdirSync(manager, { recursive: true });
    const { MemoryFile } = await import("../configuration-manager/storage/memory.ts");
    const memory = new MemoryFile(manager);
    memory.value.wanted = { "execution-server": 7 };
    memory.write();
    for (const count of [2, 7])
      await expect(prepareCluster(options({ degrees: { "execution-server": count } }), accept)).resolves.toBeDefined();
    await expect(prepareCluster(options({ degrees: { "execution-server": 4 } }), accept)).rejects.toThrow(
      "--degree execution-server=4: 7 expected, which an administrator has set since",
    );
  });
});

describe("flags that are wrong whatever the folder holds are named", () => {
  test.each([
    [{ degrees: { foo: 3 } }, "--degree foo=3: one of traffic-regulator, "],
    [{ settings: { foo: "3" } }, "--setting foo=3: one of scrubPeriodMs, "],
    [{ degrees: { "state-replica": 4 } }, "--degree state-replica=4: an odd number expected"],
    [{ portBase: 80 }, "--port-base: at least 1024 expected"],
    [{ profile: "fast" }, "--profile: optimized or basic expected"],
  ])("%j", (given, message) => {
    expect(() => options(given)).toThrow(UsageError);
    expect(() => options(given)).toThrow(message);
  });
});
