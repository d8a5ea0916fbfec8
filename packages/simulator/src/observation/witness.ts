/**
 * Records a running cluster from outside: the masters' decisions and rows, snapshots of the replicas' disks, and the
 * disk contents at the moment each reply is sent. It checks nothing; checkers read the resulting {@link Observation}.
 */
import { type ApplyEffect, composeReply, digestReply, type Hasher, type VersionRow } from "@redoubt/protocol";
import {
  type AnyMessage,
  type ChainLink,
  type Digest,
  type Epoch,
  epochOf,
  membersOf,
  type ReadRound,
  type RegulatorFact,
  type RequestId,
  type ServerName,
  type Slot,
  type SlotDecisions,
  type Terms,
} from "@redoubt/shared";
import type { Accusation, Closing, JournalSnapshot, Rejection, Release, StoredChange } from "./observation.ts";
import { isResponseTo } from "./failure-responses.ts";
import { ReadWatch } from "./read-watch.ts";
import { RoundWatch } from "./round-watch.ts";

/** The parts of a host that a witness may look at. */
export interface WitnessedDisk {
  readonly server: ServerName;
  readonly disk: { readonly records: readonly unknown[]; readonly syncedCount: number; readonly generation: number };
}

export class Witness {
  /** The rows that each incarnation of a master ("state-master-1/2") emitted, in order. */
  readonly #reported = new Map<string, ApplyEffect[]>();
  /** Slot → the first row that any master emitted for it. */
  readonly #rows = new Map<Slot, ApplyEffect>();
  readonly releases: Release[] = [];
  readonly reads: ReadWatch;
  readonly #rounds = new RoundWatch();
  readonly rejections: Rejection[] = [];
  readonly closings: Closing[] = [];
  /** The regulator's accusations of execution servers that were never compromised. */
  readonly accusations: Accusation[] = [];
  readonly #discardedFor = new Map<string, string>();
  readonly snapshots: JournalSnapshot[] = [];
  /** The last slot decided when a replica lost its disk. It counts as faulty in epochs up to that slot. */
  readonly lostDisks = new Map<ServerName, Slot>();
  #decidedThrough: Slot = 0;
  readonly #closed = new Set<RequestId>();
  readonly #faultsTolerated: number;
  readonly #hasher: Hasher;
  readonly #changesOn: (records: readonly unknown[]) => StoredChange[];
  readonly #replicas: () => readonly WitnessedDisk[];
  readonly #verified = new Set<Digest>();
  /** By the epoch that their settlement began. */
  readonly #survivors = new Map<Epoch, readonly Digest[]>();
  /** Per replica: how far its disk has been read, and the changes found, by request. */
  readonly #read = new Map<
    ServerName,
    { through: number; readonly generation: number; readonly changes: Map<RequestId, StoredChange[]> }
  >();
  readonly #byDigest = new Map<Digest, StoredChange>();

  constructor(
    hasher: Hasher,
    changesOn: (records: readonly unknown[]) => StoredChange[],
    replicas: () => readonly WitnessedDisk[],
    faultsTolerated: number,
  ) {
    this.#faultsTolerated = faultsTolerated;
    this.#hasher = hasher;
    this.reads = new ReadWatch(hasher);
    this.#changesOn = changesOn;
    this.#replicas = replicas;
  }

