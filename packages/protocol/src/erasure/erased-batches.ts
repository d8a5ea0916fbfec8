/**
 * Replaces values in a batch with markers, and proves that the masters decided so (docs/internals/protocol.md §15). A
 * rewritten batch keeps its batch digest, which therefore says nothing about what is left of it. That is covered by a
 * second digest, a leaf of the Merkle tree whose root the masters keep for each erasure.
 */
import {
  type Batch,
  type BatchErasure,
  ByteWriter,
  type ChangeRecord,
  type Digest,
  encodeBatch,
  type EntryEdit,
  erasureMarker,
  isAbsent,
  isErased,
  isLegacy,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher } from "../core.ts";
import { computeC1, contentDigestOf, digestReply } from "../digests.ts";
import { hashWritten } from "../hashing.ts";

/** A deletion holds no value, and stays readable. */
export const isErasable = (bytes: string): boolean => !isErased(bytes) && !isAbsent(bytes);

function eraseEntry(hasher: Hasher, record: ChangeRecord, edit: EntryEdit, at: number): ChangeRecord {
  const { ticket } = record;
  const positions = new Set(edit.writes);
  const writes = record.writes.map((write, position) =>
    positions.has(position) && isErasable(write.bytes)
      ? { ...write, bytes: erasureMarker({ at, digest: computeC1(hasher, write, ticket.body.requestId) }) }
      : write,
  );
  if (!edit.requestId || isErased(record.reply)) return { ...record, writes };
  // The results of a read's queries can hold values, as in a cursor.
  const { pin: _pin, ...unpinned } = ticket.body;
  // They would confirm a guess of the input. The digest of a change from before batches needs them.
  const body = isLegacy(record) ? ticket.body : { ...unpinned, inputDigest: ZERO_DIGEST, seed: ZERO_DIGEST };
  const input = erasureMarker({ at, digest: ZERO_DIGEST });
  const reply = erasureMarker({ at, digest: digestReply(hasher, record.reply) });
  return { ...record, ticket: { ...ticket, body }, input, reply, writes };
}

export function eraseInBatch(
  hasher: Hasher,
  batch: Batch,
  edits: readonly EntryEdit[],
  { at, number }: { readonly at: number; readonly number: number },
): Batch {
  const records: [ChangeRecord, ...ChangeRecord[]] = [...batch];
  for (const edit of edits) {
    const record = records[edit.index];
    if (record) records[edit.index] = eraseEntry(hasher, record, edit, at);
  }
  const [first] = records;
  // The digest of a change from before batches covers neither its bytes nor its HMACs, so those may differ between replicas.
  const content = isLegacy(first) ? ZERO_DIGEST : contentDigestOf(hasher, batch);
  records[0] = { ...first, ticket: { ...first.ticket, entries: {} }, erasure: { content, number, proof: [] } };
  return records;
}

/** The batch must be a rewritten one. */
export const withProof = ([first, ...others]: Batch, proof: readonly Digest[]): Batch => [
  { ...first, erasure: { ...(first.erasure as BatchErasure), proof } },
  ...others,
];

/** Covers all of a rewritten batch but its proof. */
export function digestErased(hasher: Hasher, batch: Batch): Digest {
  const bytes = hasher.sha256(encodeBatch(withProof(batch, [])));
  return hashWritten(hasher, new ByteWriter().text("erased batch").digest(bytes));
}

/** In sorted order, so that a proof needs no positions. */
function digestPair(hasher: Hasher, one: Digest, other: Digest): Digest {
  const [low, high] = one < other ? [one, other] : [other, one];
  return hashWritten(hasher, new ByteWriter().text("erased batches").digest(low).digest(high));
}

export class ErasureTree {
  /** The leaves come first. A node without a sibling moves up as it is. */
  readonly #levels: (readonly Digest[])[];

  constructor(hasher: Hasher, batches: readonly { readonly erased: Digest }[]) {
    let level = batches.map(({ erased }) => erased);
    this.#levels = [level];
    while (level.length > 1) {
      const below = level;
      level = below.flatMap((node, index) => {
        const sibling = below[index + 1];
        return index % 2 === 1 ? [] : [sibling ? digestPair(hasher, node, sibling) : node];
      });
      this.#levels.push(level);
    }
  }

  get root(): Digest {
    return this.#levels.at(-1)?.[0] ?? ZERO_DIGEST;
  }

  proofOf(leaf: number): Digest[] {
    return this.#levels.flatMap((level, height) => level[(leaf >> height) ^ 1] ?? []);
  }
}

/** Whether the erasure with this root left exactly this batch. */
export function isProvenBy(hasher: Hasher, batch: Batch, root: Digest | undefined): boolean {
  const proof = batch[0].erasure?.proof;
  return (
    proof?.reduce((node, sibling) => digestPair(hasher, node, sibling), digestErased(hasher, batch)) === (root ?? "")
  );
}
