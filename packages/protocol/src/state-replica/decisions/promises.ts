/**
 * A promise commits this replica to accept nothing from older epochs in the given clusters (docs/internals/protocol.md §4). It is
 * durable before the answer, which lists the pending changes there. The list is valid only after the epoch's own slot
 * has been applied, so an earlier request waits until then.
 */
import {
  ByteWriter,
  type Digest,
  type Epoch,
  type PromiseMessage,
  type ServerName,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { areValidRanges, eachCluster, inRanges } from "../../ranges.ts";
import { journal, type Replica, type Step } from "../context.ts";
import { reportsIdentity } from "../recovery/state-transfer.ts";
import type { StoredBatch } from "../storage/stored-batch.ts";
import { relay } from "./relays.ts";

const WAITING_MAX = 8;
const PROMISED_BYTES_MAX = 1_000_000;

export interface WaitingPromise {
  readonly from: ServerName;
  readonly message: PromiseMessage;
}

export function receivePromise(replica: Replica, step: Step, from: ServerName, message: PromiseMessage): void {
  if (!areValidRanges(message.clusters)) return;
  if (replica.stream.appliedThrough >= message.epoch) {
    answerPromise(replica, step, from, message);
    return;
  }
  const others = replica.promises.splice(0).filter((other) => other.message.epoch !== message.epoch);
  replica.promises.push(...[...others, { from, message }].slice(-WAITING_MAX));
}

export function answerPromises(replica: Replica, step: Step): void {
  for (const { from, message } of replica.promises.splice(0)) receivePromise(replica, step, from, message);
}

function answerPromise(replica: Replica, step: Step, from: ServerName, message: PromiseMessage): void {
  const { epoch, clusters } = message;
  let isNew = false;
  for (const cluster of eachCluster(clusters)) {
    const state = replica.store.clusters.get(cluster);
    // Already settled, or superseded by a newer epoch. The requester will see that in the stream.
    if (state.opened.epoch !== epoch || state.installed.epoch >= epoch) return;
    isNew ||= state.promised < epoch;
  }
  if (isNew) {
    journal(replica, step, { kind: "promise", epoch, clusters }, "synced");
    applyPromise(replica, message);
  }
  for (const digest of message.relay ?? []) relay(replica, step, digest);
  const undecided = replica.store.undecidedTouching((cluster) => inRanges(clusters, cluster));
  const { appliedThrough } = replica.stream;
  const content = { kind: "promised", epoch, clusters, appliedThrough, ...reportsIdentity(replica) } as const;
  const pages = inPages(undecided, replica.configuration.promisedBytesMax ?? PROMISED_BYTES_MAX);
  const listing = pages.length > 1 ? digestListing(replica, epoch, undecided) : ZERO_DIGEST;
  for (const [index, page] of pages.entries()) {
    const summaries = page.map((batch) => batch.summary.bytes);
    const place = pages.length > 1 ? { page: { listing, index, count: pages.length } } : {};
    put(step, send("state-master", from, { ...content, undecided: summaries, ...place }));
  }
}

/** At least one page. */
function inPages(batches: readonly StoredBatch[], bytesMax: number): StoredBatch[][] {
  const pages: StoredBatch[][] = [[]];
  let bytes = 0;
  for (const batch of batches) {
    const weight = batch.summary.bytes.length;
    if (bytes > 0 && bytes + weight > bytesMax) {
      pages.push([]);
      bytes = 0;
    }
    bytes += weight;
    pages.at(-1)?.push(batch);
  }
  return pages;
}

/** Identifies a listing, so that pages of different listings are never combined. */
function digestListing({ hasher, stream }: Replica, epoch: Epoch, batches: readonly StoredBatch[]): Digest {
  const writer = new ByteWriter(64 + batches.length * 32).text("listing").integer(epoch);
  writer.integer(stream.appliedThrough).list(batches, ({ digest }) => writer.digest(digest));
  return hasher.sha256(writer.finish());
}

/** Also called during replay. */
export function applyPromise(replica: Replica, { epoch, clusters }: Pick<PromiseMessage, "epoch" | "clusters">): void {
  for (const cluster of eachCluster(clusters)) {
    const state = replica.store.clusters.get(cluster);
    state.promised = Math.max(state.promised, epoch);
  }
}
