/** Serves stored data: object histories for the state explorer, and change records for acceptance test servers. */
import {
  type DescribeObjectMessage,
  type Digest,
  erasedAtOf,
  type FetchRecordMessage,
  hasSecretValue,
  LIMITS,
  type RequestId,
  type ServerName,
  type StoredVersion,
  type TicketBody,
  type ToConfigurationManager,
  type VersionRange,
  type VersionWrite,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { type Hasher, put, type RecordNumber, send } from "../../core.ts";
import { storedC1 } from "../../digests.ts";
import type { Replica, Step } from "../context.ts";
import type { AbortedChange } from "../storage/aborted-changes.ts";
import type { Needs, ObjectVersion } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import { storedFrom } from "../storage/verified-state.ts";
import { findVersion } from "../storage/versions.ts";
import type { JournalledBatch } from "../types.ts";

const VERSIONS_MAX = 1_000;
/** Records read for one description; what lies further back is not described. */
const WALK_MAX = 20_000;
/** Maximum versions of aborted changes per description. The newest are read. */
const ENDED_MAX = 64;
/** Maximum concurrent descriptions. Further requests get no response. */
const DESCRIPTIONS_MAX = 32;

type Description = Extract<ToConfigurationManager, { kind: "objectDescription" }>["versions"][number];

const describe = (
  hasher: Hasher,
  { stored, status, executionServer }: ObjectVersion,
  bytesOf?: Digest,
): Description => {
  const { number, epoch, requestId, bytes } = stored;
  const c1 = storedC1(hasher, stored, requestId);
  const erasedAt = erasedAtOf(bytes);
  if (erasedAt !== undefined) return { number, epoch, c1, status, requestId, executionServer, erasedAt };
  return { number, epoch, c1, status, requestId, executionServer, ...(c1 === bytesOf ? { bytes } : {}) };
};

/**
 * C1 is recomputed from the bytes on disk, to show what is really stored. The chain is read from the newest version
 * backwards, and ends early at a damaged record or with the version in the snapshot.
 */
export function describeObject(replica: Replica, step: Step, to: ServerName, message: DescribeObjectMessage): void {
  const { query, object, numbers } = message;
  const bytesOf = hasSecretValue(object) ? undefined : message.bytesOf;
  const isAsked = ({ number }: { readonly number: number }): boolean =>
    numbers === undefined || (number >= numbers.from && number <= numbers.to);
  if (replica.descriptions.open >= DESCRIPTIONS_MAX) return;
  replica.descriptions.open++;
  const verified: Description[] = [];
  const undecided = replica.store.objects.undecidedOf(object).filter(({ stored }) => isAsked(stored));
  const ended = replica.store.ended
    .of(object)
    .filter(({ record }) => !replica.store.isDropped(record))
    .filter(({ writes }) => writes.some((write) => write.object === object && isAsked(write)));
  walkChain(
    replica,
    step,
    { object, bytesOf, numbers },
    {
      visit(version) {
        if (isAsked(version)) verified.push(version);
        return verified.length < VERSIONS_MAX && version.number > (numbers?.from ?? 1);
      },
      ended(now) {
        readEnded(replica, now, { object, bytesOf }, ended.slice(-ENDED_MAX), (later, invalid) => {
          replica.descriptions.open--;
          const above = undecided.map((version) => describe(replica.hasher, version, bytesOf));
          const versions = [...verified.reverse(), ...above, ...invalid].slice(-VERSIONS_MAX);
          put(later, send("configuration-manager", to, { kind: "objectDescription", query, object, versions }));
        });
      },
    },
  );
}

interface Wanted {
  readonly object: string;
  readonly bytesOf: Digest | undefined;
  readonly numbers?: VersionRange | undefined;
}

/** Reads the records one at a time, skipping unreadable ones. */
function readEnded(
  replica: Replica,
  step: Step,
  wanted: Wanted,
  [change, ...others]: readonly AbortedChange[],
  ended: (step: Step, versions: readonly Description[]) => void,
  found: readonly Description[] = [],
): void {
  if (!change) {
    ended(step, found);
    return;
  }
  replica.reads.readFresh(step, change.record, (later, durable) => {
    const batch = durable && "parents" in durable ? durable.batch : undefined;
    const record = batch?.find(({ ticket }) => ticket.body.requestId === change.requestId);
    const written = record?.writes.find((write) => write.object === wanted.object);
    const { requestId, executionServer, end } = change;
    const version = written && {
      ...describe(
        replica.hasher,
        {
          stored: { ...written, requestId, c1: ZERO_DIGEST },
          change: change.digest,
          executionServer,
          status: "invalid",
        },
        wanted.bytesOf,
      ),
      end,
    };
    readEnded(replica, later, wanted, others, ended, version ? [...found, version] : found);
  });
}

interface ChainVisitor {
  /** Called newest first. Return false to stop. */
  readonly visit: (version: Description) => boolean;
  readonly ended: (step: Step) => void;
}

/** Reads the chain from disk one record at a time. Only what the visitor keeps stays in memory. */
function walkChain(replica: Replica, step: Step, wanted: Wanted, { visit, ended }: ChainVisitor): void {
  const { object, bytesOf, numbers } = wanted;
  let read = 0;
  /** One of the `candidates` wrote the wanted version. `sought` is its request, if known. */
  const readNext = (now: Step, candidates: readonly RecordNumber[], sought: RequestId | undefined): void => {
    const [number, ...others] = candidates;
    if (++read > WALK_MAX) {
      ended(now);
      return;
    }
    if (number === undefined || replica.store.isDropped(number)) {
      visitSnapshot(replica, now, { object, bytesOf }, { visit, ended }, sought);
      return;
    }
    replica.reads.readFresh(now, number, (later, durable) => {
      const found = durable && "parents" in durable ? findWrite(durable, object, sought) : undefined;
      if (!found) {
        readNext(later, others, sought);
        return;
      }
      const { write, ticket, parent } = found;
      const stored = { ...write, requestId: ticket.requestId, c1: ZERO_DIGEST };
      const version: ObjectVersion = {
        stored,
        change: ZERO_DIGEST,
        executionServer: ticket.executionServer,
        status: "verified",
      };
      if (visit({ ...describe(replica.hasher, version, bytesOf), record: number }) && parent)
        readNext(later, replica.store.recordsOf(parent), parent);
      else ended(later);
    });
  };
  const newest = replica.store.objects.verifiedHead(object);
  if (newest && numbers?.lastWriter !== undefined && newest.stored.number > numbers.to)
    readNext(step, replica.store.recordsOf(numbers.lastWriter), numbers.lastWriter);
  else readNext(step, newest ? [newest.record] : [], undefined);
}

/** Ends the walk with the snapshot's version, if that is the one sought. */
function visitSnapshot(
  replica: Replica,
  step: Step,
  { object, bytesOf }: Wanted,
  { visit, ended }: ChainVisitor,
  sought: RequestId | undefined,
): void {
  const { store, hasher } = replica;
  const work = (later: Step, needs: Needs): void => {
    const found = store.inSnapshot(object, needs);
    if (!found) return;
    const { version } = found;
    if (version && version.requestId === (sought ?? store.objects.verifiedHead(object)?.stored.requestId)) {
      const { executionServer } = version;
      const stored = storedFrom(hasher, version);
      visit(describe(hasher, { stored, change: ZERO_DIGEST, executionServer, status: "verified" }, bytesOf));
    }
    ended(later);
  };
  withRecords(replica, step, work, { failed: ended });
}

interface FoundWrite {
  readonly write: VersionWrite;
  readonly ticket: TicketBody;
  /** The request that wrote the version before. */
  readonly parent: RequestId | null | undefined;
}

/** The version that this request wrote in the batch, or else the batch's last version of the object. */
function findWrite(
  { batch, parents }: JournalledBatch,
  object: string,
  requestId: RequestId | undefined,
): FoundWrite | undefined {
  return batch
    .flatMap(({ ticket, writes }) => writes.map((write) => ({ write, ticket: ticket.body })))
    .map(({ write, ticket }, index) => ({ write, ticket, parent: parents[index] }))
    .findLast(({ write, ticket }) => write.object === object && (requestId ?? ticket.requestId) === ticket.requestId);
}

/** Basic profile: the record of a change and the versions it starts from. */
export function sendRecord(replica: Replica, step: Step, to: ServerName, message: FetchRecordMessage): void {
  const { digest, versions } = message;
  const { store, confirmations } = replica;
  withRecords(replica, step, (later, needs) => {
    const record = (store.get(digest) ?? confirmations.get(digest))?.records[0] ?? null;
    const wanted = record
      ? [...record.reads, ...record.writes.map(({ object, parent }) => ({ object, ...parent }))]
      : (versions ?? []).slice(0, LIMITS.versionsPerChangeMax);
    const before = new Map<string, StoredVersion>();
    for (const reference of wanted) {
      const stored = findVersion(store, reference, needs)?.version;
      if (stored) before.set(stored.object, stored);
    }
    if (needs.size > 0) return;
    put(later, send("acceptance-test-server", to, { kind: "record", digest, record, before: [...before.values()] }));
  });
}
