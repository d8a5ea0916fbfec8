/**
 * The layout of changes from before batches (data formats 1 to 9). They remain in journals, and replicas still serve them
 * to each other and repair them. Each is treated as a batch of one entry, with a link for every object cluster.
 */
import type { ChainLink, ChangeRecord, ParentReference, Ticket, TicketBody, VersionReference } from "../change.ts";
import type { ByteReader, ByteWriter } from "../encoding/bytes.ts";
import { type Digest, ZERO_DIGEST } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import {
  MEMBERS_MAX,
  readCluster,
  readClusters,
  readDigest,
  readLink,
  readName,
  readParent,
  readReference,
  readRequestId,
  readText,
  readVersion,
  writeClusters,
  writeLink,
  writeParent,
  writeReference,
  writeVersion,
} from "./fields.ts";

/** A change without its bytes, enough to recompute its digest. */
export interface LegacySummary {
  readonly ticket: TicketBody;
  readonly mastersEntry: Digest;
  readonly replyDigest: Digest;
  readonly reads: readonly VersionReference[];
  readonly writes: readonly (VersionReference & { readonly parent: ParentReference })[];
  readonly serial: number;
  readonly links: readonly ChainLink[];
}

/** The first byte of such a change among batches, and of its summary among theirs. */
export const LEGACY_TAG = 0;

export const isLegacy = ({ ticket }: ChangeRecord): boolean => ticket.mastersEntry !== undefined;

function writeTicketBody(writer: ByteWriter, body: TicketBody): void {
  writer.digest(body.requestId).integer(body.attempt).text(body.operation).text(body.applicationVersion);
  writer.digest(body.inputDigest).text(body.principal).integer(body.now).digest(body.seed);
  writer
    .u8(body.readOnly ? 1 : 0)
    .text(body.executionServer)
    .integer(body.regulatorEpoch);
  writeClusters(writer, body.clusters);
  writer
    .u32(body.home)
    .u8(body.profile === "basic" ? 1 : 0)
    .list(body.testers, (tester) => writer.text(tester));
  writer.integer(body.faultsTolerated).integer(body.expiresAt);
}

function readTicketBody(reader: ByteReader): TicketBody {
  return {
    requestId: readRequestId(reader),
    attempt: reader.integer(),
    operation: readName(reader),
    applicationVersion: readName(reader),
    inputDigest: readDigest(reader),
    principal: readName(reader),
    now: reader.integer(),
    seed: readDigest(reader),
    readOnly: reader.u8() === 1,
    executionServer: readName(reader),
    regulatorEpoch: reader.integer(),
    clusters: readClusters(reader),
    home: readCluster(reader),
    profile: reader.u8() === 1 ? "basic" : "optimized",
    testers: reader.list(() => readName(reader), MEMBERS_MAX),
    faultsTolerated: reader.integer(),
    expiresAt: reader.integer(),
  };
}

function writeTicket(writer: ByteWriter, ticket: Ticket): void {
  writeTicketBody(writer, ticket.body);
  const { entries } = ticket;
  writer.list(Object.keys(entries), (member) => writer.text(member).digest(entries[member] as Digest));
  writer.digest(ticket.mastersEntry ?? ZERO_DIGEST);
}

function readTicket(reader: ByteReader): Ticket {
  const body = readTicketBody(reader);
  const pairs = reader.list(() => [readName(reader), readDigest(reader)] as const, MEMBERS_MAX * 4);
  return { body, entries: Object.fromEntries(pairs), mastersEntry: readDigest(reader) };
}

export function writeLegacyRecord(writer: ByteWriter, record: ChangeRecord): void {
  writeTicket(writer, record.ticket);
  writer.text(record.input).text(record.reply);
  writer.list(record.reads, (read) => writeReference(writer, read));
  writer.list(record.writes, (write) => writeVersion(writer, write));
  writer.integer(record.serial).list(record.links, (link) => writeLink(writer, link));
}

export function readLegacyRecord(reader: ByteReader): ChangeRecord {
  return {
    ticket: readTicket(reader),
    input: readText(reader, LIMITS.inputBytesMax),
    reply: readText(reader, LIMITS.replyBytesMax),
    reads: reader.list(() => readReference(reader), LIMITS.versionsPerChangeMax),
    writes: reader.list(() => readVersion(reader), LIMITS.versionsPerChangeMax),
    serial: reader.integer(),
    links: reader.list(() => readLink(reader), LIMITS.objectsPerRequestMax),
  };
}

export function writeLegacySummary(writer: ByteWriter, summary: LegacySummary): void {
  writeTicketBody(writer, summary.ticket);
  writer.digest(summary.mastersEntry).digest(summary.replyDigest);
  writer.list(summary.reads, (read) => writeReference(writer, read));
  writer.list(summary.writes, (write) => writeParent(writeReference(writer, write), write.parent));
  writer.integer(summary.serial).list(summary.links, (link) => writeLink(writer, link));
}

function readWritten(reader: ByteReader): LegacySummary["writes"][number] {
  const { object, number, epoch, c1 } = readReference(reader);
  return { object, number, epoch, c1, parent: readParent(reader) };
}

export function readLegacySummary(reader: ByteReader): LegacySummary {
  return {
    ticket: readTicketBody(reader),
    mastersEntry: readDigest(reader),
    replyDigest: readDigest(reader),
    reads: reader.list(() => readReference(reader), LIMITS.versionsPerChangeMax),
    writes: reader.list(() => readWritten(reader), LIMITS.versionsPerChangeMax),
    serial: reader.integer(),
    links: reader.list(() => readLink(reader), LIMITS.objectsPerRequestMax),
  };
}
