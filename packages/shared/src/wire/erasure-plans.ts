/** The layout of an erasure's plan. Correct replicas produce the same bytes, and the masters' decision carries them. */
import { ByteReader, ByteWriter } from "../encoding/bytes.ts";
import type { Digest, RequestId } from "../ids.ts";
import type { ErasurePreview, ErasureTerms } from "../messages/erasure.ts";
import type { SnapshotName } from "../messages/retention.ts";
import { readDigest, readFlag, readRequestId } from "./fields.ts";

export interface EntryEdit {
  readonly index: number;
  /** Present if its input and reply go. */
  readonly requestId?: RequestId;
  /** The positions of the writes whose values go. */
  readonly writes: readonly number[];
}

export interface BatchEdit {
  readonly digest: Digest;
  /** The digest of the batch after the edit. */
  readonly erased: Digest;
  readonly entries: readonly EntryEdit[];
}

export interface ErasurePlan extends ErasureTerms, Omit<ErasurePreview, "requestIds"> {
  /** The horizon's snapshot after this erasure; null without a horizon. */
  readonly snapshot: SnapshotName | null;
  /** The objects whose versions in that snapshot go. */
  readonly inSnapshot: readonly string[];
  readonly batches: readonly BatchEdit[];
}

export const bytesOfEdit = (entries: readonly EntryEdit[]): number =>
  entries.reduce((bytes, { requestId, writes }) => bytes + (requestId ? 38 : 6) + 4 * writes.length, 68);

export function encodeErasurePlan({ batches, ...head }: ErasurePlan): Uint8Array {
  const writer = new ByteWriter(4_096).text(JSON.stringify(head));
  writer.list(batches, ({ digest, erased, entries }) => {
    writer.digest(digest).digest(erased);
    writer.list(entries, ({ index, requestId, writes }) => {
      writer.u8(index).u8(requestId ? 1 : 0);
      if (requestId) writer.digest(requestId);
      writer.list(writes, (position) => writer.u32(position));
    });
  });
  return writer.finish().slice();
}

/** Only for a plan that t+1 members have reported. */
export function readErasurePlan(bytes: Uint8Array): ErasurePlan {
  const reader = new ByteReader(bytes);
  const head = JSON.parse(reader.text()) as Omit<ErasurePlan, "batches">;
  const readEntry = (): EntryEdit => ({
    index: reader.u8(),
    ...(readFlag(reader) && { requestId: readRequestId(reader) }),
    writes: reader.list(() => reader.u32(), bytes.length),
  });
  const readBatch = (): BatchEdit => ({
    digest: readDigest(reader),
    erased: readDigest(reader),
    entries: reader.list(readEntry, bytes.length),
  });
  return { ...head, batches: reader.list(readBatch, bytes.length) };
}

export const erasedRequestsOf = ({ batches }: ErasurePlan): RequestId[] =>
  batches.flatMap(({ entries }) => entries.flatMap(({ requestId }) => requestId ?? []));
