/**
 * Retransmits batches until every replica has acknowledged or refused them, their epoch ends, or an age or count limit
 * is reached. It also signs their digests as evidence.
 */
import {
  type Batch,
  type ChangeMessage,
  type ChangeRecord,
  type Digest,
  type Epoch,
  epochOf,
  membersOf,
  type RefusedMessage,
  type ServerName,
  sizeOfEntry,
} from "@redoubt/shared";
import { AdaptiveTimeout, changeWeight } from "../adaptive-timeout.ts";
import { put, send } from "../core.ts";
import { digestEvidence, sealBatch } from "../digests.ts";
import type { Engine, Step } from "./engine.ts";

const RETRY_MS = 200;
/** Entries retransmitted to one member in a round, or on its request. A batch is never split. */
const RETRIES_PER_MEMBER = 64;
/** The retransmission rounds used for a member that acknowledges nothing: the first few, then one in eight. */
const ROUNDS_FIRST: ReadonlySet<number> = new Set([0, 1, 3]);
const ROUNDS_LATER = 8;
const RESEND_SPACING_MS = 10;
/** Every entry of a batch may be dispatched again, and one retransmission serves them all. */
const RESEND_AGAIN_MS = 100;
const RESEND_MAX = 256;
const ENTRY_CHARACTERS = 2_048;
/** Entries kept for retransmission. */
const KEPT_MAX = 8_192;
const KEPT_MS = 30_000;
const EVIDENCE_MS = 20;
const EVIDENCE_MAX = 256;

export interface SentBatch {
  readonly batch: Batch;
  readonly message: ChangeMessage;
  /** For the adaptive timeout. */
  readonly weight: number;
  resentAt: number;
  readonly digest: Digest;
  readonly epoch: Epoch;
  readonly sentAt: number;
  readonly members: readonly ServerName[];
  /** Members that have neither acknowledged nor refused it. */
  readonly waiting: Set<ServerName>;
  readonly refusals: Map<ServerName, string>;
}

/** A large entry counts as several, or retransmissions would bury a member that is only slow. */
const entriesOf = (batch: Batch): number =>
  batch.reduce((sum, record) => sum + Math.max(1, sizeOfEntry(record) / ENTRY_CHARACTERS), 0);

export class Outgoing {
  /** In the order they were sent. */
  readonly #byDigest = new Map<Digest, SentBatch>();

  readonly #byMember = new Map<ServerName, Map<Digest, SentBatch>>();
  readonly #resentAt = new Map<ServerName, number>();
  /** Retransmission rounds since each member's last acknowledgement. */
  readonly #silence = new Map<ServerName, number>();
  #unsigned: Digest[] = [];
  readonly #unsignedFor = new Set<ServerName>();
  #signAt: number | undefined;
  #signedAt = Number.NEGATIVE_INFINITY;
  #retryAt: number | undefined;
  /** Recent latency from a change to its acknowledgement. */
  readonly #adaptiveTimeout = new AdaptiveTimeout(RETRY_MS);
  /** Total weight of the changes in flight, for the adaptive timeout. */
  #weight = 0;
  #entries = 0;

