/**
 * The layout of a batch's summary: terms, place in the chain, the digest of the batch's bytes, and the manifest. It stays
 * in this form in reports, promises, the masters' log and their databases.
 */
import type { BatchSummary, ManifestEntry, VersionReference } from "../change.ts";
import { ByteReader, ByteWriter } from "../encoding/bytes.ts";
import type { Digest } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { readDigest, readLink, readRequestId, readText, writeLink } from "./fields.ts";
import { LEGACY_TAG, type LegacySummary, readLegacySummary } from "./legacy.ts";
import { readTerms, writeTerms } from "./tickets.ts";

const SUMMARY_TAG = 1;

/** A master looks at a summary several times on its way from a report to a database row. */
const decoded = new WeakMap<Uint8Array, BatchSummary>();

/** Every write of a batch is in the epoch of its link, so the manifest does not repeat that. */
export function encodeSummary(
  { terms, serial, links, manifest }: Omit<BatchSummary, "bytes">,
  contentDigest: Digest,
): Uint8Array {
  const writer = new ByteWriter(256 + 224 * manifest.length).u8(SUMMARY_TAG);
  writeTerms(writer, terms)
    .integer(serial)
    .list(links, (link) => writeLink(writer, link));
  writer.digest(contentDigest).u32(manifest.length);
  for (const { requestId, attempt, admittedAt, replyDigest, writes } of manifest) {
    writer.digest(requestId).integer(attempt).integer(admittedAt).digest(replyDigest).u32(writes.length);
    for (const { object, number, c1 } of writes) writer.text(object).integer(number).digest(c1);
  }
  return writer.finish();
}

/** Throws a RangeError if the bytes are not exactly one summary. */
export function readSummary(bytes: Uint8Array): BatchSummary {
  const known = decoded.get(bytes);
  if (known) return known;
  const reader = new ByteReader(bytes);
  const tag = reader.u8();
  if (tag !== SUMMARY_TAG && tag !== LEGACY_TAG) throw new RangeError("not a summary");
  const summary = tag === SUMMARY_TAG ? readFields(reader, bytes) : presentLegacy(readLegacySummary(reader), bytes);
  reader.end();
  decoded.set(bytes, summary);
  return summary;
}

function readFields(reader: ByteReader, bytes: Uint8Array): BatchSummary {
  const terms = readTerms(reader);
  const serial = reader.integer();
  const links = reader.list(() => readLink(reader), 1);
  const epoch = links[0]?.epoch ?? 0;
  reader.digest();
  const readWrite = (): VersionReference => ({
    object: readText(reader, LIMITS.objectNameBytesMax),
    number: reader.integer(),
    epoch,
    c1: readDigest(reader),
  });
  const manifest = reader.list(
    (): ManifestEntry => ({
      requestId: readRequestId(reader),
      attempt: reader.integer(),
      admittedAt: reader.integer(),
      replyDigest: readDigest(reader),
      writes: reader.list(readWrite, LIMITS.versionsPerChangeMax),
    }),
    LIMITS.batchEntriesMax,
  );
  if (manifest.length === 0) throw new RangeError("an empty manifest");
  return { terms, serial, links, manifest, bytes };
}

function presentLegacy({ ticket, replyDigest, writes, serial, links }: LegacySummary, bytes: Uint8Array): BatchSummary {
  const { requestId, attempt, now: admittedAt } = ticket;
  return { terms: ticket, serial, links, manifest: [{ requestId, attempt, admittedAt, replyDigest, writes }], bytes };
}

/** The digest of the batch's bytes, and its number of entries. Undefined for a change from before batches. */
export function contentOf(summary: Uint8Array): { readonly content: Digest; readonly changes: number } | undefined {
  const reader = new ByteReader(summary);
  if (reader.u8() !== SUMMARY_TAG) return undefined;
  readTerms(reader);
  reader.integer();
  reader.list(() => readLink(reader), 1);
  return { content: readDigest(reader), changes: reader.u32() };
}
