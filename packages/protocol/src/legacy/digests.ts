/** The digests of changes from before batches (data formats 1 to 9). Decisions and C2 refer to them permanently. */
import {
  ByteWriter,
  type ChangeRecord,
  type Digest,
  LEGACY_TAG,
  type LegacySummary,
  type ManifestEntry,
  type TicketBody,
  type VersionReference,
  writeLegacySummary,
  writeParent,
  writeReference,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher } from "../core.ts";
import { hashWritten } from "../hashing.ts";

function digestLegacyTicket(hasher: Hasher, body: TicketBody): Digest {
  const writer = new ByteWriter().text("ticket").digest(body.requestId).integer(body.attempt).text(body.operation);
  writer.text(body.applicationVersion).digest(body.inputDigest).text(body.principal).integer(body.now);
  writer
    .digest(body.seed)
    .u8(body.readOnly ? 1 : 0)
    .text(body.executionServer)
    .integer(body.regulatorEpoch);
  writer.list(body.clusters, (entry) => {
    writer
      .integer(entry.cluster)
      .integer(entry.epoch)
      .list(entry.members, (member) => writer.text(member));
  });
  writer
    .integer(body.home)
    .text(body.profile)
    .list(body.testers, (tester) => writer.text(tester));
  return hashWritten(hasher, writer.integer(body.faultsTolerated).integer(body.expiresAt));
}

export function digestLegacyChange(hasher: Hasher, summary: LegacySummary): Digest {
  const ticketDigest = digestLegacyTicket(hasher, summary.ticket);
  const writer = new ByteWriter(1024).text("change").digest(summary.ticket.requestId);
  writer.digest(ticketDigest).digest(summary.mastersEntry);
  writer.integer(summary.ticket.attempt).integer(summary.serial);
  writer.list(summary.links, (link) => {
    writer.integer(link.cluster).integer(link.epoch).integer(link.predecessorSerial).digest(link.follows);
  });
  writer.list(summary.reads, (read) => writeReference(writer, read));
  writer.list(summary.writes, (write) => writeParent(writeReference(writer, write), write.parent));
  return hashWritten(hasher, writer.digest(summary.replyDigest));
}

/** The summary of such a change in its own layout, from which its digest follows. */
export function encodeLegacySummary(record: ChangeRecord, { replyDigest, writes }: ManifestEntry): Uint8Array {
  const { ticket, reads, serial, links } = record;
  const writer = new ByteWriter().u8(LEGACY_TAG);
  writeLegacySummary(writer, {
    ticket: ticket.body,
    mastersEntry: ticket.mastersEntry ?? ZERO_DIGEST,
    replyDigest,
    reads,
    writes: record.writes.map(({ parent }, index) => ({ ...(writes[index] as VersionReference), parent })),
    serial,
    links,
  });
  return writer.finish();
}