  /** Records a regulator event about an execution server that was never compromised. */
  reportedInnocent(fact: RegulatorFact): void {
    if (fact.kind === "misbehaviour") this.accusations.push(fact);
    if (fact.kind === "discardServer") this.#discardedFor.set(`${fact.server} ${fact.incarnation}`, fact.detector);
    if (fact.kind !== "serverConvicted") return;
    const { server, incarnation, evidence } = fact;
    // A server that crashed or timed out on a request may be blamed for it: that is indistinguishable from a fault.
    if (this.#discardedFor.get(`${server} ${incarnation}`) !== "acceptance-test") return;
    const component = "execution-server";
    this.accusations.push({ server, component, act: "wrong-result", confirmed: true, detail: evidence });
  }

  sent(from: ServerName, message: AnyMessage): void {
    this.reads.sent(from, message);
    this.#rounds.sent(from, message);
  }

  masterStarted(life: string): void {
    this.#reported.set(life, []);
  }

  applied(life: string, row: ApplyEffect): void {
    this.#reported.get(life)?.push(row);
    this.#decidedThrough = Math.max(this.#decidedThrough, row.slot);
    if (!this.#rows.has(row.slot)) this.#rows.set(row.slot, row);
    for (const decision of row.decisions) {
      if (decision.kind === "verified") this.#verified.add(decision.change.digest);
      else if (decision.kind === "closed") this.#noteClosed(decision.requestId);
      else if (decision.kind === "settled")
        this.#survivors.set(
          decision.epoch,
          decision.survivors.map(({ digest }) => digest),
        );
    }
  }

  /** The decisions that each incarnation of a master ("state-master-1/2") applied, in order. */
  get decisions(): Map<string, SlotDecisions[]> {
    const complete = [...this.#reported].map(([life, reported]) => [
      life,
      this.#completed(reported).map(({ slot, at, decisions }) => ({ slot, at, decisions })),
    ]);
    return new Map(complete as [string, SlotDecisions[]][]);
  }

