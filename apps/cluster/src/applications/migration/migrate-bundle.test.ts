/** Bundles that the releases really made, served by this installation's workers. */
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import { requiredEdits, type StoredRecord } from "@redoubt/application/internal";
import { canonicalJson, LIMITS } from "@redoubt/shared";
import { describe, expect, onTestFinished, test } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { hasQueries, RELEASES, type Release, writeNotes } from "../../../fixtures/bundles/notes.test-support.ts";
import { fetchBundle } from "../../node-agent/fetched-files.ts";
import { pieceOf } from "../../runtime/calls/file-operations.ts";
import { bundleApplication } from "../bundle-application.ts";
import {
  type LoadedApplication,
  loadApplication,
  MIGRATED_CHECKSUM,
  MIGRATED_CONTRACT,
  migratedChecksum,
  SERVED_FILES,
  verifyBundle,
} from "../load-application.ts";
import { deriveBundle, packBundle, unpackBundle } from "../packed-bundle.ts";
import { ServedBundle } from "../served-bundle.test-support.ts";
import { migrateBundles } from "./migrate-bundle.ts";

const FIXTURES = fileURLToPath(new URL("../../../fixtures/bundles", import.meta.url));

function fixtureOf(release: Release): { readonly hash: string; readonly packed: Buffer } {
  const file = readdirSync(FIXTURES).find((name) => name.startsWith(`${release}-`)) ?? "";
  return { hash: file.slice(release.length + 1, -".gz".length), packed: readFileSync(join(FIXTURES, file)) };
}

/** The bundle as its release left it in a data folder, with workers that would end any process that ran them. */
async function stored(release: Release) {
  const [applications, { hash, packed }] = [testFolder(), fixtureOf(release)];
  await unpackBundle(packed, hash, applications);
  const directory = join(applications, hash);
  for (const file of [MIGRATED_CONTRACT, MIGRATED_CHECKSUM]) rmSync(join(directory, file));
  for (const file of Object.keys(JSON.parse(String(gunzipSync(packed))).workers))
    writeFileSync(join(directory, file), "process.exit(7);");
  const migrate = (): string[] => {
    const lines: string[] = [];
    migrateBundles(applications, (line) => lines.push(line));
    return lines;
  };
  return { applications, hash, directory, migrate };
}

async function migrated(release: Release): Promise<LoadedApplication> {
  const { directory, migrate } = await stored(release);
  expect(migrate()).toEqual([]);
  return loadApplication(directory);
}

function serve(application: LoadedApplication): ServedBundle {
  const served = new ServedBundle(application);
  onTestFinished(() => served.close());
  return served;
}

const noteWith = (text: string, due: number | null = 5) => ({ text, owner: "bob", due, tags: { a: 1 } });

describe.each(RELEASES)("a bundle of %s", (release) => {
  test("keeps its hash, serves honest requests and stops a wrong result", async () => {
    const application = await migrated(release);
    expect(application.hash).toBe(fixtureOf(release).hash);
    const { run, validate } = serve(application);
    expect(await run("put", { id: "n1", note: noteWith("new") })).toMatchObject({ end: "pass", body: { text: "new" } });
    expect(await run("get", { id: "n1" })).toMatchObject({ end: "pass", body: noteWith("new") });
    expect(await run("put", { id: "n1", note: noteWith("") })).toMatchObject({ end: "pass", status: 409 });
    expect(await run("put", { id: "n1", note: noteWith("lie") })).toMatchObject({ end: "echoed" });
    expect(validate("put", { id: "n-1", note: { ...noteWith("x"), tags: { a: "1" } } })).toEqual([
      "/id",
      "/note/tags/a",
    ]);
  });

  test("has the contract that its sources give today, apart from what is stored", async () => {
    const bundled = await bundleApplication(writeNotes(testFolder(), release), testFolder());
    if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
    // These releases counted every group, gave `distinct` a limit, and laid out the first pages in another way.
    const skipped = ["genesis", "uncounted", "distinct", "literals", "rules", "$outbox-read", "$rehash"];
    const comparable = ({ contract }: LoadedApplication): unknown =>
      JSON.parse(JSON.stringify(contract, (key, value) => (skipped.includes(key) ? undefined : value)));
    const old = await migrated(release);
    const [was, is] = [old, bundled.value].map(comparable) as Record<string, unknown>[];
    expect({ ...was, strength: undefined }).toEqual({ ...is, strength: undefined });
    expect(old.contract.operations.$rehash).toEqual(bundled.value.contract.operations.$rehash);
  });
});

describe.each(RELEASES.filter(hasQueries))("the indexes of a bundle of %s", (release) => {
  test("stay in order from the pages that it laid out, and a bound does not match null", async () => {
    const { run } = serve(await migrated(release));
    for (let at = 1; at <= 40; at++)
      expect(await run("put", { id: `n${at}`, note: noteWith(`${at}`.repeat(50), 100 + at) })).toMatchObject({
        end: "pass",
      });
    expect((await run("due", { by: 102 })).body).toEqual({ due: [41, 42, 43], count: 31, owners: ["ada", "bob"] });
  });
});

