/** A history with real digests, and masters and replicas that serve it to a reader. */
import {
  absent,
  c1Input,
  computeC1,
  digestInput,
  digestText,
  type ErasureJob,
  ErasureTree,
  runErasureJob,
  type StateReplicaDurable,
  SweepHost,
  summarize,
} from "@redoubt/protocol";
import {
  type Batch,
  type ChangeRecord,
  contentOf,
  type DecidedBatch,
  type Digest,
  type ErasurePlan,
  type ErasureTarget,
  encodeBatch,
  type HistoryQuestion,
  type HistoryRead,
  type HistoryRecords,
  LISTED_OBJECTS_MAX,
  type RequestId,
  readErasurePlan,
  type StoredVersion,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { createHasher } from "../../../runtime/hasher.ts";
import { HistoryReader } from "./reader.ts";

const hasher = createHasher();
export const REPLICAS = ["state-replica-1", "state-replica-2", "state-replica-3"];
export const FIRST_AT = Date.UTC(2026, 0, 1);
export const ERASED_AT = Date.UTC(2026, 1, 1);

export interface Planned {
  readonly operation?: string;
  readonly principal?: string;
  readonly input?: unknown;
  readonly reply?: unknown;
  readonly reads?: readonly string[];
  readonly writes?: Readonly<Record<string, unknown>>;
}

/** Slot n is decided n seconds after {@link FIRST_AT}, half a second after its requests were admitted. */
export class StoredHistory {
  readonly mismatches: string[] = [];
  horizon: { slot: number; at: number } | null = null;
  /** Slots are listed without their summaries. */
  isCompacted = false;
  /** Changes what the first replica sends. */
  lie: (records: HistoryRecords) => HistoryRecords | undefined = (records) => records;
  readonly reader = new HistoryReader({
    state: {
      masters: ["state-master-1"],
      replicas: REPLICAS,
      pendingOn: async () => [],
      ask: async (_master, question) => this.#answer(question as HistoryQuestion),
      readHistory: async (replica, read) => (replica === REPLICAS[0] ? this.lie(this.#send(read)) : this.#send(read)),
    },
    hasTraffic: () => false,
    onMismatch: (replica) => this.mismatches.push(replica),
  });
  readonly #batches: (DecidedBatch & { batch: Batch })[] = [];
  readonly #roots: Digest[] = [];
  readonly #versions: (StoredVersion & { readonly slot: number })[] = [];
  #slot = 0;
  #requests = 0;

  /** Decides a slot with these batches. */
  add(...batches: readonly (readonly Planned[])[]): void {
    const slot = ++this.#slot;
    for (const planned of batches) {
      const batch = planned.map((each) => this.#record(each)) as unknown as Batch;
      const { digest, bytes } = summarize(hasher, batch);
      const { requestId } = batch[0].ticket.body;
      this.#batches.push({ digest, requestId, slot, at: FIRST_AT + 1_000 * slot, batch, ...contentOf(bytes) });
    }
  }

  /** Plans and carries out an erasure with the replicas' own code. */
  erase(
    objects: readonly ErasureTarget[],
    principals: readonly string[] = [],
    heldPrincipals: readonly string[] = [],
  ): ErasurePlan {
    const applied = (slot: number, decision: object) =>
      ({ kind: "applied", slot: { slot, at: 0, decisions: [decision] } }) as StateReplicaDurable;
    const records = this.#batches.flatMap(({ batch, digest, requestId, slot }): StateReplicaDurable[] => [
      { kind: "accepted", batch, parents: [] },
      applied(slot, { kind: "verified", change: { digest, requestId } }),
    ]);
    const run = (job: ErasureJob) => {
      const steps = runErasureJob(hasher, job, 0);
      const disk = new SweepHost(hasher, (number) => records[number]);
      for (let next = steps.next(undefined); ;) {
        if (next.done) return next.value;
        const step = next.value;
        for (const [number, record] of step.kind === "replace" ? step.records : [])
          Object.assign(this.#batches[number / 2] ?? {}, record && "batch" in record && { batch: record.batch });
        next = steps.next(step.kind === "records" ? disk.stretch(step.from, job.through) : undefined);
      }
    };
    const number = this.#roots.length + 1;
    const order = { id: `erasure-${number}`, objects, principals, heldPrincipals };
    const terms = { order, number, at: ERASED_AT, slot: this.#slot, base: null };
    const { plan } = run({ kind: "plan", terms, through: records.length, abandoned: [] }) as { plan: Uint8Array };
    const through = records.push(applied(this.#slot, { kind: "erased", number, plan }));
    run({ kind: "rewrite", done: number - 1, from: 0, through, abandoned: [], replaced: [], wall: ERASED_AT });
    const writes = this.#batches.flatMap(({ batch }) => batch.flatMap((record) => record.writes));
    for (const [index, version] of this.#versions.entries()) Object.assign(version, { bytes: writes[index]?.bytes });
    this.#roots.push(new ErasureTree(hasher, readErasurePlan(plan).batches).root);
    return readErasurePlan(plan);
  }

  #newest(object: string, beforeSlot = Number.POSITIVE_INFINITY) {
    const found = this.#versions.findLast((each) => each.object === object && each.slot < beforeSlot);
    const { number, epoch, c1 } = found ?? absent(object);
    return { number, epoch, c1 };
  }

  #record({ operation = "put", principal = "client", reads = [], writes = {}, ...planned }: Planned): ChangeRecord {
    const requestId = digestText(hasher, "request", String(++this.#requests)) as string as RequestId;
    const input = JSON.stringify(planned.input ?? {});
    const read = [...new Set([...Object.keys(writes), ...reads])].map((object) => ({
      object,
      ...this.#newest(object),
    }));
    const written = Object.entries(writes).map(([object, value]) => {
      const parent = this.#newest(object);
      const write = { object, number: parent.number + 1, epoch: 1, parent, bytes: JSON.stringify(value) };
      this.#versions.push({ ...write, requestId, c1: computeC1(hasher, write, requestId), slot: this.#slot });
      return write;
    });
    const now = FIRST_AT + 1_000 * this.#slot - 500;
    const body = {
      requestId,
      attempt: 1,
      operation,
      principal,
      now,
      expiresAt: now,
      seed: ZERO_DIGEST,
      applicationVersion: "a".repeat(64),
      readOnly: false,
      executionServer: "execution-server-1",
      regulatorEpoch: 1,
      home: 0,
      testers: REPLICAS.slice(1),
      faultsTolerated: 1,
      inputDigest: digestInput(hasher, input),
      clusters: [{ cluster: 0, epoch: 1, members: REPLICAS }],
      profile: "optimized" as const,
    };
    const reply = JSON.stringify(planned.reply ?? { body: {}, status: 200 });
    const links = [{ cluster: 0, epoch: 1, predecessorSerial: this.#batches.length, follows: ZERO_DIGEST }];
    const serial = this.#batches.length + 1;
    return { ticket: { body, entries: {} }, input, reply, reads: read, writes: written, serial, links };
  }

  #names(prefix: string, after: string, limit: number): string[] {
    const names = new Set(this.#versions.map(({ object }) => object));
    return [...names]
      .filter((name) => name.startsWith(prefix) && name > after)
      .sort()
      .slice(0, limit);
  }

  #answer(question: HistoryQuestion | { kind: "objects"; prefix: string; after: string; limit: number }): unknown {
    if (question.kind === "objects")
      return this.#names(question.prefix, question.after, question.limit).map((object) => ({ object }));
    const bounds = { decidedThrough: this.#slot, horizon: this.horizon };
    if (question.kind === "historyBounds") {
      const slot = Math.ceil(((question.time ?? 0) - FIRST_AT) / 1_000);
      return { ...bounds, slotAtTime: Math.min(Math.max(1, slot), this.#slot + 1) };
    }
    if (question.kind === "erasureRoots") return { ...bounds, roots: this.#roots.slice(question.first - 1) };
    if (question.kind === "versionsAt") {
      if (question.listing) {
        const names = this.#names(question.listing.prefix, question.listing.after, LISTED_OBJECTS_MAX);
        const checksums = names.map((object) => {
          const { c1 } = this.#newest(object);
          return c1 === this.#newest(object, question.slot).c1 ? c1 : null;
        });
        return { ...bounds, versions: [], listing: { names, checksums } };
      }
      const versions = question.objects.map((object) => ({ object, slot: 0, ...this.#newest(object, question.slot) }));
      const isKept = ({ object, number }: (typeof versions)[number]) => number === this.#newest(object).number;
      return { ...bounds, versions: this.isCompacted ? versions.filter(isKept) : versions };
    }
    const through = Math.min(this.#slot, question.after + 3);
    const batches = this.#batches
      .filter(({ slot }) => slot > question.after && slot <= through)
      .map(({ batch: _batch, content, changes, ...name }) => (this.isCompacted ? name : { ...name, content, changes }));
    return { ...bounds, batches, through };
  }

  /** At most two batches at a time. */
  #send({ batches, versions, newest = [] }: HistoryRead): HistoryRecords {
    const named = this.#batches.filter(({ digest }) => batches.some((each) => each.digest === digest));
    return {
      batches: named.slice(0, 2).map(({ batch }) => encodeBatch(batch)),
      newest: newest.map((object) => {
        const version = this.#versions.findLast((each) => each.object === object);
        return version ? c1Input(version, version.requestId) : new Uint8Array();
      }),
      versions: versions.map(({ object, number }) => {
        const version = this.#versions.find((each) => each.object === object && each.number === number);
        return version ? { version } : null;
      }),
    };
  }
}
