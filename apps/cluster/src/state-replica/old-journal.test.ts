import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { type StateReplicaDurable, summarize } from "@redoubt/protocol";
import { type Batch, type ChangeRecord, LIMITS } from "@redoubt/shared";
import { expect, it } from "vitest";
import { createHasher } from "../runtime/hasher.ts";
import { recordCodec } from "../runtime/record-codec.ts";

/** A replica's journal as the last version before batches wrote it, with the digest of each change. */
const journal: { payload: string; digest?: string }[] = JSON.parse(
  gunzipSync(readFileSync(new URL("fixtures/before-batches.json.gz", import.meta.url))).toString(),
);
const records = journal.map(({ payload }) => recordCodec.decode(Buffer.from(payload, "base64")) as StateReplicaDurable);
const batches = records.map((record) => ("batch" in record ? record.batch : undefined));

it("records from before batches give the same digests, and a repair writes the same bytes", () => {
  const hasher = createHasher();
  expect(batches.map((batch) => batch && summarize(hasher, batch).digest)).toEqual(journal.map(({ digest }) => digest));
  expect(records.map((record) => Buffer.from(recordCodec.encode(record)).toString("base64"))).toEqual(
    journal.map(({ payload }) => payload),
  );
});

it("a batch with more writes than one change may have is read back with all its parents", () => {
  const [{ ticket, ...old }] = batches.find((batch) => batch !== undefined) as Batch;
  const writes = Array(LIMITS.versionsPerChangeMax).fill(old.writes[0]);
  const entry: ChangeRecord = { ...old, writes, ticket: { body: ticket.body, entries: {} } };
  const parents = [...writes.map(() => null), ...writes.map(() => ticket.body.requestId)];
  const record = { kind: "fetched", batch: [entry, entry], parents };
  expect(recordCodec.decode(recordCodec.encode(record))).toEqual(record);
});

it("a batch that the replica has cleared is read back as such", () => {
  const record = { ...records.find(({ kind }) => kind === "accepted"), isCleared: true };
  expect(recordCodec.decode(recordCodec.encode(record))).toEqual(record);
});
