import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ReceivedVersions, SentVersions } from "./thread-versions.ts";

test("a version is sent once, and again after it was replaced", () => {
  const sent = new SentVersions();
  const added = (bytes: string): readonly string[] => {
    sent.handleOf("thing/a", bytes);
    return sent.takeUpdate().added;
  };
  expect(["1", "1", "2", "1"].map(added)).toEqual([["thing/a", "1"], [], ["thing/a", "2"], ["thing/a", "1"]]);
});

test("versions that are used once do not displace those that the thread has", () => {
  const sent = new SentVersions(13_000);
  const use = (objects: readonly string[]): readonly string[] => {
    for (const object of objects) sent.handleOf(object, "1");
    return sent.takeUpdate().added;
  };
  const names = (type: string, length: number) => Array.from({ length }, (_, number) => `${type}/${number}`);
  use(names("hot", 50));
  use(names("scanned", 1_000));
  expect(use(names("hot", 50))).toEqual([]);
});

test("the thread resolves every handle to its version, and keeps no more than the limit", async () => {
  const version = fc.record({
    object: fc.constantFrom("a", "b", "c", "d", "e"),
    bytes: fc.constantFrom(null, "1", "2", "3".repeat(500)),
  });
  await fc.assert(
    fc.property(fc.array(fc.array(version)), (messages) => {
      const sent = new SentVersions(400);
      const received = new ReceivedVersions();
      for (const versions of messages) {
        const handles = versions.map(({ object, bytes }) => sent.handleOf(object, bytes));
        expect(received.with(sent.takeUpdate(), () => handles.map(received.of))).toEqual(versions);
        expect(received.size).toBeLessThanOrEqual(3);
      }
    }),
  );
});
