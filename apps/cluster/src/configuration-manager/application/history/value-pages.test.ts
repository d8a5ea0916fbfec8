import { LISTED_OBJECTS_MAX } from "@redoubt/shared";
import { expect, test } from "vitest";
import { REPLICAS, StoredHistory } from "./stored-history.test-support.ts";

/** The objects change after the cursor. */
async function filled(count: number) {
  const stored = new StoredHistory();
  const objects = Array.from({ length: count }, (_, id) => [`account/${10_000 + id}`, id] as const);
  stored.add([{ writes: { "other/1": 1 } }]);
  for (let first = 0; first < count; first += 100)
    stored.add([{ writes: Object.fromEntries(objects.slice(first, first + 100)) }]);
  const cursor = await stored.reader.end();
  stored.add([{ writes: { "account/10000": "later" } }]);
  const read = async (after?: string) => {
    const pages = [];
    for await (const page of stored.reader.pagesAt("account/", cursor, after)) pages.push(...page);
    return pages.filter(([, bytes]) => bytes !== null);
  };
  return { stored, cursor, read, expected: objects.map(([object, id]) => [object, `${id}`]) };
}

test.each([0, 1, 256, LISTED_OBJECTS_MAX, LISTED_OBJECTS_MAX + 276])(
  "each of %i objects is read once, in order, as it was",
  async (count) => {
    const { read, expected } = await filled(count);
    expect(await read()).toEqual(expected);
    expect(await read("account/10099")).toEqual(expected.slice(100));
  },
);

test.each([{ isCompacted: true }])("and likewise from a master with %j", async (master) => {
  const { stored, read, expected } = await filled(600);
  Object.assign(stored, master);
  expect(await read()).toEqual(expected);
});

const forged = (input: Uint8Array): Uint8Array => input.with(-1, "x".charCodeAt(0));

test.each<[string, StoredHistory["lie"], string[]]>([
  [
    "forges one value of a page",
    ({ batches, versions, newest = [] }) => ({
      batches,
      versions: versions.map((each) =>
        each && "version" in each ? { version: { ...each.version, bytes: "x" } } : each,
      ),
      newest: newest.map((input, at) => (at === 7 ? forged(input) : input)),
    }),
    REPLICAS.slice(0, 1),
  ],
  ["swaps values", (records) => ({ ...records, newest: records.newest?.toReversed() ?? [] }), []],
  ["hides objects", (records) => ({ ...records, newest: records.newest?.map(() => new Uint8Array()) ?? [] }), []],
  ["omits the newest versions", ({ batches, versions }) => ({ batches, versions }), []],
  ["is silent", () => undefined, []],
])("a replica that %s changes nothing", async (_name, lie, reported) => {
  const { stored, read, expected } = await filled(600);
  stored.lie = lie;
  expect(await read()).toEqual(expected);
  expect([...new Set(stored.mismatches)]).toEqual(reported);
});

test("only a few pages are read ahead, and nothing is held for a caller that has left", async () => {
  const { stored, cursor } = await filled(2_500);
  let reads = 0;
  stored.lie = (records) => {
    reads += Number(Boolean(records.newest?.length));
    return records;
  };
  await stored.reader.pagesAt("account/", cursor).next();
  await new Promise(setImmediate);
  expect([reads, stored.reader.holds]).toEqual([5, []]);
});
