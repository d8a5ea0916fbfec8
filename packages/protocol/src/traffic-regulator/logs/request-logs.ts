/**
 * The in-memory part of the regulator's three logs: L1 (malformed), L2 (verified, with replies) and L3 (pending). A
 * request ID is in exactly one at a time, and the caller journals every change. The logs are bounded in entries and
 * bytes. An evicted ID is added to the `seen` filter, so a retry of it is checked with the masters.
 */
import { assert, type ByteReader, type ByteWriter, erasureMarker, type RequestId, ZERO_DIGEST } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import type {
  InvalidRequestRecord,
  LogName,
  QuarantinedRecord,
  RepliesErasedRecord,
  VerifiedRecord,
} from "../types.ts";
import { ConflictCounts } from "./conflict-counts.ts";
import { ErasedReplies } from "./erased-replies.ts";
import { EventOutbox } from "./event-outbox.ts";
import { type HeldEntry, HeldRequests, type MalformedEntry } from "./held-requests.ts";
import { KeyIndex } from "./key-index.ts";
import { LaterRuns } from "./later-runs.ts";
import { ReplyCache } from "./reply-cache.ts";
import type { PendingRequest } from "./request.ts";
import { Resends } from "./resends.ts";
import { FIRST_GENERATION } from "./seed-generation.ts";
import { SeenFilter } from "./seen-filter.ts";
import { Traces } from "./traces.ts";
import { VerifiedInputs } from "./verified-inputs.ts";
import { nameOfKey, type VerifiedEntry, type VerifiedSearch } from "./verified-log.ts";

/** Quarantined requests in the regulator's log L1. @limit Retention */
const MALFORMED_MAX = 10_000;
const MALFORMED_BYTES_MAX = 64 * 1024 * 1024;
const INVALID_MAX = 1_000;

export class RequestLogs {
  readonly seen = new SeenFilter();
  /** Keys of writes that were evicted within their window. */
  readonly evictedKeys: KeyIndex;
  /** Exchanges that wait for the answer to a request in L3. */
  readonly exchanges = new Map<string, PendingRequest>();
  /** Traces of requests that have left L3. */
  readonly traces = new Traces();
  readonly facts = new EventOutbox();
  readonly conflicts: ConflictCounts = new ConflictCounts();
  readonly inputs = new VerifiedInputs();
  /** The part of L1 that awaits review. */
  readonly held = new HeldRequests();
  readonly laterRuns: LaterRuns;
  readonly resends = new Resends();
  readonly erased = new ErasedReplies();
  /** Counts the times since the start that inputs or replies were erased. */
  erasures = 0;
  seeds = FIRST_GENERATION;
  readonly #pending = new Map<RequestId, PendingRequest>();
  readonly #verified: ReplyCache;
  readonly #malformed = new Map<RequestId, MalformedEntry>();
  readonly #unqualified: InvalidRequestRecord[] = [];
  /** Client and idempotency key → request ID, for L1 and L3. Distinguishes a reused key from a retry. */
  readonly #keys = new Map<string, RequestId>();
  readonly #pendingOfClient = new Map<string, number>();
  readonly #windowMs: number;
  #malformedBytes = 0;
  #unqualifiedCount = 0;

  constructor(hasher: Hasher, verifiedMax: number, windowMs: number) {
    this.evictedKeys = new KeyIndex(hasher, windowMs);
    this.laterRuns = new LaterRuns(hasher);
    this.#windowMs = windowMs;
    this.#verified = new ReplyCache(hasher, verifiedMax);
  }

