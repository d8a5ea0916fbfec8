/** Keeps a core's checkpoint as the label of its store, so that the two are written and lost together (ADR 0009). */
import type { Checkpoint } from "@redoubt/protocol";
import { ByteReader, ByteWriter } from "@redoubt/shared";
import type { Journal } from "../../adapters/journal/index.ts";
import type { DiskStore } from "../../adapters/store/disk-store.ts";

const PARTS_MAX = 1_000_000;

/** Commits the rows as they are now, once the journal is durable up to here. Call between steps. */
export function commitCheckpoint(
  store: DiskStore,
  journal: Journal,
  owner: string,
  { through, parts }: Checkpoint,
): Promise<void> {
  const labelOf = (chain: Uint8Array): Uint8Array => {
    const writer = new ByteWriter(parts.reduce((sum, part) => sum + 4 + part.length, 1_024));
    writer.text(owner).integer(through).bytes(chain);
    return writer.list(parts, (part) => writer.bytes(part)).finish();
  };
  return store.commit(journal.durableChainAt(through).then(labelOf));
}

/** Undefined if the store has none, or belongs to another owner or journal, or is ahead of the journal. */
export async function committedCheckpoint(
  { label }: DiskStore,
  journal: Journal,
  owner: string,
): Promise<Checkpoint | undefined> {
  if (!label) return undefined;
  const reader = new ByteReader(label);
  if (reader.text() !== owner) return undefined;
  const [through, chain] = [reader.integer(), reader.bytes()];
  if (!(await journal.chainAt(through))?.equals(chain)) return undefined;
  return { through, parts: reader.list(() => new Uint8Array(reader.bytes()), PARTS_MAX) };
}
