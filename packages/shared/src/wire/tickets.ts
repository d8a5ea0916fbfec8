/** The layout of tickets. The terms are apart from the rest, so that a batch or a dispatch contains them once. */
import type { Pin, Terms, Ticket, TicketBody } from "../change.ts";
import type { ByteReader, ByteWriter } from "../encoding/bytes.ts";
import type { Digest, ServerName } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import {
  MEMBERS_MAX,
  readCluster,
  readClusters,
  readDigest,
  readFlag,
  readName,
  readNames,
  readReference,
  readRequestId,
  readText,
  writeClusters,
  writeReference,
} from "./fields.ts";

/** The bits of one byte. Regulators up to data format 20 knew only the first. */
const [BASIC, CURRENT] = [1, 2];

export function writeTerms(writer: ByteWriter, terms: Terms): ByteWriter {
  writer
    .text(terms.applicationVersion)
    .u8(terms.readOnly ? 1 : 0)
    .text(terms.executionServer)
    .integer(terms.regulatorEpoch);
  writeClusters(writer, terms.clusters);
  writer
    .u32(terms.home)
    .u8((terms.profile === "basic" ? BASIC : 0) | (terms.isFormer ? 0 : CURRENT))
    .list(terms.testers, (tester) => writer.text(tester));
  return writer.integer(terms.faultsTolerated);
}

export function readTerms(reader: ByteReader): Terms {
  const applicationVersion = readName(reader);
  const readOnly = readFlag(reader);
  const executionServer = readName(reader);
  const regulatorEpoch = reader.integer();
  const clusters = readClusters(reader);
  const home = readCluster(reader);
  const bits = reader.u8();
  if (bits > (BASIC | CURRENT)) throw new RangeError(`profile ${bits}, at most ${BASIC | CURRENT} expected`);
  const terms: Terms = {
    applicationVersion,
    readOnly,
    executionServer,
    regulatorEpoch,
    clusters,
    home,
    profile: bits & BASIC ? "basic" : "optimized",
    testers: readNames(reader),
    faultsTolerated: reader.integer(),
  };
  return bits & CURRENT ? terms : { ...terms, isFormer: true };
}

/** Precedes a pin. No length begins with this byte, so a ticket without a pin needs no flag. */
const PIN_TAG = 0xff;

function writePin(writer: ByteWriter, { results, reads }: Pin): void {
  writer.u8(PIN_TAG).text(results);
  writer.list(reads, (read) => writeReference(writer, read));
}

const readPin = (reader: ByteReader): Pin => ({
  results: readText(reader, LIMITS.pinResultsBytesMax),
  reads: reader.list(() => readReference(reader), LIMITS.versionsPerChangeMax),
});

/** The fields that differ from request to request. */
export function writeRequest(writer: ByteWriter, body: TicketBody): ByteWriter {
  writer.digest(body.requestId).integer(body.attempt);
  if (body.pin) writePin(writer, body.pin);
  writer.text(body.operation).digest(body.inputDigest);
  return writer.text(body.principal).integer(body.now).digest(body.seed).integer(body.expiresAt);
}

export function readRequest(reader: ByteReader, terms: Terms): TicketBody {
  const requestId = readRequestId(reader);
  const attempt = reader.integer();
  const pin = reader.skipIf(PIN_TAG) ? readPin(reader) : undefined;
  const body = {
    requestId,
    attempt,
    operation: readName(reader),
    applicationVersion: terms.applicationVersion,
    inputDigest: readDigest(reader),
    principal: readName(reader),
    now: reader.integer(),
    seed: readDigest(reader),
    readOnly: terms.readOnly,
    executionServer: terms.executionServer,
    regulatorEpoch: terms.regulatorEpoch,
    clusters: terms.clusters,
    home: terms.home,
    profile: terms.profile,
    testers: terms.testers,
    faultsTolerated: terms.faultsTolerated,
    expiresAt: reader.integer(),
  };
  if (terms.isFormer) Object.assign(body, { isFormer: true });
  return pin ? Object.assign(body, { pin }) : body;
}

/** `only`: the receiver, which can check no other member's HMAC. */
export function writeEntries(writer: ByteWriter, { entries }: Ticket, only?: ServerName): void {
  const members = only === undefined ? Object.keys(entries) : Object.hasOwn(entries, only) ? [only] : [];
  writer.list(members, (member) => writer.text(member).digest(entries[member] as Digest));
}

export function readEntries(reader: ByteReader): Ticket["entries"] {
  const count = reader.u32();
  if (count > MEMBERS_MAX) throw new RangeError(`${count} members, at most ${MEMBERS_MAX} expected`);
  const entries: Record<ServerName, Digest> = {};
  // Assigning a string to `__proto__` has no effect.
  for (let index = 0; index < count; index++) entries[readName(reader)] = readDigest(reader);
  return entries;
}

/** A member gets only its own HMAC, because it could forge a seal with those of another. */
export function writeTicket(writer: ByteWriter, ticket: Ticket, receiver?: ServerName): void {
  writeEntries(writeRequest(writeTerms(writer, ticket.body), ticket.body), ticket, receiver);
}

export const readTicket = (reader: ByteReader): Ticket => ({
  body: readRequest(reader, readTerms(reader)),
  entries: readEntries(reader),
});
