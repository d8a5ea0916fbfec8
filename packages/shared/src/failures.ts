/**
 * Failures that trusted code can decide alone (docs/internals/protocol.md §3). An execution server reports one as the reply of
 * an entry without writes, and testers verify it like any other result.
 */
import { canonicalJson } from "./encoding/canonical-json.ts";

export const CONFLICT_KINDS = ["key", "unique", "overlap", "transition", "immutable", "predicate"] as const;
export type ConflictKind = (typeof CONFLICT_KINDS)[number];

/** A rule of an object type that a request's writes would break. */
export interface Conflict {
  readonly kind: ConflictKind;
  readonly objectType: string;
  /** `key`, the name of a unique entry, or that of an invariant. */
  readonly name: string;
}

export const isDuplicate = ({ kind }: Conflict): boolean => kind === "key" || kind === "unique";

/** `detail` is the execution server's text. It is for developers, and no tester verifies it. */
export type Failure =
  | { readonly kind: "conflict"; readonly conflict: Conflict; readonly detail: string }
  | { readonly kind: "limit"; readonly detail: string }
  /** `check` is `thrown`, {@link POLICY_CHECK}, or the check that the result of trusted code fails. */
  | { readonly kind: "bug"; readonly check: string; readonly detail: string };

/** Fails if a request violates a policy or an invariant across objects. */
export const POLICY_CHECK = "policy";

/** The operation's own code let in what a policy forbids. Testers verify the detail of such a failure too. */
export const isViolation = (failure: Failure): boolean => failure.kind === "bug" && failure.check === POLICY_CHECK;

/** A request that passed only because a policy is not enforced yet, or else the latest of those in `unreadable`. */
export interface PolicyReport {
  /** `type.action` */
  readonly rule: string;
  readonly operation: string;
  readonly applicationVersion: string;
  readonly requestId: string;
  readonly detail: string;
  /** Requests that were refused as if an object were absent. Several testers see each, so the manager counts their IDs. */
  readonly unreadable?: { readonly ids: readonly string[]; readonly caller: string } | undefined;
}

/** Requests for unreadable objects that one tester reports at a time, about every second. @limit Administration */
export const UNREADABLE_IDS_MAX = 1_000;
export const UNREADABLE_ID_DIGITS = 12;

/** Rules in one health report. */
export const POLICY_REPORTS_MAX = 32;

/** A handler's result without its index writes, as it would have been sent. */
export interface WantedResult {
  readonly reply: string;
  readonly writes: readonly { readonly object: string; readonly value: string }[];
}

export type FailureEntry = Failure & {
  /** Absent if no handler ran. Testers then compute the result themselves. */
  readonly wanted?: WantedResult | undefined;
  /** The request must not get an outcome, so that it can run again. Testers fail the entry with {@link confirmedBug}. */
  readonly isOpen?: true | undefined;
};

export const FAILURE_DETAIL_MAX = 2_000;
const NAME_MAX = 256;

/** What history shows of such an entry. The regulator composes the client's response. */
const REPLIES = {
  conflict: { status: 409, body: { title: "The request would store a duplicate or violate an invariant" } },
  limit: { status: 422, body: { title: "The request exceeds a limit of the service" } },
  bug: { status: 500, body: { title: "The application failed on this request" } },
} as const;

/** The text of the entry's reply. */
export const failureReply = (entry: FailureEntry): string =>
  canonicalJson({ ...REPLIES[entry.kind], failure: withKnownFields(entry) });

function withKnownFields(entry: FailureEntry): FailureEntry {
  const { wanted, isOpen } = entry;
  const detail = entry.detail.slice(0, FAILURE_DETAIL_MAX);
  const writes = wanted?.writes.map(({ object, value }) => ({ object, value }));
  const evidence = wanted && writes && { wanted: { reply: wanted.reply, writes } };
  if (entry.kind === "bug") {
    const check = entry.check.slice(0, NAME_MAX);
    return { kind: "bug", check, detail, ...(isOpen && { isOpen: true }), ...(isViolation(entry) && evidence) };
  }
  if (entry.kind === "limit") return { kind: "limit", detail, ...evidence };
  const { kind, objectType, name } = entry.conflict;
  return { kind: "conflict", conflict: { kind, objectType, name }, detail, ...evidence };
}

/** Undefined unless the text is exactly a {@link failureReply}. */
export function failureIn(reply: string): FailureEntry | undefined {
  if (reply.endsWith('"status":200}') || !reply.includes('"},"failure":{')) return undefined;
  try {
    const entry = readFailure((JSON.parse(reply) as Fields).failure);
    return entry && failureReply(entry) === reply ? entry : undefined;
  } catch {
    return undefined;
  }
}

type Fields = Readonly<Record<string, unknown>>;

const isText = (value: unknown): value is string => typeof value === "string";
const isName = (value: unknown): boolean => isText(value) && value.length <= NAME_MAX;

function isWanted({ reply, writes }: Fields): boolean {
  return isText(reply) && Array.isArray(writes) && writes.every((each) => isText(each?.object) && isText(each.value));
}

const isConflict = ({ kind, objectType, name }: Fields): boolean =>
  CONFLICT_KINDS.some((each) => each === kind) && isName(objectType) && isName(name);

/** Validates a value from an untrusted process, and copies it. */
export function readFailure(value: unknown): FailureEntry | undefined {
  const { kind, detail, conflict, check, wanted } = Object(value) as Fields;
  const isKnown =
    kind === "conflict" ? isConflict(Object(conflict)) : kind === "bug" ? isText(check) : kind === "limit";
  const isValid = isKnown && isText(detail) && (wanted === undefined || isWanted(Object(wanted)));
  return isValid ? withKnownFields(value as FailureEntry) : undefined;
}

const CONFIRMED_BUG = "$bug:";

/** The check with which testers fail an open entry whose bug they have reproduced. */
export const confirmedBug = (check: string): string => CONFIRMED_BUG + check;

/** The check in a {@link confirmedBug}; undefined for any other. */
export const bugIn = (check: string): string | undefined =>
  check.startsWith(CONFIRMED_BUG) ? check.slice(CONFIRMED_BUG.length) : undefined;
