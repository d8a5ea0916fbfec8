/**
 * `redoubt state corrupt`: corrupts one record in a replica's journal without the replica's knowledge, to test that the
 * corruption is detected, repaired from other members, and never served in the meantime. The audit entry is written first.
 */
import { corruptRecord, flipRecord } from "../../../node-agent/requests/corrupt-record.ts";
import { AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { Agents } from "../../cluster/nodes/agents.ts";
import type { NodeRecords } from "../../cluster/nodes/node-records.ts";
import type { CorruptedRecord } from "./types.ts";

interface CorruptionParts extends BaseParts<"server" | "membership" | "state"> {
  readonly nodes: NodeRecords;
  readonly agents: Agents;
}

export class Corruption {
  readonly #parts: CorruptionParts;

  constructor(parts: CorruptionParts) {
    this.#parts = parts;
  }

  /** Flips bytes of the object's newest verified version in that replica's journal. */
  async cause({ server, object }: { server: string; object: string }): Promise<CorruptedRecord> {
    const { membership, state } = this.#parts;
    const placed = membership.find(server);
    if (placed?.component !== "state-replica")
      throw new AdministrationError("not-found", `${server} is not a state replica of this cluster.`, "server");
    const described = (await state.describeRecent(object)).find((each) => each.server === server);
    if (!described) throw new AdministrationError("unavailable", `${server} does not answer.`, "server");
    const newest = described.versions.findLast(({ record }) => record !== undefined);
    if (newest?.record === undefined)
      throw new AdministrationError("not-found", `${server} has no verified version of ${object}.`, "object");
    const location = await this.#flip(placed.node, server, newest.record);
    if (!location)
      throw new AdministrationError(
        "conflict",
        `Record ${newest.record} of ${server} cannot be found, or is damaged already.`,
      );
    const { path, offset, bytes } = location;
    // Reading the object detects the corruption immediately; the scrub could take up to a week.
    await state.describeRecent(object);
    const { number: version, record } = newest;
    return { server, object, version, record, path, offset, bytes, at: new Date().toISOString() };
  }

  #flip(node: string, server: string, record: number): ReturnType<typeof flipRecord> {
    const { nodes, agents, server: own } = this.#parts;
    if (nodes.isHere(node)) return flipRecord(own.layout.journal(node, server), record);
    return agents.ask(node, corruptRecord, { server, record }).catch(({ message }: Error) => {
      throw new AdministrationError("unavailable", `${message}.`, "server");
    });
  }
}
