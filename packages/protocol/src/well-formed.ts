/**
 * Validates messages from untrusted servers beyond what their types express: sizes, ordering, duplicates, and numbers
 * that can be hashed. Later code relies on these checks. Content is verified only where a digest proves it (a version's
 * C1, a ticket's input).
 */
import {
  type Batch,
  belongTogether,
  type ChainLink,
  type ChangeRecord,
  isDigest,
  isErased,
  isLegacy,
  isNestedWithin,
  isRequestId,
  isSameVersion,
  LIMITS,
  OBJECT_CLUSTERS,
  type ParentReference,
  type Pin,
  readSummary,
  sizeOfEntry,
  type StoredVersion,
  type Terms,
  type Ticket,
  type VersionReference,
} from "@redoubt/shared";
import type { Hasher } from "./core.ts";
import { computeC1, type DigestedSummary, digestInput, digestSummary } from "./digests.ts";

const NAME_MAX = 256;
const MEMBERS_MAX = 32;

const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;
const isName = (text: string): boolean => text.length > 0 && text.length <= NAME_MAX;

/** UTF-8 length without encoding: exact enough for a limit (never above the real length). */
const isWithin = (text: string, bytesMax: number): boolean => text.length <= bytesMax;

const isParent = (parent: ParentReference): boolean =>
  isCount(parent.number) && isCount(parent.epoch) && isDigest(parent.c1);

const isReference = (reference: VersionReference): boolean =>
  isWithin(reference.object, LIMITS.objectNameBytesMax) && isParent(reference);

export const namesLength = (objects: readonly { readonly object: string }[]): number =>
  objects.reduce((sum, { object }) => sum + object.length, 0);

function findTermsFlaw(terms: Terms): string | undefined {
  if (!isCount(terms.regulatorEpoch) || !isCount(terms.home) || !isCount(terms.faultsTolerated))
    return "ticket: numbers";
  if (!isName(terms.applicationVersion) || !isName(terms.executionServer)) return "ticket: names";
  if (terms.testers.length > MEMBERS_MAX || !terms.testers.every(isName)) return "ticket: testers";
  if (terms.clusters.length === 0 || terms.clusters.length > LIMITS.objectsPerRequestMax) return "ticket: clusters";
  let previous = -1;
  for (const { cluster, epoch, members } of terms.clusters) {
    if (!isCount(cluster) || cluster <= previous || cluster >= OBJECT_CLUSTERS) return "ticket: order of clusters";
    if (!isCount(epoch) || epoch === 0) return "ticket: epochs";
    if (members.length === 0 || members.length > MEMBERS_MAX || !members.every(isName)) return "ticket: members";
    previous = cluster;
  }
  return terms.clusters.some((entry) => entry.cluster === terms.home) ? undefined : "ticket: home";
}

function findRequestFlaw({ body, mastersEntry }: Ticket): string | undefined {
  if (mastersEntry === undefined ? body.clusters.length !== 1 : !isDigest(mastersEntry)) return "ticket: clusters";
  if (!isRequestId(body.requestId) || !isDigest(body.inputDigest) || !isDigest(body.seed)) return "ticket: digests";
  if (!isCount(body.attempt) || !isCount(body.now) || !isCount(body.expiresAt)) return "ticket: numbers";
  if (!isName(body.operation)) return "ticket: names";
  if (body.pin && !body.pin.reads.every(isReference)) return "ticket: pin";
  return isWithin(body.principal, NAME_MAX) ? undefined : "ticket: principal";
}

/** What is wrong with a ticket's shape, or undefined. */
export const findTicketFlaw = (ticket: Ticket): string | undefined =>
  findTermsFlaw(ticket.body) ?? findRequestFlaw(ticket);

function findLinksFlaw(body: Terms, links: readonly ChainLink[], serial: number): string | undefined {
  if (!isCount(serial)) return "serial";
  if (links.length !== body.clusters.length) return "links: one per cluster of the ticket expected";
  for (const [index, link] of links.entries()) {
    const entry = body.clusters[index];
    if (link.cluster !== entry?.cluster || link.epoch !== entry.epoch) return "links: order or epochs of the ticket";
    if (!isDigest(link.follows)) return "links: follows";
    if (!isCount(link.predecessorSerial)) return "links: predecessor";
  }
  return undefined;
}

/** What is wrong with a batch, and at which entry. */
export interface BatchFlaw {
  readonly index: number;
  readonly detail: string;
}

/** A batch without a flaw can be hashed. Serials are compared with predecessors by admission only. */
export function findBatchFlaw(batch: Batch): BatchFlaw | undefined {
  const [first] = batch;
  const { body } = first.ticket;
  const detail = findTermsFlaw(body) ?? findLinksFlaw(body, first.links, first.serial) ?? findSizeFlaw(batch);
  if (detail) return { index: 0, detail };
  for (const [index, record] of batch.entries()) {
    const flaw = belongTogether(first, record) ? findEntryFlaw(record) : "batch: entries with different terms";
    if (flaw) return { index, detail: flaw };
  }
  return undefined;
}

