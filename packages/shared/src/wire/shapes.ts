/**
 * Validates the shape of general-codec messages from state replicas and acceptance test servers (ADR 0006). Up to t of
 * them may be compromised, and a missing or mistyped field would otherwise crash the regulator or a master. Only types
 * are checked here; the cores validate the values.
 */

import { misbehaviourActs } from "../events/misbehaviour.ts";
import { isDigest, OBJECT_CLUSTERS } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { changeEndCauses } from "../messages/configuration-manager.ts";
import { HISTORY_ITEMS_MAX } from "../messages/history.ts";
import { INDEX_DIFFERENCES, INDEX_EXAMPLES_MAX } from "../messages/index-audits.ts";
import { READ_FAILURE_DETAIL_MAX, READ_FAILURE_OBJECTS_MAX, ROUND_READS_MAX } from "../messages/reads.ts";
import { JOIN_SNAPSHOT_STATES } from "../messages/retention.ts";

type Shape = (value: unknown) => boolean;

const NAME_MAX = 256;
/** More than the writes of the largest batch. */
const PARENTS_MAX = 65_536;
const DETAIL_MAX = 64 * 1024;

const text =
  (charactersMax: number): Shape =>
  (value) =>
    typeof value === "string" && value.length <= charactersMax;
const oneOf = (...words: readonly string[]): Shape => {
  const known = new Set<unknown>(words);
  return (value) => known.has(value);
};
const listOf =
  (item: Shape, countMax = Number.POSITIVE_INFINITY): Shape =>
  (value) =>
    Array.isArray(value) && value.length <= countMax && value.every(item);
const optional =
  (shape: Shape): Shape =>
  (value) =>
    value === undefined || shape(value);
const orNull =
  (shape: Shape): Shape =>
  (value) =>
    value === null || shape(value);
const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const object = (fields: Readonly<Record<string, Shape>>): Shape => {
  const entries = Object.entries(fields);
  return (value) =>
    isObject(value) && entries.every(([name, shape]) => shape(Object.hasOwn(value, name) ? value[name] : undefined));
};

const integer: Shape = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const finite: Shape = (value) => Number.isFinite(value);
const flag: Shape = (value) => typeof value === "boolean";
const digest: Shape = isDigest;
const name = text(NAME_MAX);
const objectName = text(LIMITS.objectNameBytesMax);
const anyText = text(LIMITS.frameBytesMax);
const cluster: Shape = (value) => integer(value) && (value as number) < OBJECT_CLUSTERS;

const parent = { number: integer, epoch: integer, c1: digest };
const reference = { object: objectName, ...parent };
const write = { object: objectName, number: integer, epoch: integer, parent: object(parent), bytes: anyText };
const link = { cluster, epoch: integer, predecessorSerial: integer, follows: digest };
const references = listOf(object(reference));
const pin = object({
  results: text(LIMITS.pinResultsBytesMax),
  reads: listOf(object(reference), LIMITS.versionsPerChangeMax),
});
const ticketBody = {
  requestId: digest,
  attempt: integer,
  operation: name,
  applicationVersion: name,
  inputDigest: digest,
  principal: name,
  now: finite,
  seed: digest,
  readOnly: flag,
  executionServer: name,
  regulatorEpoch: integer,
  clusters: listOf(object({ cluster, epoch: integer, members: listOf(name) })),
  home: cluster,
  profile: oneOf("optimized", "basic"),
  testers: listOf(name),
  faultsTolerated: integer,
  expiresAt: finite,
  pin: optional(pin),
};
const entries: Shape = (value) => isObject(value) && Object.values(value).every(digest);
const ticket = { body: object(ticketBody), entries, mastersEntry: optional(digest) };
const links = listOf(object(link));
const changeRecord = object({
  ticket: object(ticket),
  input: anyText,
  reply: anyText,
  reads: references,
  writes: listOf(object(write)),
  serial: integer,
  links,
});
const summary: Shape = (value) => value instanceof Uint8Array;
const storedVersion = object({ ...write, requestId: digest, c1: digest });
const ranges = listOf(object({ from: cluster, to: cluster }));
const detail = text(DETAIL_MAX);
const failing = object({ kind: oneOf("fail"), check: name, detail });
const verdict: Shape = (value) =>
  object({ kind: oneOf("pass") })(value) || failing(value) || object({ kind: oneOf("unable"), detail })(value);
const access = object({ object: objectName, mode: oneOf("fetch", "read", "write"), granted: flag });
const digests = listOf(digest);

const dryRunResult = object({
  reply: text(LIMITS.replyBytesMax),
  writes: listOf(object({ object: objectName, before: orNull(anyText), after: anyText }), LIMITS.versionsPerChangeMax),
  omittedWrites: integer,
  reads: optional(listOf(object(reference), LIMITS.versionsPerChangeMax)),
});

const readResults = [
  object({ kind: oneOf("reply"), digest, text: optional(text(LIMITS.replyBytesMax)), work: optional(integer) }),
  object({ kind: oneOf("declined") }),
  object({
    kind: oneOf("failed"),
    check: name,
    detail: text(READ_FAILURE_DETAIL_MAX),
    objects: listOf(object({ object: objectName, number: integer }), READ_FAILURE_OBJECTS_MAX),
  }),
];
const readResult: Shape = (value) => readResults.some((shape) => shape(value));

const end = object({ cause: oneOf(...changeEndCauses), slot: integer, at: finite });
const description = object({
  number: integer,
  epoch: integer,
  c1: digest,
  status: oneOf("pending", "verified", "invalid"),
  requestId: digest,
  executionServer: name,
  record: optional(integer),
  erasedAt: optional(integer),
  end: optional(end),
});
const soughtVersion: Shape = (value) =>
  isObject(value) && ("writer" in value ? digest(value.writer) : storedVersion(value.version));
