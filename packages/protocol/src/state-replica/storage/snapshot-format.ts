/**
 * The layout of a snapshot file (docs/internals/protocol.md §11). It is the same, byte for byte, on every correct replica.
 *
 *   parts      each object's newest version with its C2, in the order in which they were verified
 *   manifest   the slot, the chain heads, and for each part its length, its digest and a fingerprint of each name
 *
 * The snapshot's digest is that of its manifest, so every part can be checked on its own.
 */
import {
  ByteReader,
  ByteWriter,
  type Digest,
  numberInDigest,
  type ObjectClusterNumber,
  readDigest,
  readRequestId,
  readVersion,
  type RequestId,
  type ServerName,
  type Slot,
  type SnapshotName,
  type VersionWrite,
  writeVersion,
} from "@redoubt/shared";
import type { Hasher } from "../../core.ts";

const FORMAT = "redoubt snapshot 1";
const LIST_MAX = 0xffff_ffff;

export interface SnapshotVersion extends VersionWrite {
  readonly requestId: RequestId;
  readonly executionServer: ServerName;
  readonly c2: Digest;
}

export interface ByteRange {
  readonly offset: number;
  readonly length: number;
}

export interface SnapshotPart extends ByteRange {
  readonly digest: Digest;
  /** The number of its versions. */
  readonly count: number;
}

export interface SnapshotManifest {
  /** The verified head of every chain that has one. */
  readonly heads: readonly (readonly [ObjectClusterNumber, Digest])[];
  readonly parts: readonly SnapshotPart[];
  /** One for each version, in the order of the file. */
  readonly fingerprints: Uint32Array;
}

/** `id`: the digest of an object's name. */
export const fingerprintOfId = (id: Digest): number => numberInDigest(id, 0, 8);

export const manifestRangeOf = ({ bytes, manifestBytes }: SnapshotName): ByteRange => ({
  offset: bytes - manifestBytes,
  length: manifestBytes,
});

export function encodePart(versions: readonly SnapshotVersion[]): Uint8Array {
  const writer = new ByteWriter(64 * 1024);
  writer.list(versions, (version) => {
    writeVersion(writer, version);
    writer.digest(version.requestId).text(version.executionServer).digest(version.c2);
  });
  return writer.finish();
}

/** Undefined if the bytes are missing or do not match the part's digest. */
export function openPart(
  hasher: Hasher,
  { digest }: SnapshotPart,
  bytes: Uint8Array | undefined,
): SnapshotVersion[] | undefined {
  if (!bytes || hasher.sha256(bytes) !== digest) return undefined;
  const reader = new ByteReader(bytes);
  return reader.list(() => {
    const { object, number, epoch, parent, bytes: value } = readVersion(reader);
    const [requestId, executionServer, c2] = [readRequestId(reader), reader.text(), readDigest(reader)];
    return { object, number, epoch, parent, bytes: value, requestId, executionServer, c2 };
  }, LIST_MAX);
}

export function encodeManifest(slot: Slot, { heads, parts, fingerprints }: SnapshotManifest): Uint8Array {
  const capacity = 128 + 36 * heads.length + 40 * parts.length + fingerprints.byteLength;
  const writer = new ByteWriter(capacity).text(FORMAT).integer(slot);
  writer.list(heads, ([cluster, head]) => writer.u32(cluster).digest(head));
  let next = 0;
  writer.list(parts, ({ length, digest, count }) => {
    writer.u32(length).digest(digest).u32(count);
    for (let left = count; left > 0; left--) writer.u32(fingerprints[next++] as number);
  });
  return writer.finish();
}

/** Undefined if the bytes are missing or do not match the snapshot's digest. */
export function openManifest(
  hasher: Hasher,
  { slot, digest }: SnapshotName,
  bytes: Uint8Array | undefined,
): SnapshotManifest | undefined {
  if (!bytes || hasher.sha256(bytes) !== digest) return undefined;
  const reader = new ByteReader(bytes);
  if (reader.text() !== FORMAT || reader.integer() !== slot) return undefined;
  const heads = reader.list(() => [reader.u32(), readDigest(reader)] as const, LIST_MAX);
  const fingerprints = new Uint32Array(bytes.length >>> 2);
  let [end, next] = [0, 0];
  const parts = reader.list((): SnapshotPart => {
    const part = { offset: end, length: reader.u32(), digest: readDigest(reader), count: reader.u32() };
    end += part.length;
    for (let left = part.count; left > 0; left--) fingerprints[next++] = reader.u32();
    return part;
  }, LIST_MAX);
  return { heads, parts, fingerprints: fingerprints.subarray(0, next) };
}

/** Reads and checks a whole snapshot, asking for one range after another. Returns undefined if it is corrupt. */
export function* readSnapshot(
  hasher: Hasher,
  name: SnapshotName,
  take: (versions: readonly SnapshotVersion[], part: number) => void,
): Generator<ByteRange, SnapshotManifest | undefined, Uint8Array | undefined> {
  const manifest = openManifest(hasher, name, yield manifestRangeOf(name));
  for (const [index, part] of manifest?.parts.entries() ?? []) {
    const versions = openPart(hasher, part, yield { offset: part.offset, length: part.length });
    if (!versions) return undefined;
    take(versions, index);
  }
  return manifest;
}
