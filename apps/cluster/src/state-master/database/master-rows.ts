/**
 * Converts the output of a master's core to database rows: a batch of slots per transaction, with heads coalesced. Pure
 * except for the cache of object clusters, which the caller loads from the target database.
 */
import {
  type AppliedBatch,
  type DecidedSlotRow,
  isUniqueValue,
  type ObjectClusterRow,
  type ObjectHeadRow,
  type PrimaryLeaseRow,
  requestPrefix,
} from "@redoubt/database";
import { eachCluster } from "@redoubt/protocol";
import { type Decision, type RequestId, verifiedRequests } from "@redoubt/shared";
import { isReduced } from "./reduced-slots.ts";
import { type PackedSlot, packSlot, type SlotKeys, type VersionKeys } from "./slot-payload.ts";

/** A slot to be written: from the core, or already packed from a peer's database. */
export type SlotRow = { readonly slot: number; readonly at: number } & (
  | PackedSlot
  | (SlotKeys & { readonly payload: Uint8Array; readonly stored?: Uint8Array })
);

interface Newest {
  readonly version: VersionKeys;
  readonly slot: number;
}

const bytesOf = (hex: string): Uint8Array => Buffer.from(hex, "hex");

function clusterRow(
  cluster: number,
  slot: number,
  decision: Extract<Decision, { kind: "epochOpened" | "settled" }>,
  before: ObjectClusterRow | undefined,
): ObjectClusterRow {
  const kept = before ?? { cluster, epoch: 0n, settledEpoch: 0n, holder: null, members: [], chainHead: null, slot: 0n };
  if (decision.kind === "settled") return { ...kept, settledEpoch: BigInt(decision.epoch), slot: BigInt(slot) };
  const { epoch, holder, members } = decision;
  return { ...kept, epoch: BigInt(epoch), holder, members, slot: BigInt(slot) };
}

/** Collects the slots of one transaction. */
export class BatchBuilder {
  readonly #known: ReadonlyMap<number, ObjectClusterRow>;
  readonly #slots: DecidedSlotRow[] = [];
  readonly #heads = new Map<string, Newest>();
  readonly #clusters = new Map<number, ObjectClusterRow>();
  readonly #leases = new Map<string, PrimaryLeaseRow>();

  /** @param known the object clusters before the first slot */
  constructor(known: ReadonlyMap<number, ObjectClusterRow> = new Map()) {
    this.#known = known;
  }

  add(slots: readonly SlotRow[]): this {
    for (const row of slots) {
      const { slot, decisions, rows } = row;
      this.#slots.push(rowOf(row));
      for (const version of rows.versions)
        if (!isUniqueValue(version.object)) this.#heads.set(version.object, { version, slot });
      for (const decision of decisions) this.#note(slot, decision);
    }
    return this;
  }

  #note(slot: number, decision: Decision): void {
    if (decision.kind === "primary") {
      const { component, server, epoch } = decision;
      this.#leases.set(component, { component, server, epoch: BigInt(epoch), slot: BigInt(slot) });
    } else if (decision.kind === "epochOpened" || decision.kind === "settled") {
      for (const cluster of eachCluster(decision.clusters)) {
        const before = this.#clusters.get(cluster) ?? this.#known.get(cluster);
        this.#clusters.set(cluster, clusterRow(cluster, slot, decision, before));
      }
    }
  }

  get batch(): AppliedBatch {
    return {
      throughSlot: this.#slots.at(-1)?.slot ?? 0n,
      slots: this.#slots,
      heads: headRows(this.#heads.values()),
      clusters: [...this.#clusters.values()],
      leases: [...this.#leases.values()],
    };
  }
}

export const batchOf = (slots: readonly SlotRow[], known?: ReadonlyMap<number, ObjectClusterRow>): AppliedBatch =>
  new BatchBuilder(known).add(slots).batch;

function rowOf(row: SlotRow): DecidedSlotRow {
  const { slot, at, decisions, rows } = row;
  const { payload, stored } = "payload" in row ? row : { payload: packSlot(row), stored: undefined };
  // Each object's first version in this slot links to the object's previous slot.
  const previous = new Map<string, number>();
  for (const { object, previousSlot } of rows.versions) if (!previous.has(object)) previous.set(object, previousSlot);
  // A slot is indexed by its request ids only until it is compacted.
  const ids = isReduced(payload) ? [] : [...requestIdsOf(decisions)];
  return {
    slot: BigInt(slot),
    at: new Date(at),
    kinds: [...new Set(decisions.map((decision) => decision.kind))].sort(),
    payload,
    stored,
    requestPrefixes: ids.map((requestId) => requestPrefix(bytesOf(requestId))),
    executionServers: [...new Set(rows.versions.map((version) => version.executionServer))],
    objects: [...previous.keys()],
    previousSlots: [...previous.values()].map(BigInt),
  };
}

function headRows(newest: Iterable<Newest>): ObjectHeadRow[] {
  const heads: ObjectHeadRow[] = [];
  let request: { readonly hex: RequestId; readonly bytes: Uint8Array } | undefined;
  for (const { version, slot } of newest) {
    const { object, number, epoch, requestId } = version;
    if (request?.hex !== requestId) request = { hex: requestId, bytes: bytesOf(requestId) };
    heads.push({ object, number: BigInt(number), epoch: BigInt(epoch), requestId: request.bytes, slot: BigInt(slot) });
  }
  return heads;
}

export function requestIdsOf(decisions: readonly Decision[]): Set<RequestId> {
  const ids = new Set<RequestId>();
  for (const decision of decisions) {
    if (decision.kind === "verified") for (const { change } of verifiedRequests(decision)) ids.add(change.requestId);
    else if (decision.kind === "closed") ids.add(decision.requestId);
    else if (decision.kind === "epochOpened") for (const change of decision.invalid) ids.add(change.requestId);
    else if (decision.kind === "settled")
      for (const change of [...decision.survivors, ...decision.voided]) ids.add(change.requestId);
  }
  return ids;
}