  multicast(engine: Engine, step: Step, batch: Batch, digest: Digest): void {
    const { body } = batch[0].ticket;
    const members = membersOf(body);
    const weight = batch.reduce((sum, record) => sum + changeWeight(record), 0);
    const { hasher } = engine.dependencies;
    const seals = body.readOnly ? undefined : members.map((member) => sealBatch(hasher, batch, digest, member));
    const message = { kind: "change", batch, seals } as const;
    const sent = {
      batch,
      message,
      weight,
      digest,
      epoch: epochOf(body),
      sentAt: step.now,
      resentAt: step.now,
      members,
      waiting: new Set(members),
      refusals: new Map(),
    };
    this.#byDigest.set(digest, sent);
    this.#weight += weight;
    this.#entries += batch.length;
    for (const member of members) {
      put(step, send("state-replica", member, message));
      const changes = this.#byMember.get(member) ?? new Map();
      this.#byMember.set(member, changes.set(digest, sent));
      this.#unsignedFor.add(member);
    }
    this.#unsigned.push(digest);
    this.#signAt ??= step.now + EVIDENCE_MS;
    this.#retryAt ??= step.now + this.#retryMs;
    // A signature that travels with a batch does not wake the members a second time.
    if (this.#unsigned.length >= EVIDENCE_MAX || step.now - this.#signedAt >= EVIDENCE_MS) this.#sign(engine, step);
    for (const oldest of this.#byDigest.values()) {
      if (this.#entries <= KEPT_MAX) return;
      this.#forget(oldest);
    }
  }

  #sign(engine: Engine, step: Step): void {
    const digests = this.#unsigned;
    const signature = engine.dependencies.sign(digestEvidence(engine.dependencies.hasher, digests));
    const message = { kind: "evidence", digests, signature } as const;
    for (const member of this.#unsignedFor) put(step, send("state-replica", member, message));
    this.#unsigned = [];
    this.#unsignedFor.clear();
    this.#signAt = undefined;
    this.#signedAt = step.now;
  }

  #forget(sent: SentBatch): void {
    if (!this.#byDigest.delete(sent.digest)) return;
    this.#weight -= sent.weight;
    this.#entries -= sent.batch.length;
    for (const member of sent.members) this.#byMember.get(member)?.delete(sent.digest);
  }

  #settle(sent: SentBatch, member: ServerName): void {
    sent.waiting.delete(member);
    this.#byMember.get(member)?.delete(sent.digest);
    if (sent.waiting.size === 0) this.#forget(sent);
  }

  acknowledge(step: Step, from: ServerName, digests: readonly Digest[]): void {
    this.#silence.delete(from);
    for (const digest of digests) {
      const sent = this.#byDigest.get(digest);
      if (!sent) continue;
      this.#adaptiveTimeout.took(step.now - sent.sentAt);
      this.#settle(sent, from);
    }
  }

  /** Returns the batch if this is its (t+1)th refusal, after which it can no longer be accepted. */
  refuse(from: ServerName, { requestId, attempt, reason }: RefusedMessage): SentBatch | undefined {
    const isNamed = ({ ticket: { body } }: ChangeRecord): boolean =>
      body.requestId === requestId && body.attempt === attempt;
    for (const sent of this.#byMember.get(from)?.values() ?? []) {
      if (!sent.batch.some(isNamed)) continue;
      sent.refusals.set(from, reason);
      this.#settle(sent, from);
      return sent.refusals.size === sent.batch[0].ticket.body.faultsTolerated + 1 ? sent : undefined;
    }
    return undefined;
  }

  /** On a duplicate dispatch, resends the batch to members that lack it, unless it may still be in flight. */
  sendAgain(step: Step, digest: Digest): void {
    const sent = this.#byDigest.get(digest);
    if (!sent || step.now - sent.sentAt < this.#retryMs || step.now - sent.resentAt < RESEND_AGAIN_MS) return;
    sent.resentAt = step.now;
    for (const member of sent.waiting) put(step, send("state-replica", member, sent.message));
  }

  /** A member asks for everything from a serial on. */
  resend(step: Step, member: ServerName, epoch: Epoch, fromSerial: number): void {
    const resentAt = this.#resentAt.get(member);
    if (resentAt !== undefined && step.now - resentAt < RESEND_SPACING_MS) return;
    let count = 0;
    for (const sent of this.#byMember.get(member)?.values() ?? []) {
      if (sent.epoch !== epoch || sent.batch[0].serial < fromSerial) continue;
      put(step, send("state-replica", member, sent.message));
      count += entriesOf(sent.batch);
      if (count >= RESEND_MAX) break;
    }
    if (count > 0) this.#resentAt.set(member, step.now);
  }

  /** Their epoch has ended. */
  clear(): void {
    for (const sent of this.#byDigest.values()) this.#forget(sent);
  }

  /** Objects whose newest version some replica may not have yet. */
  writtenObjects(): Set<string> {
    return new Set(
      [...this.#byDigest.values()]
        .flatMap(({ batch }) => batch)
        .flatMap((record) => record.writes.map(({ object }) => object)),
    );
  }

  runTimers(engine: Engine, step: Step): void {
    if (this.#signAt !== undefined && step.now >= this.#signAt) this.#sign(engine, step);
    if (this.#retryAt === undefined || step.now < this.#retryAt) return;
    for (const sent of this.#byDigest.values()) {
      if (step.now - sent.sentAt < KEPT_MS) break;
      this.#forget(sent);
    }
    for (const [member, changes] of this.#byMember) {
      if (changes.size === 0) this.#silence.delete(member);
      if (changes.size === 0 || !this.#isDue(member)) continue;
      let count = 0;
      for (const sent of changes.values()) {
        if (step.now - sent.sentAt < this.#retryMs || count >= RETRIES_PER_MEMBER) break;
        count += entriesOf(sent.batch);
        put(step, send("state-replica", member, sent.message));
      }
    }
    this.#retryAt = this.#byDigest.size > 0 ? step.now + this.#retryMs : undefined;
  }

  /**
   * Backs off to one round in eight without acknowledgements. A member whose masters do not answer already holds the
   * changes, and one that is down receives nothing.
   */
  #isDue(member: ServerName): boolean {
    const rounds = this.#silence.get(member) ?? 0;
    this.#silence.set(member, rounds + 1);
    return ROUNDS_FIRST.has(rounds) || rounds % ROUNDS_LATER === 0;
  }

  get #retryMs(): number {
    return RETRY_MS * this.#adaptiveTimeout.stretch(this.#weight);
  }

  /** The recent time from sending a batch to its acknowledgement. */
  get acknowledgedMs(): number {
    return this.#adaptiveTimeout.meanMs;
  }

  get size(): number {
    return this.#byDigest.size;
  }

  get wakeAt(): number | undefined {
    if (this.#signAt === undefined || this.#retryAt === undefined) return this.#signAt ?? this.#retryAt;
    return Math.min(this.#signAt, this.#retryAt);
  }
}
