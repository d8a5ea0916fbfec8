/**
 * A host can fail with the regulator, a member and an execution server that has sent a batch to only one of the other two.
 * The settlement can then neither keep the batch nor abort it, because it may have been released if the member that lacks it
 * lies. So the masters have it relayed to that member, after which it has t+1 copies and survives (docs/internals/protocol.md §4).
 *
 * The receiver does not trust the relaying member. It checks the execution server's seal, and then admits the batch like any
 * other, except that its epoch has ended. It does not clear the batch, so a regulator that missed that end cannot release it.
 */
import { type Batch, type Digest, isBatch, membersOf } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { digestTicket, sealBatch } from "../../digests.ts";
import { findBatchFlaw } from "../../well-formed.ts";
import { admit } from "../admission/admission.ts";
import { examineBatch } from "../admission/examination.ts";
import { viewOf } from "../admission/intake.ts";
import { journal, type Replica, type Step } from "../context.ts";
import { withRecords } from "../storage/record-reads.ts";
import { storedBatch } from "../storage/stored-batch.ts";

/** Seals are lost in a restart. */
export function relay({ store, evidence, configuration }: Replica, step: Step, digest: Digest): void {
  const batch = store.undecidedOf(digest)?.records;
  if (!batch) return;
  for (const [index, member] of membersOf(batch[0].ticket.body).entries()) {
    const seal = evidence.seals.get(batch)?.[index];
    if (seal && member !== configuration.self)
      put(step, send("state-replica", member, { kind: "changes", batches: [batch], seal }));
  }
}

/** The batch with the HMACs that this member would have received, if it has their key. */
function withOwnEntries({ hasher, keys, configuration }: Replica, batch: Batch): Batch | undefined {
  const key = keys.of(batch[0].ticket.body.regulatorEpoch);
  if (key === undefined) return undefined;
  const records = batch.map((record) => {
    const { body } = record.ticket;
    return {
      ...record,
      ticket: { body, entries: { [configuration.self]: hasher.hmac(key, digestTicket(hasher, body)) } },
    };
  });
  return isBatch(records) ? records : undefined;
}

export function adoptRelayed(replica: Replica, step: Step, relayed: Batch, seal: Digest): void {
  const { store, hasher, configuration } = replica;
  const batch = !findBatchFlaw(relayed) && !relayed[0].erasure && withOwnEntries(replica, relayed);
  const examined = batch && examineBatch(replica.examiner, batch[0].ticket.body.executionServer, batch);
  if (!batch || !examined || examined.kind !== "examined") return;
  const { summary } = examined;
  const [link] = summary.links;
  if (!link || summary.terms.readOnly || seal !== sealBatch(hasher, batch, summary.digest, configuration.self)) return;
  withRecords(replica, step, (later, needs) => {
    const state = store.clusters.get(link.cluster);
    if (state.promised <= state.installed.epoch) return;
    // Read batches consume serials too, and are not relayed.
    const open = { ...state, opened: state.installed, promised: 0, lastSerial: link.predecessorSerial };
    const admission = admit({ ...viewOf(replica), cluster: () => open }, examined);
    if (admission.kind === "hold" && admission.until.kind === "records")
      for (const number of admission.until.numbers) needs.add(number);
    if (admission.kind !== "accept") return;
    const parents = store.parentsOf(batch);
    const number = journal(replica, later, { kind: "accepted", batch, parents }, "synced");
    store.insert(storedBatch(batch, summary, { number, parents }));
  });
}