  /** The rows that each incarnation of a master would have in its database. */
  get versionRows(): Map<string, VersionRow[]> {
    return new Map(
      [...this.#reported].map(([life, reported]) => [
        life,
        this.#completed(reported).flatMap(({ rows }) => rows.versions),
      ]),
    );
  }

  /** An incarnation that started from a checkpoint or snapshot continues after rows that other processes emitted. */
  #completed(reported: readonly ApplyEffect[]): ApplyEffect[] {
    const all: ApplyEffect[] = [];
    for (const row of reported) {
      const missing: ApplyEffect[] = [];
      for (let slot = row.previous; slot > (all.at(-1)?.slot ?? 0);) {
        const known = this.#rows.get(slot);
        if (!known) break;
        missing.unshift(known);
        slot = known.previous;
      }
      all.push(...missing, row);
    }
    return all;
  }

  diskLost(server: ServerName): void {
    this.lostDisks.set(server, this.#decidedThrough);
  }

  #noteClosed(requestId: RequestId): void {
    if (this.#closed.has(requestId)) return;
    this.#closed.add(requestId);
    const fences = (record: unknown): boolean => {
      const { kind, requestId: fenced } = record as { kind: string; requestId?: RequestId };
      return kind === "fence" && fenced === requestId;
    };
    const replicas = this.#replicas().filter(({ disk }) => disk.records.some(fences));
    const fencedBy = new Set(replicas.map(({ server }) => server));
    this.closings.push({ requestId, fencedBy, faultsTolerated: this.#faultsTolerated });
  }

  /** A request that was executed is answered with a definite rejection. */
  rejected(requestId: RequestId, at: number): void {
    this.rejections.push({ requestId, at, closed: this.#closed.has(requestId) });
  }

  /** Records the evidence that supports a reply at the moment of its release. */
  released(requestId: RequestId, status: number, bodyText: string, at: number): void {
    const reported = digestReply(this.#hasher, composeReply(status, bodyText));
    const bearers = new Map<Digest, StoredChange>();
    for (const { server } of this.#readDisks())
      for (const change of this.#changesOf(server, requestId))
        if (change.replyDigest === reported || isResponseTo(change.record.reply, status, bodyText))
          bearers.set(change.digest, change);
    const changes = [...bearers].map(([digest, { record }]) =>
      this.#evidenceOf(digest, record.ticket.body, record.links, this.#holdersOf(digest)),
    );
    for (const { summary, replyDigest, confirmedBy } of this.reads.of(requestId))
      if (replyDigest === reported)
        changes.push(this.#evidenceOf(summary.digest, summary.terms, summary.links, new Set(confirmedBy)));
    for (const round of this.#rounds.attesting(requestId, reported, this.#faultsTolerated))
      changes.push(this.#evidenceOfPoint(round));
    this.releases.push({ requestId, at, changes });
  }

  /** A derived read rests on the batch that is its read point. A chain without batches starts from verified state. */
  #evidenceOfPoint({ point: digest, epoch }: ReadRound): Release["changes"][number] {
    const record = this.#verified.has(digest) ? undefined : this.#byDigest.get(digest)?.record;
    if (record) return this.#evidenceOf(digest, record.ticket.body, record.links, this.#holdersOf(digest));
    const precedesSurvivors = this.#precedesSurvivors(epoch);
    return {
      digest,
      epoch,
      members: [],
      holders: new Set(),
      precedesSurvivors,
      verified: true,
      undecidedAncestors: [],
    };
  }

  #precedesSurvivors(epoch: Epoch): boolean {
    return this.#survivors.get(epoch)?.some((survivor) => !this.#verified.has(survivor)) ?? false;
  }

  #evidenceOf(
    digest: Digest,
    terms: Terms,
    links: readonly ChainLink[],
    holders: ReadonlySet<ServerName>,
  ): Release["changes"][number] {
    const epoch = epochOf(terms);
    return {
      digest,
      epoch,
      members: membersOf(terms),
      holders,
      precedesSurvivors: this.#precedesSurvivors(epoch),
      verified: this.#verified.has(digest),
      undecidedAncestors: this.#undecidedAncestors(links),
    };
  }

  /** The pending direct and indirect ancestors of a batch with these links, with the replicas that hold them. */
  #undecidedAncestors(links: readonly ChainLink[]): { digest: Digest; holders: ReadonlySet<ServerName> }[] {
    const found = new Map<Digest, ReadonlySet<ServerName>>();
    const work = [links];
    for (let next = work.pop(); next !== undefined; next = work.pop()) {
      for (const { follows } of next) {
        if (this.#verified.has(follows) || found.has(follows) || !this.#byDigest.has(follows)) continue;
        found.set(follows, this.#holdersOf(follows));
        work.push(this.#byDigest.get(follows)?.record.links ?? []);
      }
    }
    return [...found].map(([each, holders]) => ({ digest: each, holders }));
  }

  #holdersOf(digest: Digest): ReadonlySet<ServerName> {
    const requestId = this.#byDigest.get(digest)?.record.ticket.body.requestId;
    if (requestId === undefined) return new Set();
    const holds = ({ server }: WitnessedDisk): boolean =>
      this.#changesOf(server, requestId).some((change) => change.digest === digest);
    return new Set(
      this.#replicas()
        .filter(holds)
        .map(({ server }) => server),
    );
  }

  #changesOf(server: ServerName, requestId: RequestId): readonly StoredChange[] {
    return this.#read.get(server)?.changes.get(requestId) ?? [];
  }

  #readDisks(): readonly WitnessedDisk[] {
    const replicas = this.#replicas();
    for (const { server, disk } of replicas) {
      let read = this.#read.get(server);
      // A shorter disk was replaced or lost its tail, so read it from the start.
      if (!read || disk.generation !== read.generation || disk.records.length < read.through) {
        read = { through: 0, generation: disk.generation, changes: new Map() };
        this.#read.set(server, read);
      }
      for (const change of this.#changesOn(disk.records.slice(read.through))) {
        const { requestId } = change.record.ticket.body;
        read.changes.set(requestId, [...(read.changes.get(requestId) ?? []), change]);
        this.#byDigest.set(change.digest, change);
      }
      read.through = disk.records.length;
    }
    return replicas;
  }

  /** Records the bytes of every synced record. */
  takeSnapshot(): void {
    for (const { server, disk } of this.#replicas()) {
      const texts = disk.records.slice(0, disk.syncedCount).map((record) => JSON.stringify(record));
      this.snapshots.push({ server: disk.generation === 0 ? server : `${server} (${disk.generation})`, texts });
    }
  }
}
