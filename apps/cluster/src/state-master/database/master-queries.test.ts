import type { MetadataQueryMessage } from "@redoubt/shared";
import { expect, test } from "vitest";
import { answerMasterQuery, type MasterQueryParts } from "./master-queries.ts";

type About = MetadataQueryMessage["about"];

/** The database is at slot 40. */
function ask(status: { isVoter: boolean; completeAt: number }, about: About): Promise<unknown> {
  const store = { appliedSlot: async () => 40n, countObjects: async () => 7 };
  const parts = { core: { status: () => status, decidedThrough: 90 }, metadata: status, store: () => store };
  return answerMasterQuery(parts as unknown as MasterQueryParts, { kind: "metadataQuery", query: "q", about });
}

const COUNT: About = { kind: "count", prefix: "" };

test.each<About>([
  COUNT,
  { kind: "object", object: "a/1" },
  { kind: "objects", prefix: "", limit: 1 },
  { kind: "request", requestId: "00" as never },
  { kind: "versions", search: { limit: 1 } },
  { kind: "versionsAt", objects: [], slot: 1, index: 0 },
  { kind: "historyBounds", time: 1 },
  { kind: "changed", prefix: "", since: 0, after: "", limit: 1, marker: "m", markerVersion: 0 },
  { kind: "digest" },
])("a database that is being filled does not answer $kind", async (about) => {
  expect(await ask({ isVoter: true, completeAt: 41 }, about)).toEqual({ error: expect.stringContaining("filling") });
});

test("a complete database answers, and the core does so meanwhile", async () => {
  expect(await ask({ isVoter: true, completeAt: 40 }, COUNT)).toEqual({ count: 7 });
  expect(await ask({ isVoter: true, completeAt: 41 }, { kind: "historyBounds" })).toMatchObject({ decidedThrough: 90 });
});

test.each<About>([
  { kind: "object", object: "a/1" },
  { kind: "objects", prefix: "", limit: 1 },
  { kind: "request", requestId: "00".repeat(32) as never },
  { kind: "versions", search: { limit: 1 } },
])("queued rows are written before $kind is read", async (about) => {
  let isWritten = false;
  const flush = async () => {
    await new Promise(setImmediate);
    isWritten = true;
  };
  const read = async () => Promise.reject(new Error(isWritten ? "read after the flush" : "read too early"));
  const store = new Proxy({}, { get: (_, name) => (name === "appliedSlot" ? async () => 40n : read) });
  const parts = { core: { status: () => ({ isVoter: true }) }, metadata: { completeAt: 0, flush }, store: () => store };
  const query = { kind: "metadataQuery", query: "q", about } as const;
  expect(await answerMasterQuery(parts as unknown as MasterQueryParts, query)).toEqual({
    error: "read after the flush",
  });
});

test("a master without the state does not take its empty database for a complete one", async () => {
  expect(await ask({ isVoter: false, completeAt: 0 }, COUNT)).toEqual({ error: expect.stringContaining("no vote") });
});
