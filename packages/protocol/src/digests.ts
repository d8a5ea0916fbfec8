/**
 * All digests: request ID, ticket digest, C1, C2, and the summary and digest of a batch. Each is SHA-256 over a domain tag
 * and length-prefixed fields, so that one kind of digest cannot be passed off as another.
 */
import {
  type Batch,
  type BatchSummary,
  ByteReader,
  ByteWriter,
  type ChangeRecord,
  type Digest,
  DIGEST_BYTES,
  encodeBatch,
  encodeSummary,
  haveSameTerms,
  isLegacy,
  LEGACY_TAG,
  type ManifestEntry,
  OBJECT_CLUSTERS,
  type ObjectClusterNumber,
  type ParentReference,
  readErased,
  readLegacySummary,
  type RequestId,
  type Terms,
  type Ticket,
  type TicketBody,
  type VersionReference,
  writeParent,
  writeRequest,
  writeTerms,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher } from "./core.ts";
import { hashWritten } from "./hashing.ts";
import { digestLegacyChange, encodeLegacySummary } from "./legacy/digests.ts";

/** Digest of any text under a domain of its own (input digest, reply digest, seeds, keys). */
export function digestText(hasher: Hasher, domain: string, text: string): Digest {
  return hashWritten(hasher, new ByteWriter(64 + text.length * 3, "brief").text(domain).text(text));
}

export const digestInput = (hasher: Hasher, input: string): Digest => digestText(hasher, "input", input);

export const digestReply = (hasher: Hasher, reply: string): Digest => digestText(hasher, "reply", reply);

/**
 * Plain request id = SHA-256(client id ‖ key ‖ operation ‖ input digest), every text with its length in front, so that no client
 * can make an id of another's: the same key with another operation or body is a different request (ADR 0013).
 */
export function computeRequestId(
  hasher: Hasher,
  client: string,
  key: string,
  operation: string,
  inputDigest: Digest,
): RequestId {
  const writer = new ByteWriter().text("request").text(client).text(key).text(operation).digest(inputDigest);
  return hashWritten(hasher, writer) as string as RequestId;
}

/** The ID of a request whose sender chose the idempotency key. Nobody without the cluster's key can compute it. */
export const keyedRequestId = (deriveKey: (text: string) => string | undefined, plainId: RequestId) =>
  deriveKey(`request ${plainId}`) as RequestId | undefined;

/** Tickets that were made or decoded together share their terms, which are then hashed once. */
const digestedTerms = new WeakMap<
  Terms["clusters"],
  { readonly hasher: Hasher; readonly terms: Terms; readonly digest: Digest }
>();

export function digestTerms(hasher: Hasher, terms: Terms): Digest {
  const known = digestedTerms.get(terms.clusters);
  if (known?.hasher === hasher && haveSameTerms(known.terms, terms)) return known.digest;
  const digest = hashWritten(hasher, writeTerms(new ByteWriter().text("terms"), terms));
  digestedTerms.set(terms.clusters, { hasher, terms, digest });
  return digest;
}

export function digestTicket(hasher: Hasher, body: TicketBody): Digest {
  const terms = digestTerms(hasher, body);
  return hashWritten(hasher, writeRequest(new ByteWriter(512).text("batched-ticket").digest(terms), body));
}

/**
 * Proves to a member that a batch comes from the execution server of its tickets, whoever delivers it. Only that server and
 * the member know the member's HMACs of the tickets.
 */
export const sealBatch = (hasher: Hasher, batch: Batch, digest: Digest, member: string): Digest =>
  digestText(hasher, "seal", digest + batch.map(({ ticket }) => ticket.entries[member]).join());

/** Makes a ticket with an HMAC for every member that it names. `keyOf` gives a member's key. */
export function issueTicket(hasher: Hasher, body: TicketBody, keyOf: (member: string) => string): Ticket {
  const digest = digestTicket(hasher, body);
  const entries: Record<string, Digest> = {};
  for (const { members } of body.clusters)
    for (const member of members) entries[member] ??= hasher.hmac(keyOf(member), digest);
  return { body, entries };
}

interface ChecksummedVersion {
  readonly object: string;
  readonly number: number;
  readonly epoch: number;
  readonly parent: ParentReference;
  readonly bytes: string;
}

function writeVersion(version: ChecksummedVersion, requestId: RequestId, use: "kept" | "brief"): ByteWriter {
  const writer = new ByteWriter(256 + (version.object.length + version.bytes.length) * 3, use)
    .text("C1")
    .text(version.object);
  writer.integer(version.number).integer(version.epoch);
  return writeParent(writer, version.parent).digest(requestId).text(version.bytes);
}

/** C1 = SHA-256(domain ‖ object ‖ number ‖ epoch ‖ parent ‖ request id ‖ bytes) (docs/internals/protocol.md §2). */
export const computeC1 = (hasher: Hasher, version: ChecksummedVersion, requestId: RequestId): Digest =>
  hashWritten(hasher, writeVersion(version, requestId, "brief"));