function findSizeFlaw(batch: Batch): string | undefined {
  if (batch.length === 1) return undefined;
  if (batch[0].ticket.body.profile === "basic" || batch.some(isLegacy)) return "batch: one entry expected";
  if (batch.length > LIMITS.batchEntriesMax) return "batch: count";
  return batch.reduce((size, record) => size + sizeOfEntry(record), 0) > LIMITS.batchBytesMax
    ? "batch: size"
    : undefined;
}

export const findRecordFlaw = (record: ChangeRecord): string | undefined => findBatchFlaw([record])?.detail;

function findEntryFlaw(record: ChangeRecord): string | undefined {
  const { ticket, reads, writes } = record;
  const flaw = findRequestFlaw(ticket);
  if (flaw) return flaw;
  if (record.erasure !== undefined || isErased(record.reply)) return "reply: marked as erased";
  if (!isWithin(record.input, LIMITS.inputBytesMax)) return "input: size";
  if (!isWithin(record.reply, LIMITS.replyBytesMax)) return "reply: size";
  if (!isNestedWithin(record.reply, LIMITS.valueDepthMax)) return "reply: nesting";
  if (reads.length > LIMITS.versionsPerChangeMax) return "reads: count";
  if (writes.length > LIMITS.versionsPerChangeMax) return "writes: count";
  if (record.ticket.body.readOnly && writes.length > 0) return "writes: a read-only request has none";
  if (namesLength(reads) + namesLength(writes) > LIMITS.namesPerChangeBytesMax) return "names: size";
  let bytes = record.input.length + record.reply.length;
  for (const read of reads) if (!isReference(read)) return "reads: reference";
  for (const write of writes) {
    if (!isWithin(write.object, LIMITS.objectNameBytesMax)) return "writes: object name";
    if (!isCount(write.epoch) || !isCount(write.number) || !isParent(write.parent)) return "writes: reference";
    if (isErased(write.bytes)) return "writes: marked as erased";
    if (!isWithin(write.bytes, LIMITS.objectBytesMax)) return "writes: size";
    if (!isNestedWithin(write.bytes, LIMITS.valueDepthMax)) return "writes: nesting";
    bytes += write.bytes.length;
  }
  if (bytes > LIMITS.changeBytesMax) return "size";
  if (hasRepeats(reads)) return "reads: an object twice";
  const { pin } = ticket.body;
  if (pin && (writes.length > 0 || !reads.every(isPinnedIn(pin)))) return "reads: not those of the ticket's pin";
  return hasRepeats(writes) ? "writes: an object twice" : undefined;
}

export function isPinnedIn({ reads }: Pin): (reference: VersionReference) => boolean {
  const pinned = new Map(reads.map((read) => [read.object, read]));
  return (reference) => {
    const read = pinned.get(reference.object);
    return read !== undefined && isSameVersion(read, reference);
  };
}

function hasRepeats(items: readonly { readonly object: string }[]): boolean {
  if (items.length <= 2) return items.length === 2 && items[0]?.object === items[1]?.object;
  return new Set(items.map(({ object }) => object)).size !== items.length;
}

/** Decodes and hashes a summary that a replica sent. Undefined if no correct replica can hold such a batch. */
export function openSummary(hasher: Hasher, bytes: Uint8Array): DigestedSummary | undefined {
  try {
    const { terms, serial, links, manifest } = readSummary(bytes);
    if (findTermsFlaw(terms) ?? findLinksFlaw(terms, links, serial)) return undefined;
    if (manifest.some(({ writes }) => hasRepeats(writes) || (terms.readOnly && writes.length > 0))) return undefined;
    if (new Set(manifest.map(({ requestId }) => requestId)).size !== manifest.length) return undefined;
    return { terms, serial, links, manifest, bytes, digest: digestSummary(hasher, bytes) };
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** True if the version is well formed and its bytes match the claimed C1. */
export function hasRightC1(hasher: Hasher, version: StoredVersion): boolean {
  const { parent, requestId, c1 } = version;
  const isWellFormed = isReference(version) && isParent(parent) && isRequestId(requestId);
  return isWellFormed && computeC1(hasher, version, requestId) === c1;
}

/** The change digest binds the input's digest, not its text. */
export const hasRightInput = (hasher: Hasher, { input, ticket }: Pick<ChangeRecord, "input" | "ticket">): boolean =>
  digestInput(hasher, input) === ticket.body.inputDigest;

/** True if a batch from another replica can be hashed, and its digest covers all of its content. */
export const isIntactBatch = (hasher: Hasher, batch: Batch): boolean =>
  !findBatchFlaw(batch) && batch.every((record) => hasRightInput(hasher, record));
