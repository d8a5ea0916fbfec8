import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { gunzipSync } from "node:zlib";
import type { SnapshotInput, StateReplica } from "@redoubt/protocol";
import { build } from "esbuild";
import { pino } from "pino";
import { afterAll, beforeAll, expect, test } from "vitest";
import { openJournal } from "../../adapters/journal/index.ts";
import { useJournalFolder } from "../../adapters/testing/journal-folder.test-support.ts";
import { temporaryDirectory } from "../../adapters/testing/temporary-directory.ts";
import { waitUntil } from "../../adapters/testing/wait.ts";
import { createHasher } from "../../runtime/hasher.ts";
import { ReplicaHistory } from "./replica-history.ts";

/** Of the snapshot that earlier releases write from this journal. */
const DIGEST = "0c0d190d6a373e7806a0064160017fdf034b96aeb37149787b40502babb8eec1";
const records: { payload: string }[] = JSON.parse(
  gunzipSync(readFileSync(new URL("../fixtures/before-batches.json.gz", import.meta.url))).toString(),
);
const folder = useJournalFolder();
const programs = temporaryDirectory();
const outfile = join(programs.path, "snapshot-thread.cjs");
const scratch = (): string => join(folder.directory, "store", "scratch");

beforeAll(async () => {
  const engine = createRequire(import.meta.url).resolve("classic-level");
  await build({
    entryPoints: [fileURLToPath(new URL("snapshot-thread.ts", import.meta.url))],
    outfile,
    bundle: true,
    platform: "node",
    conditions: ["source"],
    alias: { "classic-level": engine },
    external: [engine],
  });
});
afterAll(() => programs.remove());

async function opened(backlog?: Promise<void>) {
  const journal = folder.opened(await openJournal({ directory: folder.directory }));
  for (const { payload } of records) journal.append(Buffer.from(payload, "base64"));
  await journal.sync();
  const inputs: SnapshotInput[] = [];
  const history = new ReplicaHistory({
    journal,
    hasher: createHasher(),
    log: pino({ enabled: false }),
    input: (input) => inputs.push(input),
    storeBacklog: () => backlog,
    program: pathToFileURL(outfile),
  });
  await history.open();
  const write = async (): Promise<SnapshotInput | undefined> => {
    history.perform({ kind: "buildSnapshot", plan: { slot: 9, through: records.length, abandoned: [] } });
    await waitUntil(() => inputs.length > 0, "the end of the build");
    return inputs[0];
  };
  return { journal, history, inputs, write, counters: () => history.counters({} as StateReplica) };
}

test("the thread writes the same snapshot as earlier releases, and leaves no scratch files", async () => {
  const { journal, write, counters } = await opened();
  const written = write();
  expect(counters()).toMatchObject({ snapshotDoneBytes: 0, snapshotTotalBytes: journal.bytesFrom(0) });
  expect(await written).toMatchObject({ result: { kind: "built", snapshot: { digest: DIGEST } } });
  expect(counters()).toMatchObject({ snapshotDoneBytes: 0, snapshotTotalBytes: 0, snapshotFailed: 0, snapshotSlot: 9 });
  expect(existsSync(scratch())).toBe(false);
});

test("a snapshot is not read while the store is behind", async () => {
  let catchUp = (): void => undefined;
  const { history, inputs } = await opened(
    new Promise((resolve) => {
      catchUp = resolve;
    }),
  );
  const write = (token: number, byte: number) => {
    history.perform({ kind: "writeSnapshot", slot: 9, offset: 0, bytes: Uint8Array.of(byte), token });
    return waitUntil(() => inputs.some((input) => "token" in input && input.token === token), "the write");
  };
  await write(1, 1);
  history.perform({ kind: "readSnapshot", slot: 9, offset: 0, length: 1, token: 2 });
  await write(3, 2);
  await write(4, 3);
  expect(inputs).toHaveLength(3);
  catchUp();
  await waitUntil(() => inputs.length === 4, "the read");
  expect(inputs[3]).toMatchObject({ token: 2, bytes: { 0: 3 } });
});

test("a start removes the scratch files that a crash left", async () => {
  mkdirSync(scratch(), { recursive: true });
  writeFileSync(join(scratch(), "000005.ldb"), "left over");
  await opened();
  expect(existsSync(scratch())).toBe(false);
});

test("a build that cannot create its scratch store fails, and the replica goes on", async () => {
  const { write, counters } = await opened();
  writeFileSync(join(folder.directory, "store"), "not a folder");
  expect(await write()).toMatchObject({ result: { kind: "failed" } });
  expect(counters()).toMatchObject({ snapshotTotalBytes: 0, snapshotFailed: 1 });
});

test("the fetched bytes of a snapshot are counted, and start over with a later one", async () => {
  const { history, counters } = await opened();
  const fetch = async (slot: number, offset: number, expected: number) => {
    history.perform({ kind: "writeSnapshot", token: offset, slot, offset, bytes: new Uint8Array(10) });
    await expect.poll(() => counters().snapshotFetchedBytes).toBe(expected);
  };
  await fetch(5, 0, 10);
  await fetch(5, 10, 20);
  await fetch(6, 0, 10);
});
