import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { SweepEvent, SweepOrder, SweepPlan } from "@redoubt/protocol";
import { build } from "esbuild";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type Journal, locateRecord, openJournal } from "../../adapters/journal/index.ts";
import { useJournalFolder } from "../../adapters/testing/journal-folder.test-support.ts";
import { type TemporaryDirectory, temporaryDirectory } from "../../adapters/testing/temporary-directory.ts";
import { waitUntil } from "../../adapters/testing/wait.ts";
import { recordCodec } from "../../runtime/record-codec.ts";
import { ScrubReader } from "./scrub-reader.ts";

const COUNT = 400;
const folder = useJournalFolder();
let programs: TemporaryDirectory;
let program: string;
let reader: ScrubReader;
let heard: (SweepEvent & { readonly sweep: number })[];

beforeAll(async () => {
  programs = temporaryDirectory();
  program = join(programs.path, "scrub-thread.cjs");
  const source = fileURLToPath(new URL("scrub-thread.ts", import.meta.url));
  await build({ entryPoints: [source], outfile: program, bundle: true, format: "cjs", platform: "node" });
});
afterAll(() => programs.remove());
afterEach(() => reader.close());

async function filled(): Promise<Journal> {
  const journal = folder.opened(await openJournal({ directory: folder.directory, segmentBytes: 8_192 }));
  const record = (number: number) => recordCodec.encode({ kind: "identity", identity: `journal ${number}` });
  for (let number = 0; number < COUNT - 1; number++) journal.append(record(number));
  await new Promise((resolve) => journal.append(record(COUNT - 1), "synced", resolve));
  heard = [];
  reader = new ScrubReader(journal, (sweep, news) => heard.push({ ...news, sweep }), pathToFileURL(program));
  return journal;
}

const plan: SweepPlan = { through: COUNT, heads: [], abandoned: [], bytesPerSecondMax: 1e9 };

async function answerTo(order: SweepOrder, sweep = 1): Promise<SweepEvent> {
  const before = heard.length;
  reader.order({ kind: "sweep", sweep, order });
  await waitUntil(() => heard.length > before, `an answer to "${order.kind}"`);
  return heard.at(-1) as SweepEvent;
}

test("the thread reads a journal in ranges, reports corrupt records, and rereads them after repair", async () => {
  await filled();
  const place = await locateRecord(folder.directory, 7);
  if (!place) throw new Error("record 7 is not there");
  const whole = readFileSync(place.path);
  const at = place.offset + place.bytes - 1;
  writeFileSync(place.path, Buffer.from(whole).fill((whole[at] as number) ^ 0xff, at, at + 1));
  const first = await answerTo({ kind: "begin", plan });
  expect(first).toMatchObject({ kind: "stretch", first: 0, damaged: [7] });
  writeFileSync(place.path, whole);
  expect(await answerTo({ kind: "take", again: true })).toMatchObject({ kind: "stretch", first: 0, damaged: [] });
  let news = await answerTo({ kind: "take", again: false });
  let stretches = 1;
  for (; news.kind === "stretch"; stretches++) news = await answerTo({ kind: "take", again: false });
  expect(stretches).toBeGreaterThan(2);
  expect(news).toEqual({ kind: "reached", isBroken: false, sweep: 1 });
});

test("a sweep's thread stops when the next sweep starts, and reports nothing more", async () => {
  await filled();
  reader.order({ kind: "sweep", sweep: 1, order: { kind: "begin", plan } });
  expect(await answerTo({ kind: "begin", plan }, 2)).toMatchObject({ kind: "stretch", sweep: 2 });
  await answerTo({ kind: "take", again: false }, 2);
  expect(heard.filter(({ sweep }) => sweep === 1)).toEqual([]);
});

test("a thread that fails is reported", async () => {
  await filled();
  expect(await answerTo({ kind: "begin", plan: { ...plan, through: COUNT + 5 } })).toMatchObject({ kind: "stretch" });
  let news: SweepEvent = { kind: "resting" };
  while (news.kind !== "failed") news = await answerTo({ kind: "take", again: false });
  expect(news.reason).toContain(`no record ${COUNT}`);
});