const historyRecords = object({
  batches: listOf((value) => value instanceof Uint8Array, HISTORY_ITEMS_MAX),
  versions: listOf(orNull(soughtVersion), HISTORY_ITEMS_MAX),
  newest: optional(listOf((value) => value instanceof Uint8Array, HISTORY_ITEMS_MAX)),
});
const changeDescription = object({
  digest,
  requestId: digest,
  attempt: integer,
  operation: name,
  executionServer: name,
  status: oneOf("pending", "verified", "invalid", "read"),
  admittedAt: finite,
  principal: optional(name),
  end: optional(end),
  writes: references,
  reads: references,
});
const damage = object({
  number: integer,
  identity: name,
  state: oneOf("found", "repaired"),
  record: (value) => value === -1 || integer(value),
  object: objectName,
  version: integer,
  index: optional(name),
  at: finite,
});
const indexFinding = object({
  differences: listOf(oneOf(...INDEX_DIFFERENCES), INDEX_DIFFERENCES.length),
  examples: listOf(objectName, INDEX_EXAMPLES_MAX),
});

/** Shapes by kind, for every message that either may send and that has no binary layout. */
const SHAPES: Readonly<Record<string, Shape>> = {
  // To execution servers.
  fetched: object({
    fetch: name,
    objects: listOf(object({ object: objectName, version: orNull(storedVersion) })),
    tip: digest,
  }),
  acknowledged: object({ digests }),
  refused: object({ requestId: digest, attempt: integer, reason: name }),
  resend: object({ epoch: integer, fromSerial: integer }),
  // To the regulator.
  readAnswer: object({
    round: name,
    isCurrent: flag,
    results: listOf(object({ index: integer, result: readResult }), ROUND_READS_MAX),
  }),
  pinned: object({ question: name, pin: optional(pin) }),
  askTicketKey: object({ regulatorEpoch: integer }),
  askTester: object({ requestId: digest, attempt: integer }),
  refusalReport: object({
    executionServer: name,
    requestId: digest,
    attempt: integer,
    reason: name,
    detail: text(4_096),
    act: optional(oneOf(...misbehaviourActs)),
    ticketDigest: optional(digest),
    changeDigest: optional(digest),
    earlier: optional(object({ attempt: integer, changeDigest: digest, replyDigest: digest, admittedAt: integer })),
  }),
  evidenceReport: object({
    changeDigest: digest,
    summary,
    evidence: object({ digests, signature: name }),
  }),
  shadowVerdict: object({
    run: name,
    verdict,
    resultDigest: digest,
    executionServer: name,
    ticketDigest: digest,
    result: optional(dryRunResult),
  }),
  acceptance: object({
    requestId: digest,
    attempt: integer,
    changeDigest: digest,
    verdict,
    replyDigest: digest,
    reply: anyText,
    reads: optional(references),
  }),
  // To acceptance test servers.
  memberAnswer: object({
    summary,
    changeDigest: digest,
    accesses: optional(listOf(access)),
    secrets: optional(listOf(object({ text: anyText, object: objectName, field: anyText }))),
    audit: optional(flag),
  }),
  record: object({ digest, record: orNull(changeRecord), before: listOf(storedVersion) }),
  // To masters.
  promised: object({
    epoch: integer,
    clusters: ranges,
    undecided: listOf(summary),
    appliedThrough: integer,
    page: optional(object({ listing: digest, index: integer, count: integer })),
    identity: optional(name),
  }),
  fenced: object({ requestId: digest, home: cluster, hasRecord: flag }),
  follow: object({
    after: integer,
    restarted: flag,
    identity: optional(name),
    mayJoin: optional(flag),
    isFull: optional(flag),
    historyAfter: optional(integer),
  }),
  gap: object({ epoch: integer, cluster, fromSerial: integer }),
  checksums: object({ identity: name, appliedThrough: integer, objects: integer, checksum: digest }),
  damage: object({ events: listOf(damage) }),
  snapshotTaken: object({
    identity: name,
    slot: integer,
    digest,
    bytes: integer,
    manifestBytes: integer,
    forJoin: optional(oneOf(...JOIN_SNAPSHOT_STATES)),
    erasures: optional(integer),
  }),
  erasurePlanned: object({ name, identity: name, plan: (value) => value instanceof Uint8Array }),
  askErasureRoots: object({ first: integer }),
  // To state replicas.
  fetchChanges: object({ digests, requestIds: digests, parentsOf: optional(digest) }),
  parents: object({ digest, parents: listOf(orNull(digest), PARENTS_MAX) }),
  fetchSnapshotBytes: object({ slot: integer, offset: integer, length: integer }),
  snapshotBytes: object({ slot: integer, offset: integer, bytes: (value) => value instanceof Uint8Array }),
  fetchRecord: object({ digest, versions: optional(references) }),
  // To the configuration manager.
  objectDescription: object({ query: name, object: objectName, versions: listOf(description) }),
  changesDescription: object({ query: name, changes: listOf(changeDescription) }),
  indexAudited: object({
    query: name,
    state: oneOf("begun", "running", "absent", "done"),
    finding: optional(indexFinding),
  }),
  historyRecords: object({ query: name, history: historyRecords }),
};

export const hasShape = (kind: string): boolean => Object.hasOwn(SHAPES, kind);

/** True if every field of the message has the type that its kind requires. */
export const isOfItsShape = (message: { readonly kind: string }): boolean =>
  hasShape(message.kind) && SHAPES[message.kind]?.(message) === true;
