/**
 * The fields that the binary layouts share. Decoding checks shape and limits, so whatever an execution server sends
 * yields either a well-formed value or a RangeError.
 */
import type { ChainLink, ParentReference, TicketCluster, VersionReference, VersionWrite } from "../change.ts";
import type { ByteReader, ByteWriter } from "../encoding/bytes.ts";
import { type Digest, OBJECT_CLUSTERS, type RequestId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
export const MEMBERS_MAX = 32;

export const readDigest = (reader: ByteReader): Digest => reader.digest() as Digest;
export const readRequestId = (reader: ByteReader): RequestId => reader.digest() as RequestId;

export function readText(reader: ByteReader, bytesMax: number): string {
  const text = reader.text();
  if (text.length > bytesMax) throw new RangeError(`text of ${text.length} characters, at most ${bytesMax} expected`);
  return text;
}

export const readName = (reader: ByteReader): string => readText(reader, 256);

export function readCluster(reader: ByteReader): number {
  const cluster = reader.u32();
  if (cluster >= OBJECT_CLUSTERS) throw new RangeError(`object cluster ${cluster} of ${OBJECT_CLUSTERS}`);
  return cluster;
}

export const writeParent = (writer: ByteWriter, parent: ParentReference): ByteWriter =>
  writer.integer(parent.number).integer(parent.epoch).digest(parent.c1);

export const readParent = (reader: ByteReader): ParentReference => ({
  number: reader.integer(),
  epoch: reader.integer(),
  c1: readDigest(reader),
});

export const writeReference = (writer: ByteWriter, reference: VersionReference): ByteWriter =>
  writer.text(reference.object).integer(reference.number).integer(reference.epoch).digest(reference.c1);

export const readReference = (reader: ByteReader): VersionReference => ({
  object: readText(reader, LIMITS.objectNameBytesMax),
  number: reader.integer(),
  epoch: reader.integer(),
  c1: readDigest(reader),
});

export function writeVersion(writer: ByteWriter, write: VersionWrite): void {
  writer.text(write.object).integer(write.number).integer(write.epoch);
  writeParent(writer, write.parent).text(write.bytes);
}

export const readVersion = (reader: ByteReader): VersionWrite => ({
  object: readText(reader, LIMITS.objectNameBytesMax),
  number: reader.integer(),
  epoch: reader.integer(),
  parent: readParent(reader),
  bytes: readText(reader, LIMITS.objectBytesMax),
});

export const writeLink = (writer: ByteWriter, link: ChainLink): ByteWriter =>
  writer.u32(link.cluster).integer(link.epoch).integer(link.predecessorSerial).digest(link.follows);

export const readLink = (reader: ByteReader): ChainLink => ({
  cluster: readCluster(reader),
  epoch: reader.integer(),
  predecessorSerial: reader.integer(),
  follows: readDigest(reader),
});

export function writeClusters(writer: ByteWriter, clusters: readonly TicketCluster[]): void {
  writer.list(clusters, ({ cluster, epoch, members }) => {
    writer
      .u32(cluster)
      .integer(epoch)
      .list(members, (member) => writer.text(member));
  });
}

export const readClusters = (reader: ByteReader): TicketCluster[] =>
  reader.list(
    () => ({ cluster: readCluster(reader), epoch: reader.integer(), members: readNames(reader) }),
    LIMITS.objectsPerRequestMax,
  );

export const readNames = (reader: ByteReader): string[] => reader.list(() => readName(reader), MEMBERS_MAX);

/** Accepts only 0 and 1, so that a value has one encoding and therefore one digest. */
export function readFlag(reader: ByteReader): boolean {
  const flag = reader.u8();
  if (flag > 1) throw new RangeError(`flag ${flag}, 0 or 1 expected`);
  return flag === 1;
}
