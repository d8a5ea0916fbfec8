/**
 * Keeps the execution servers' signatures over batch digests for a while, in case answers diverge, along
 * with batches refused because their ticket already has one. The replica does not verify signatures. The regulator
 * does, and receives with each digest the summary that ties it to a ticket.
 */
import {
  type Batch,
  type BatchSummary,
  type Digest,
  type EvidenceMessage,
  type ServerName,
  trimOldest,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import type { DigestedSummary } from "../../digests.ts";
import type { Replica, Step } from "../context.ts";
import type { StoredBatch } from "../storage/stored-batch.ts";

const BATCHES_PER_SENDER_MAX = 64;
const DIGESTS_PER_BATCH_MAX = 256;
const SIGNATURE_LENGTH_MAX = 256;

type Signed = Pick<EvidenceMessage, "digests" | "signature">;

interface Kept {
  readonly batch: Signed;
  /** Built on demand, which happens only in a dispute. */
  digests: ReadonlySet<Digest> | undefined;
}

export class Evidence {
  /** See `relays.ts`. */
  readonly seals = new WeakMap<Batch, readonly Digest[] | undefined>();
  readonly #bySender = new Map<ServerName, Kept[]>();

  keep(from: ServerName, message: EvidenceMessage): void {
    const { digests, signature } = message;
    if (digests.length > DIGESTS_PER_BATCH_MAX || signature.length > SIGNATURE_LENGTH_MAX) return;
    const batches = this.#bySender.get(from) ?? [];
    this.#bySender.set(from, batches);
    batches.push({ batch: { digests, signature }, digests: undefined });
    if (batches.length > BATCHES_PER_SENDER_MAX) batches.shift();
  }

  /** What this server signed about that change. */
  find(from: ServerName, digest: Digest): Signed | undefined {
    return this.#bySender.get(from)?.findLast((kept) => {
      kept.digests ??= new Set(kept.batch.digests);
      return kept.digests.has(digest);
    })?.batch;
  }
}

/** Sends the regulator the sender's signature over this change. Returns false if there is none yet. */
export function sendEvidence(replica: Replica, step: Step, changeDigest: Digest, summary: BatchSummary): boolean {
  const { executionServer } = summary.terms;
  const evidence = replica.evidence.find(executionServer, changeDigest);
  if (!evidence) return false;
  const report = { kind: "evidenceReport", changeDigest, summary: summary.bytes, evidence } as const;
  put(step, send("traffic-regulator", replica.regulator.server, report));
  return true;
}

interface Rivals {
  readonly from: ServerName;
  readonly changes: readonly (readonly [Digest, BatchSummary])[];
}

const RIVALS_MAX = 256;

/** Pairs of changes for one ticket whose signatures have not both come yet. */
export class RivalChanges {
  readonly #byDigest = new Map<Digest, Rivals>();

  /** Records that `refused` and `held` are different changes for one ticket. */
  note(replica: Replica, step: Step, held: StoredBatch, refused: DigestedSummary): void {
    if (this.#byDigest.has(refused.digest)) return;
    const changes = [
      [held.digest, held.summary],
      [refused.digest, refused],
    ] as const;
    const rivals = { from: refused.terms.executionServer, changes };
    this.#byDigest.set(refused.digest, rivals);
    trimOldest(this.#byDigest, RIVALS_MAX);
    this.#prove(replica, step, refused.digest, rivals);
  }

  /** Called when new signatures from this server have arrived. */
  signed(replica: Replica, step: Step, from: ServerName): void {
    for (const [digest, rivals] of this.#byDigest) if (rivals.from === from) this.#prove(replica, step, digest, rivals);
  }

  #prove(replica: Replica, step: Step, digest: Digest, { from, changes }: Rivals): void {
    if (!changes.every(([change]) => replica.evidence.find(from, change))) return;
    this.#byDigest.delete(digest);
    for (const [change, summary] of changes) sendEvidence(replica, step, change, summary);
  }
}
