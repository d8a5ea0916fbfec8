/**
 * `redoubt state corrupt`: corrupts one record in a replica's journal without the replica's knowledge, to test that the
 * corruption is detected, repaired from other members, and never served in the meantime. It works only if all nodes are
 * on this machine, because this process cannot write to other machines' folders. The audit entry is written first.
 */
import { open } from "node:fs/promises";
import { locateRecord } from "../../../adapters/journal/index.ts";
import { AdministrationError, type CorruptedRecord } from "../../administration/index.ts";
import type { PortParts } from "../parts.ts";

/** Bytes flipped, from the middle of the record. */
const FLIPPED_BYTES = 8;
const FLIP = 0x5a;

export class Corruption {
  readonly #parts: PortParts;

  constructor(parts: PortParts) {
    this.#parts = parts;
  }

  /** Flips bytes of the object's newest verified version in that replica's journal. */
  async cause({ server, object }: { server: string; object: string }): Promise<CorruptedRecord> {
    const { cluster, membership, state, server: own } = this.#parts;
    if (!cluster.nodes.every(({ address }) => address.startsWith("127.")))
      throw new AdministrationError("refused", "Disks can be corrupted only in a cluster that runs on one machine.");
    const placed = membership.find(server);
    if (placed?.component !== "state-replica")
      throw new AdministrationError("not-found", `${server} is not a state replica of this cluster.`, "server");
    const described = (await state.describe(object)).find((each) => each.server === server);
    if (!described) throw new AdministrationError("unavailable", `${server} does not answer.`, "server");
    const newest = described.versions.findLast(({ record }) => record !== undefined);
    if (newest?.record === undefined)
      throw new AdministrationError("not-found", `${server} has no verified version of ${object}.`, "object");
    const location = await locateRecord(own.layout.journal(placed.node, server), newest.record);
    if (!location)
      throw new AdministrationError(
        "conflict",
        `Record ${newest.record} of ${server} cannot be found, or is damaged already.`,
      );
    const { path, offset, bytes } = location;
    await flip(path, offset + Math.floor(Math.max(0, bytes - FLIPPED_BYTES) / 2), Math.min(FLIPPED_BYTES, bytes));
    // Reading the object detects the corruption immediately; the scrub could take up to a week.
    await state.describe(object);
    const { number: version, record } = newest;
    return { server, object, version, record, path, offset, bytes, at: new Date().toISOString() };
  }
}

async function flip(path: string, position: number, count: number): Promise<void> {
  const file = await open(path, "r+");
  try {
    const bytes = Buffer.alloc(count);
    await file.read(bytes, 0, count, position);
    await file.write(
      bytes.map((byte) => byte ^ FLIP),
      0,
      count,
      position,
    );
    await file.datasync();
  } finally {
    await file.close();
  }
}