describe("a bundle of 0.4.0 gets the checks of this installation", () => {
  test("an anonymous caller does not own a ticket that has no owner", async () => {
    const { run } = serve(await migrated("eaa15223"));
    expect(await run("ticket", { id: "unassigned" }, "anonymous:127.0.0.1")).toMatchObject({
      end: "pass",
      status: 404,
    });
    expect(await run("ticket", { id: "public" }, "anonymous:127.0.0.1")).toMatchObject({ end: "pass", status: 200 });
  });

  test("a count is exact, or it fails", async () => {
    const { run, store } = serve(await migrated("eaa15223"));
    for (let at = 0; at <= LIMITS.queryOffsetMax; at++) store(`note/m${at}`, noteWith("", -at));
    expect((await run("due", { by: -1 })).body).toMatchObject({ count: LIMITS.queryOffsetMax });
    expect((await run("due", { by: 0 })).detail).toMatch(/covers more than 10000 note objects/);
  });

  test("a write keeps the field that a later version has stored", async () => {
    const { run, store, value } = serve(await migrated("eaa15223"));
    store("note/n1", { ...noteWith("old"), colour: "red" });
    expect(await run("put", { id: "n1", note: noteWith("new") })).toMatchObject({ end: "pass" });
    expect(value("note/n1")).toEqual({ ...noteWith("new"), colour: "red" });
  });

  test("a count is not allowed by a rule whose helper excludes some rows", async () => {
    const application = await migrated("eaa15223");
    expect(await serve(application).run("tickets", {})).toMatchObject({ end: "policy" });
    expect(application.contract.acceptanceCode?.literals).not.toContain("only-changes");
  });

  test("only what its author must decide is left to edit", async () => {
    const edits = requiredEdits((await migrated("eaa15223")).contract);
    expect(edits.map(({ message }) => message)).toEqual([expect.stringContaining("distinct leaves out")]);
  });
});

test("past changes are judged by a version that gives their effects other positions", async () => {
  const fewer = await bundleApplication(writeNotes(testFolder(), "740c09da", { effects: ["noted"] }), testFolder());
  if (!fewer.ok) throw new Error(JSON.stringify(fewer.error));
  const { record } = await serve(await migrated("eaa15223")).run("put", { id: "n1", note: noteWith("new") });
  const [old, smaller] = [serve(await migrated("740c09da")), serve(fewer.value)];
  const past = { ...(record as StoredRecord), isPast: true };
  expect([await old.judge(past), await smaller.judge(past)]).toEqual(["pass", "pass"]);
  expect(await smaller.judge({ ...past, isPast: false })).toBe("access-template");
  const writes = past.writes.map((write) => ({
    ...write,
    after: write.after.replace('"payload":"n1"', '"payload":"n2"'),
  }));
  expect(await smaller.judge({ ...past, writes })).toBe("emits");
});

describe("the migration", () => {
  test("changes no stored file, and runs once", async () => {
    const { directory, migrate, hash } = await stored("eaa15223");
    const before = readdirSync(directory).map((name) => [name, readFileSync(join(directory, name), "utf8")] as const);
    expect(verifyBundle(directory).hash).toBe(hash);
    expect(() => loadApplication(directory)).toThrow(MIGRATED_CONTRACT);
    migrate();
    const { ino } = statSync(join(directory, MIGRATED_CONTRACT));
    migrate();
    expect(statSync(join(directory, MIGRATED_CONTRACT)).ino).toBe(ino);
    for (const [name, text] of before) expect(readFileSync(join(directory, name), "utf8")).toBe(text);
  });

  test.each([
    ["a crash before the checksum", MIGRATED_CHECKSUM, undefined],
    ["damage", MIGRATED_CONTRACT, "{}"],
  ])("is repeated after %s", async (_, file, text) => {
    const { directory, migrate } = await stored("742ba4d");
    migrate();
    const { contract } = loadApplication(directory);
    if (text === undefined) rmSync(join(directory, file));
    else writeFileSync(join(directory, file), text);
    expect(() => loadApplication(directory)).toThrow(file);
    migrate();
    expect(loadApplication(directory).contract).toEqual(contract);
  });

  test.each(SERVED_FILES)("names a bundle whose %s was changed, and does not make it servable", async (file) => {
    const { directory, migrate } = await stored("742ba4d");
    writeFileSync(join(directory, file), "{}");
    expect(migrate()).toEqual([expect.stringContaining(`${file} does not match`)]);
    expect(() => loadApplication(directory)).toThrow(file);
  });

  test("is made anew by whoever gets a copy, so a sender cannot choose the contract", async () => {
    const { directory, hash, migrate } = await stored("eaa15223");
    migrate();
    const { contract } = loadApplication(directory);
    const forged = canonicalJson({ ...contract, title: "Forged" });
    writeFileSync(join(directory, MIGRATED_CONTRACT), forged);
    writeFileSync(join(directory, MIGRATED_CHECKSUM), migratedChecksum(directory, forged));
    const [unpacked, fetched] = [testFolder(), testFolder()];
    await unpackBundle(await packBundle(directory), hash, unpacked);
    await fetchBundle({ applications: fetched, node: "b", hash }, (file, offset) =>
      pieceOf(join(directory, file), offset),
    );
    for (const folder of [unpacked, fetched]) expect(loadApplication(join(folder, hash)).contract).toEqual(contract);
  });

  test("gives a bundle from which others can be derived, as an index build needs", async () => {
    const { applications, hash, directory, migrate } = await stored("ff5652bd");
    migrate();
    const derived = await deriveBundle(hash, { ...loadApplication(directory).contract, source: hash }, applications);
    const { run } = serve(loadApplication(join(applications, derived)));
    expect(await run("put", { id: "n1", note: noteWith("new") })).toMatchObject({ end: "pass" });
  });
});