  which(requestId: RequestId): LogName | undefined {
    if (this.#pending.has(requestId)) return "L3";
    if (this.#verified.get(requestId)) return "L2";
    return this.#malformed.has(requestId) || this.held.get(requestId) ? "L1" : undefined;
  }

  pending(requestId: RequestId): PendingRequest | undefined {
    return this.#pending.get(requestId);
  }

  /** All of L3, oldest first. */
  inProgress(): Iterable<PendingRequest> {
    return this.#pending.values();
  }

  verified(requestId: RequestId): VerifiedEntry | undefined {
    return this.#verified.get(requestId);
  }

  malformed(requestId: RequestId): MalformedEntry | undefined {
    return this.#malformed.get(requestId) ?? this.held.get(requestId);
  }

  /** The request id this client used the key for, while it is remembered. */
  idOfKey(clientId: string, key: string): RequestId | undefined {
    return this.#keys.get(nameOfKey(clientId, key)) ?? this.#verified.idOfKey(clientId, key);
  }

  pendingOf(clientId: string): number {
    return this.#pendingOfClient.get(clientId) ?? 0;
  }

  /** → L3. */
  admit(request: PendingRequest): void {
    const { requestId, clientId, key } = request.record;
    assert(this.which(requestId) === undefined, "a request id is in one log only");
    this.#pending.set(requestId, request);
    if (request.internal || request.record.released) this.laterRuns.admitted(request.record);
    this.#pendingOfClient.set(clientId, this.pendingOf(clientId) + 1);
    this.#keys.set(nameOfKey(clientId, key), requestId);
  }

  /** L3 → L2. */
  verify(record: VerifiedRecord): void {
    const pending = this.#leave(record.requestId);
    const { clientId, key, operation } = pending.record;
    const { requestId, status, bodyText, at, admittedAt = pending.record.admittedAt } = record;
    const entry = { requestId, clientId, key, operation, status, bodyText, admittedAt, at };
    this.#verified.add(pending.readOnly ? { ...entry, readOnly: true } : entry);
    this.inputs.add(pending.record);
    this.resends.verified(pending.record, record);
    this.#freeKey(clientId, key, requestId);
    this.#trimVerified();
  }

  /** Drops a request from L3 because it had its outcome before the window. */
  withdraw(requestId: RequestId): void {
    const { clientId, key } = this.#leave(requestId).record;
    this.#forgetKey(clientId, key, requestId);
    this.laterRuns.withdrawn(key);
  }

  /** Evicts up to `countMax` replies of requests admitted before this time. Their IDs stay in the seen filter. */
  forgetBefore(admittedAt: number, countMax: number): void {
    this.evictedKeys.forgetBefore(admittedAt);
    for (let count = 0; count < countMax; count++) {
      const evicted = this.#verified.forgetOneBefore(admittedAt);
      if (!evicted) return;
      this.seen.add(evicted.requestId);
    }
  }

  /** Evicts all that is older, except pending and held requests. */
  eraseBefore(before: number): void {
    this.erasures++;
    this.forgetBefore(before, Number.POSITIVE_INFINITY);
    this.inputs.erase(({ at }) => at < before);
    for (const entry of this.#malformed.values()) if (entry.at < before) this.#evictMalformed(entry);
    while ((this.#unqualified[0]?.at ?? before) < before) this.#unqualified.shift();
  }

  /** Held requests stay. */
  eraseRejected(isErased: (entry: MalformedEntry | InvalidRequestRecord) => boolean): void {
    this.erasures++;
    for (const entry of this.#malformed.values()) if (isErased(entry)) this.#evictMalformed(entry);
    this.#unqualified.splice(0, INVALID_MAX, ...this.#unqualified.filter((entry) => !isErased(entry)));
  }

  eraseReplies({ number, at, requestIds }: RepliesErasedRecord): void {
    this.erasures++;
    this.erased.number = number;
    this.erased.forgetBefore(at - this.#windowMs);
    for (const requestId of requestIds) this.erased.add(requestId, at);
    const marker = erasureMarker({ at, digest: ZERO_DIGEST });
    for (const { requestId } of this.#verified.erase(requestIds, marker)) this.seen.add(requestId);
  }

  /** L3 → L1, or straight into L1. */
  quarantine(record: QuarantinedRecord): void {
    if (this.#pending.has(record.requestId)) this.#leave(record.requestId);
    assert(this.which(record.requestId) === undefined, "a request id is in one log only");
    this.#keys.set(nameOfKey(record.clientId, record.key), record.requestId);
    this.resends.watch(record);
    const { hold } = record;
    if (hold) this.held.add({ ...record, review: "new", hold, isEnding: false });
    else this.#addMalformed({ ...record, review: "new" });
  }

  /** Removes a released request from L1, so that it can be readmitted. */
  release(requestId: RequestId): void {
    const entry = this.held.remove(requestId);
    if (entry) this.resends.unwatch(entry);
  }

  /** Turns a held request into a final rejection, because the masters have closed its ID. */
  endHold(requestId: RequestId): void {
    const entry = this.held.remove(requestId);
    if (!entry) return;
    const { hold: _hold, isEnding: _isEnding, ...rejected } = entry;
    this.#addMalformed(rejected);
  }

  #addMalformed(entry: MalformedEntry): void {
    this.#malformed.set(entry.requestId, entry);
    this.laterRuns.addRejected(entry);
    this.#malformedBytes += entry.inputText.length;
    while (this.#malformed.size > MALFORMED_MAX || this.#malformedBytes > MALFORMED_BYTES_MAX) this.#evictMalformed();
  }

  /** L1, class `unqualified`. */
  addInvalid(record: InvalidRequestRecord): void {
    this.#unqualifiedCount += 1 + record.omitted;
    this.#unqualified.push(record);
    if (this.#unqualified.length > INVALID_MAX) this.#unqualified.shift();
  }

  review(requestId: RequestId, state: MalformedEntry["review"]): void {
    this.#amend(requestId, { review: state });
  }

  clear(requestId: RequestId): void {
    this.#amend(requestId, { isCleared: true });
  }

  #amend(requestId: RequestId, change: Partial<Pick<MalformedEntry, "review" | "isCleared">>): void {
    const entry = this.#malformed.get(requestId);
    if (entry) this.#malformed.set(requestId, { ...entry, ...change });
    const held = this.held.get(requestId);
    if (held) this.held.replace({ ...held, ...change });
  }

  #leave(requestId: RequestId): PendingRequest {
    const pending = this.#pending.get(requestId);
    assert(pending, "only a pending request can leave L3");
    this.#pending.delete(requestId);
    const { clientId } = pending.record;
    const left = this.pendingOf(clientId) - 1;
    if (left > 0) this.#pendingOfClient.set(clientId, left);
    else this.#pendingOfClient.delete(clientId);
    return pending;
  }

  #trimVerified(): void {
    for (let evicted = this.#verified.forgetExcess(); evicted; evicted = this.#verified.forgetExcess()) {
      this.seen.add(evicted.requestId);
      if (!evicted.readOnly) this.evictedKeys.add(evicted, evicted.admittedAt);
    }
  }

  #evictMalformed(oldest = this.#malformed.values().next().value): void {
    if (!oldest) return;
    this.#malformed.delete(oldest.requestId);
    this.laterRuns.removeRejected(oldest);
    this.resends.unwatch(oldest);
    this.#malformedBytes -= oldest.inputText.length;
    this.#forgetKey(oldest.clientId, oldest.key, oldest.requestId);
    this.evictedKeys.add(oldest, oldest.at);
  }

  #forgetKey(clientId: string, key: string, requestId: RequestId): void {
    this.seen.add(requestId);
    this.#freeKey(clientId, key, requestId);
  }

  #freeKey(clientId: string, key: string, requestId: RequestId): void {
    const name = nameOfKey(clientId, key);
    if (this.#keys.get(name) === requestId) this.#keys.delete(name);
  }

  /** Size of the data that {@link saveVerified} writes. */
  get verifiedBytes(): number {
    return this.#verified.bytes;
  }

  saveVerified(writer: ByteWriter): void {
    this.#verified.save(writer);
  }

  restoreVerified(reader: ByteReader): void {
    this.#verified.restore(reader);
    this.#trimVerified();
  }

  /** Restores an entry from a checkpoint. Call oldest first. */
  restoreHeld(entry: HeldEntry): void {
    this.held.add(entry);
    this.resends.watch(entry);
    this.#keys.set(nameOfKey(entry.clientId, entry.key), entry.requestId);
  }

  /** Restores an entry from a checkpoint. Call oldest first. */
  restoreMalformed(entry: MalformedEntry): void {
    this.#keys.set(nameOfKey(entry.clientId, entry.key), entry.requestId);
    this.resends.watch(entry);
    this.#addMalformed(entry);
  }

  exportInvalid(): { readonly count: number; readonly entries: readonly InvalidRequestRecord[] } {
    return { count: this.#unqualifiedCount, entries: [...this.#unqualified] };
  }

  restoreInvalid({ count, entries }: ReturnType<RequestLogs["exportInvalid"]>): void {
    this.#unqualifiedCount = count;
    this.#unqualified.push(...entries);
  }

  /** Without those that are held; oldest first. */
  allMalformed(): Iterable<MalformedEntry> {
    return this.#malformed.values();
  }

  allPending(): IterableIterator<PendingRequest> {
    return this.#pending.values();
  }

  /** Oldest first; L3 is in order of admission. */
  get oldestPending(): PendingRequest | undefined {
    const [oldest] = this.#pending.values();
    return oldest;
  }

  /** Newest first. */
  newestVerified(limit: number, search?: VerifiedSearch): VerifiedEntry[] {
    return this.#verified.newest(limit, search);
  }

  newestMalformed(limit: number, clientId?: string): MalformedEntry[] {
    // Held requests come first, however old, because they need a decision.
    const held = ofClient(this.held.all(), clientId).slice(-limit);
    return [...ofClient([...this.#malformed.values()], clientId).slice(-limit), ...held].slice(-limit).reverse();
  }

  /** With those that are held. */
  allOfL1(): MalformedEntry[] {
    return [...this.#malformed.values(), ...this.held.all()];
  }

  malformedBySignature(signature: string): MalformedEntry[] {
    return this.allOfL1().filter((entry) => entry.signature === signature);
  }

  /** The requests that one check of one operation and version classified as malformed. */
  malformedByCheck(suspect: Pick<MalformedEntry, "applicationVersion" | "operation" | "check">): MalformedEntry[] {
    return this.allOfL1().filter(
      ({ applicationVersion, operation, check }) =>
        applicationVersion === suspect.applicationVersion && operation === suspect.operation && check === suspect.check,
    );
  }

  newestInvalid(limit: number, clientId?: string): InvalidRequestRecord[] {
    return ofClient(this.#unqualified, clientId).slice(-limit).reverse();
  }

  get clientReplies(): number {
    return this.#verified.ofClients;
  }

  get counts(): { readonly L1: number; readonly L2: number; readonly L3: number } {
    return {
      L1: this.#malformed.size + this.held.size + this.#unqualifiedCount,
      L2: this.#verified.size,
      L3: this.#pending.size,
    };
  }
}

const ofClient = <Entry extends { readonly clientId: string }>(
  entries: readonly Entry[],
  clientId: string | undefined,
) => (clientId === undefined ? entries : entries.filter((entry) => entry.clientId === clientId));
