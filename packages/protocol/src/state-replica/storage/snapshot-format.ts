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
  DIGEST_BYTES,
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
/** Between a version's name and its value. */
const NUMBERS_AND_PARENT_BYTES = 4 * 8 + DIGEST_BYTES;
/** Read and checked at once, unless a single part is larger. */
export const RUN_BYTES = 512 * 1024;

export interface SnapshotVersion extends VersionWrite {
  readonly requestId: RequestId;
  readonly executionServer: ServerName;
  readonly c2: Digest;
}

export interface EncodedVersion {
  readonly object: string;
  /** Of its name and value. They decide where a part ends. */
  readonly characters: number;
  readonly encoded: Uint8Array;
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

export function encodeVersion(version: SnapshotVersion): EncodedVersion {
  const { object, bytes, requestId, executionServer, c2 } = version;
  const characters = object.length + bytes.length;
  const writer = new ByteWriter(256 + 3 * characters);
  writeVersion(writer, version);
  return { object, characters, encoded: writer.digest(requestId).text(executionServer).digest(c2).finish() };
}

function readSnapshotVersion(reader: ByteReader): SnapshotVersion {
  const { object, number, epoch, parent, bytes } = readVersion(reader);
  const [requestId, executionServer, c2] = [readRequestId(reader), reader.text(), readDigest(reader)];
  return { object, number, epoch, parent, bytes, requestId, executionServer, c2 };
}

export const decodeVersion = ({ encoded }: EncodedVersion): SnapshotVersion =>
  readSnapshotVersion(new ByteReader(encoded));

export function encodePart(versions: readonly EncodedVersion[]): Uint8Array {
  const writer = new ByteWriter(versions.reduce((bytes, { encoded }) => bytes + encoded.length, 4));
  return writer.list(versions, ({ encoded }) => writer.raw(encoded)).finish();
}

export const isIntactPart = (hasher: Hasher, part: SnapshotPart, bytes: Uint8Array | undefined): bytes is Uint8Array =>
  bytes !== undefined && hasher.sha256(bytes) === part.digest;

/** The part must be intact. */
export function decodePart(bytes: Uint8Array): SnapshotVersion[] {
  const reader = new ByteReader(bytes);
  return reader.list(() => readSnapshotVersion(reader), LIST_MAX);
}

/** Cheaper than {@link decodePart}, for versions that are only copied. The part must be intact. */
export function splitPart(bytes: Uint8Array): EncodedVersion[] {
  const reader = new ByteReader(bytes);
  return reader.list(() => {
    const { offset } = reader;
    const object = reader.text();
    reader.skip(NUMBERS_AND_PARENT_BYTES);
    const characters = object.length + charactersIn(reader.bytes());
    reader.skip(DIGEST_BYTES);
    reader.skip(reader.u32() + DIGEST_BYTES);
    return { object, characters, encoded: bytes.subarray(offset, reader.offset) };
  }, LIST_MAX);
}

/** The length of the string that this UTF-8 encodes. */
function charactersIn(text: Uint8Array): number {
  let characters = text.length;
  for (let at = 0; at < text.length; at++) {
    const byte = text[at] as number;
    if (byte < 0x80) continue;
    // A continuation byte adds no character, and a sequence of four bytes is a surrogate pair.
    if (byte < 0xc0) characters--;
    else if (byte >= 0xf0) characters++;
  }
  return characters;
}

/** Undefined if the bytes are missing or do not match the part's digest. */
export const openPart = (
  hasher: Hasher,
  part: SnapshotPart,
  bytes: Uint8Array | undefined,
): SnapshotVersion[] | undefined => (isIntactPart(hasher, part, bytes) ? decodePart(bytes) : undefined);

/** The parts from `first` on that are read together. Empty at the end of the file. */
export function runFrom(parts: readonly SnapshotPart[], first: number): SnapshotPart[] {
  const run: SnapshotPart[] = [];
  let bytes = 0;
  for (let part = parts[first]; part; part = parts[first + run.length]) {
    bytes += part.length;
    if (run.length > 0 && bytes > RUN_BYTES) break;
    run.push(part);
  }
  return run;
}

export const rangeOf = (run: readonly SnapshotPart[]): ByteRange => ({
  offset: run[0]?.offset ?? 0,
  length: run.reduce((sum, { length }) => sum + length, 0),
});

/** The bytes of each part before the first corrupt one. */
export function intactParts(hasher: Hasher, run: readonly SnapshotPart[], bytes: Uint8Array | undefined): Uint8Array[] {
  const intact: Uint8Array[] = [];
  let at = 0;
  for (const part of run) {
    const content = bytes?.subarray(at, at + part.length);
    if (!isIntactPart(hasher, part, content)) break;
    intact.push(content);
    at += part.length;
  }
  return intact;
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
  take?: (part: Uint8Array) => void,
): Generator<ByteRange, SnapshotManifest | undefined, Uint8Array | undefined> {
  const manifest = openManifest(hasher, name, yield manifestRangeOf(name));
  for (let first = 0; manifest && first < manifest.parts.length;) {
    const run = runFrom(manifest.parts, first);
    const intact = intactParts(hasher, run, yield rangeOf(run));
    if (intact.length < run.length) return undefined;
    for (const part of intact) take?.(part);
    first += run.length;
  }
  return manifest;
}
