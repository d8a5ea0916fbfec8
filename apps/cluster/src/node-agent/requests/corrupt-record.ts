/** For `redoubt state corrupt`: damages one record in a replica's journal without the replica's knowledge. */
import { open } from "node:fs/promises";
import { z } from "zod";
import { locateRecord } from "../../adapters/journal/index.ts";
import { defineOperation } from "../../runtime/calls/operation.ts";

/** Bytes flipped, from the middle of the record. */
const FLIPPED_BYTES = 8;
const FLIP = 0x5a;

const placeSchema = z.object({ path: z.string().max(4_096), offset: z.int(), bytes: z.int() });

export const corruptRecord = defineOperation(
  "journal.corrupt",
  z.object({ server: z.string().regex(/^state-replica-\d+$/), record: z.int() }),
  placeSchema.nullable(),
);

/** Returns where the record is; null if it cannot be found or is damaged already. */
export async function flipRecord(journal: string, record: number): Promise<z.infer<typeof placeSchema> | null> {
  const location = await locateRecord(journal, record);
  if (!location) return null;
  const { path, offset, bytes } = location;
  const position = offset + Math.floor(Math.max(0, bytes - FLIPPED_BYTES) / 2);
  const middle = Buffer.alloc(Math.min(FLIPPED_BYTES, bytes));
  const file = await open(path, "r+");
  try {
    await file.read(middle, 0, middle.length, position);
    const flipped = middle.map((byte) => byte ^ FLIP);
    await file.write(flipped, 0, flipped.length, position);
    await file.datasync();
  } finally {
    await file.close();
  }
  return { path, offset, bytes };
}
