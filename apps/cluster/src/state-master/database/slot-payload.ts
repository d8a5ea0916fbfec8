/**
 * The payload of a decided slot in a master's database. A decision's summary already lists its requests and versions, so
 * the row adds only each version's parent, C2 and previous slot. Slots from before batches list their versions in full.
 */
import type { ApplyEffect, VersionRow } from "@redoubt/protocol";
import {
  ByteReader,
  type Decision,
  readDigest,
  readSummary,
  type VerifiedDecision,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { packGeneral, unpackGeneral } from "../../runtime/record-codec.ts";

/** A decided slot as Postgres has it, unpacked. */
export interface PackedSlot {
  readonly decisions: readonly Decision[];
  readonly rows: ApplyEffect["rows"];
}

interface Payload extends PackedSlot {
  /** Present instead of `rows.versions`, in the order of the manifests. */
  readonly additions?: Uint8Array;
}

/** Equal on all masters, because their rows are compared. */
export function packSlot({ decisions, rows }: PackedSlot): Uint8Array {
  if (rows.versions.length === 0 || decisions.some((each) => each.kind === "verified" && !each.summary))
    return packGeneral({ decisions, rows });
  return packGeneral({
    decisions,
    rows: { versions: [], dead: rows.dead },
    additions: additionsOf(rows.versions),
  } satisfies Payload);
}

/** The bytes that a `ByteWriter` would write, but faster: Node.js decodes the digests, and zeros are skipped. */
function additionsOf(versions: readonly VersionRow[]): Uint8Array {
  const bytes = Buffer.alloc(80 * versions.length);
  const putInteger = (value: number, at: number): void => {
    bytes.writeUInt32BE(Math.floor(value / 2 ** 32), at);
    bytes.writeUInt32BE(value >>> 0, at + 4);
  };
  let at = 0;
  for (const { parent, c2, previousSlot } of versions) {
    putInteger(parent.epoch, at);
    if (parent.c1 !== ZERO_DIGEST) bytes.write(parent.c1, at + 8, "hex");
    bytes.write(c2, at + 40, "hex");
    putInteger(previousSlot, at + 72);
    at += 80;
  }
  return bytes;
}

export function unpackFullSlot(payload: Uint8Array): PackedSlot {
  const { decisions, rows, additions } = unpackGeneral(payload) as Payload;
  if (!additions) return { decisions, rows };
  const reader = new ByteReader(additions);
  const versions = decisions.flatMap((decision) => (decision.kind === "verified" ? versionsOf(decision, reader) : []));
  return { decisions, rows: { versions, dead: rows.dead } };
}

function versionsOf({ change, summary, testers }: VerifiedDecision, additions: ByteReader): VersionRow[] {
  if (!summary) return [];
  const { terms, manifest } = readSummary(summary);
  return manifest.flatMap(({ requestId, attempt, writes }) =>
    writes.map(({ object, number, epoch, c1 }) => ({
      object,
      number,
      epoch,
      parent: { number: number - 1, epoch: additions.integer(), c1: readDigest(additions) },
      c1,
      c2: readDigest(additions),
      requestId,
      attempt,
      executionServer: terms.executionServer,
      testers,
      changeDigest: change.digest,
      previousSlot: additions.integer(),
    })),
  );
}