/** Like {@link computeC1}, for a version from this replica's own history, whose value may be erased. */
export const storedC1 = (hasher: Hasher, version: ChecksummedVersion, requestId: RequestId): Digest =>
  readErased(version.bytes)?.digest ?? computeC1(hasher, version, requestId);

/** The bytes whose hash is the version's C1. Whoever knows that can check them without decoding anything. */
export const c1Input = (version: ChecksummedVersion, requestId: RequestId): Uint8Array =>
  writeVersion(version, requestId, "kept").finish();

/** The value in a {@link c1Input}. */
export function valueInC1Input(input: Uint8Array): string {
  const reader = new ByteReader(input);
  reader.skip(reader.u32());
  reader.skip(reader.u32());
  // The numbers and epochs of the version and its parent, the parent's C1, and the request ID.
  reader.skip(4 * 8 + 2 * DIGEST_BYTES);
  return reader.text();
}

/** C2 = SHA-256(C2 of parent ‖ C1 ‖ verdict digest), over verified versions only. */
export function extendC2(hasher: Hasher, previous: Digest, c1: Digest, verdictDigest: Digest): Digest {
  return hashWritten(hasher, new ByteWriter().text("C2").digest(previous).digest(c1).digest(verdictDigest));
}

/** Digest of a positive verdict on a change; all passes over one change are equal. */
export const passDigest = (hasher: Hasher, changeDigest: Digest): Digest =>
  hashWritten(hasher, new ByteWriter().text("pass").digest(changeDigest));

/** The C1 of every write is computed from its bytes here. Markers count only in a batch that `isRewritten`. */
export function manifestEntryOf(
  hasher: Hasher,
  { ticket, reply, writes }: Pick<ChangeRecord, "ticket" | "reply" | "writes">,
  isRewritten = false,
): ManifestEntry {
  const { requestId, attempt, now } = ticket.body;
  return {
    requestId,
    attempt,
    admittedAt: now,
    replyDigest: (isRewritten && readErased(reply)?.digest) || digestReply(hasher, reply),
    writes: writes.map((write) => ({
      object: write.object,
      number: write.number,
      epoch: write.epoch,
      c1: (isRewritten ? storedC1 : computeC1)(hasher, write, requestId),
    })),
  };
}

/** A summary with the digest that all votes refer to (docs/internals/protocol.md §2). */
export interface DigestedSummary extends BatchSummary {
  readonly digest: Digest;
}

/** The digest of the bytes that the batch had when it was accepted. */
export const contentDigestOf = (hasher: Hasher, batch: Batch): Digest =>
  batch[0].erasure?.content ?? hasher.sha256(encodeBatch(batch));

/** Pass `manifest` if it is known already. */
export function summarize(
  hasher: Hasher,
  batch: Batch,
  manifest: readonly ManifestEntry[] = batch.map((record) =>
    manifestEntryOf(hasher, record, batch[0].erasure !== undefined),
  ),
): DigestedSummary {
  const [first] = batch;
  const { ticket, serial, links } = first;
  const terms = ticket.body;
  const bytes = isLegacy(first)
    ? encodeLegacySummary(first, manifest[0] as ManifestEntry)
    : encodeSummary({ terms, serial, links, manifest }, contentDigestOf(hasher, batch));
  return { terms, serial, links, manifest, bytes, digest: digestSummary(hasher, bytes) };
}

/** The batch digest. Throws a RangeError if the summary of a change from before batches is malformed. */
export function digestSummary(hasher: Hasher, bytes: Uint8Array): Digest {
  if (bytes[0] === LEGACY_TAG) return digestLegacyChange(hasher, readLegacySummary(new ByteReader(bytes.subarray(1))));
  const content = hasher.sha256(bytes);
  return hashWritten(hasher, new ByteWriter(64).text("batch").digest(content));
}

/** Object cluster of a correlation key: the first 32 bits of its digest modulo the number of clusters. */
export function objectClusterOf(hasher: Hasher, correlation: string): ObjectClusterNumber {
  return Number.parseInt(digestText(hasher, "object-cluster", correlation).slice(0, 8), 16) % OBJECT_CLUSTERS;
}

/** What an execution server signs for several batches (docs/internals/protocol.md §3). */
export function digestEvidence(hasher: Hasher, digests: readonly Digest[]): Digest {
  const writer = new ByteWriter(64 + digests.length * 32).text("evidence");
  return hashWritten(
    hasher,
    writer.list(digests, (digest) => writer.digest(digest)),
  );
}

/** Reference to "the object does not exist". */
export const absent = (object: string): VersionReference => ({ object, number: 0, epoch: 0, c1: ZERO_DIGEST });
