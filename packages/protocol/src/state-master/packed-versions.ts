/** The versions of one slot in a checkpoint. As JSON they would be three times as large. */
import { ByteReader, ByteWriter, type Digest } from "@redoubt/shared";
import type { VersionRow } from "./types.ts";

type Origin = Pick<VersionRow, "executionServer" | "testers" | "changeDigest">;

export interface PackedVersions {
  readonly origins: readonly Origin[];
  readonly bytes: Uint8Array;
}

export function packVersions(versions: readonly VersionRow[]): PackedVersions {
  const origins: Origin[] = [];
  const writer = new ByteWriter(240 * versions.length);
  writer.list(versions, (version) => {
    const { parent, executionServer, testers, changeDigest } = version;
    if (origins.at(-1)?.changeDigest !== changeDigest) origins.push({ executionServer, testers, changeDigest });
    writer.text(version.object).integer(version.number).integer(version.epoch);
    writer.integer(parent.number).integer(parent.epoch).digest(parent.c1);
    writer.digest(version.c1).digest(version.c2).digest(version.requestId).integer(version.attempt);
    writer.u32(origins.length - 1).integer(version.previousSlot);
  });
  return { origins, bytes: writer.finish() };
}

export function unpackVersions({ origins, bytes }: PackedVersions): VersionRow[] {
  const reader = new ByteReader(bytes);
  const read = (): VersionRow => ({
    object: reader.text(),
    number: reader.integer(),
    epoch: reader.integer(),
    parent: { number: reader.integer(), epoch: reader.integer(), c1: reader.digest() as Digest },
    c1: reader.digest() as Digest,
    c2: reader.digest() as Digest,
    requestId: reader.digest() as VersionRow["requestId"],
    attempt: reader.integer(),
    ...(origins[reader.u32()] as Origin),
    previousSlot: reader.integer(),
  });
  return reader.list(read, bytes.length);
}
