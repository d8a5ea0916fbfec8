import { ByteReader, ByteWriter } from "@redoubt/shared";
import { expect, test } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { convertCheckpoint } from "./index.ts";

const SEEN = [1, 2, 3];
const VERIFIED = [{ requestId: "a" }, { requestId: "b" }];

function converted(small: object, caution: object) {
  const writer = new ByteWriter().text("format").integer(7).text(JSON.stringify(small));
  for (const texts of [[], [JSON.stringify(VERIFIED)], []]) writer.list(texts, (text) => writer.text(text));
  const memory = new ByteWriter().text(JSON.stringify(caution)).raw(Uint8Array.from(SEEN));
  const [main = new Uint8Array(), rest = new Uint8Array()] = convertCheckpoint(nodeHasher, [
    writer.finish(),
    memory.finish(),
  ]);
  const [reader, restReader] = [new ByteReader(main), new ByteReader(rest)];
  expect([reader.text(), reader.integer()]).toEqual(["format", 7]);
  const parsed = { small: JSON.parse(reader.text()), caution: JSON.parse(restReader.text()) };
  const lists = [0, 1, 2].map(() => reader.list(() => JSON.parse(reader.text()), 10));
  expect(lists, "one reply in each text").toEqual([[], VERIFIED.map((entry) => [entry]), []]);
  expect([...rest.subarray(restReader.offset)]).toEqual(SEEN);
  return parsed;
}

test("what a checkpoint holds is kept", () => {
  const small = {
    held: [{ requestId: "c" }],
    laterRuns: [{}],
    resends: [1],
    seeds: { name: 4 },
    learning: { reports: [] },
  };
  const standings = { verified: [["ada", 3, 5]], distrusted: [["eve", 9]], addresses: [["::1", []]], firstAt: 5 };
  const learning = { hits: [1], standings, sample: [["pay", "ada", { seen: 1, examples: [{ at: 5 }] }]] };
  const caution = { orders: ["o"], assignments: [1], inputs: [2], failed: [3], versions: { done: [4] }, learning };
  expect(converted(small, caution)).toEqual({ small, caution });
});

test("callers and examples without an age count as old", () => {
  const standings = { verified: [["ada", 30]], distrusted: [] };
  const learning = { hits: [], standings, sample: [["pay", "ada", { examples: [{ inputText: "{}" }] }]] };
  expect(converted({}, { versions: {}, learning }).caution.learning).toEqual({
    hits: [],
    standings: { verified: [["ada", 30, 0]], distrusted: [], addresses: [], firstAt: 0 },
    sample: [["pay", "ada", { examples: [{ inputText: "{}", at: 0 }] }]],
  });
});
