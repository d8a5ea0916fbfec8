/**
 * The change record that an acceptance test judges, and the test's result. The trusted side (replica, acceptance test
 * server or simulator) builds it from its own storage. Values are JSON; null means that the object does not exist.
 */

/** An object the execution read, with the value of the version it named. */
export interface RecordedRead {
  readonly object: string;
  readonly value: unknown;
  /** The stored schema version; defaults to that of the application version that runs the test. */
  readonly schema?: number;
}

/** An object the execution wrote: the value before (null: absent) and after. */
export interface RecordedWrite {
  readonly object: string;
  readonly before: unknown;
  /** The stored schema versions; default to that of the application version that runs the test. */
  readonly beforeSchema?: number;
  readonly after: unknown;
  readonly afterSchema?: number;
}

/** An object the execution server asked for, or named in its change, as the state replica logged it. */
export interface RecordedAccess {
  readonly object: string;
  readonly mode: "fetch" | "read" | "write";
  readonly granted: boolean;
}

export interface AcceptanceRecord {
  readonly operation: string;
  /** Content address of the application bundle the ticket names. */
  readonly applicationVersion: string;
  readonly input: unknown;
  readonly principal: string;
  /** Admission time, milliseconds since 1970. */
  readonly now: number;
  /** The ticket's seed, from which `$new` and `id(label)` are derived. */
  readonly seed?: string;
  readonly reads: readonly RecordedRead[];
  readonly writes: readonly RecordedWrite[];
  /** Absent when the access log was lost, which is not a failure. */
  readonly accesses?: readonly RecordedAccess[];
  /** Another application version may have made the change, so its writes are upgraded like its reads. */
  readonly isPast?: boolean;
  /** A handler produced this result, but it met a conflict. It has no index writes, and the caller checks its invariants. */
  readonly isWanted?: boolean;
  readonly reply: { readonly status: number; readonly body: unknown };
}

/** Outcome of an acceptance test. `check` is a stable name, `detail` a message for administrators. */
export type AcceptanceOutcome =
  /** A test thread adds `determined` on request: the objects whose new values the test dictated. */
  | {
      readonly pass: true;
      readonly determined?: readonly string[];
      /** It violates a policy that only reports. */
      readonly reported?: Violation;
      /** It was refused as if an object of this type were absent, because its caller may not read it. */
      readonly unreadable?: string;
    }
  | { readonly pass: false; readonly check: string; readonly detail: string };

export interface OperationResult {
  readonly reply: { readonly status: number; readonly body: unknown };
  /** Objects read, in the order of first reading. */
  readonly reads: readonly string[];
  /** New values, in the order of first writing; empty after a refusal. */
  readonly writes: readonly Write[];
}

export interface Violation {
  /** `type.action`, or the name of an invariant across objects. */
  readonly rule: string;
  /** It names the rule, the caller and the object, and quotes no value. */
  readonly detail: string;
}

/** What is noted for administrators about a request that passes. */
export interface PolicyNotes {
  /** Its first violation of a policy that only reports. */
  reported?: Violation;
  /** It was refused as if an object of this type were absent, because its caller may not read it. */
  unreadable?: string;
}

/** The new value of an object; null deletes it. */
export interface Write {
  readonly object: string;
  readonly value: unknown;
}

/** The values that a change found, of the objects that it read or wrote. */
export function valuesBefore({ reads, writes }: AcceptanceRecord): Map<string, unknown> {
  const values = new Map(reads.map(({ object, value }) => [object, value]));
  for (const { object, before } of writes) values.set(object, before);
  return values;
}

/** The record of a request that has read all of the change's objects, and has not written yet. */
export const beforeWrites = (record: AcceptanceRecord): AcceptanceRecord => ({
  ...record,
  reads: [...record.reads, ...record.writes.map(({ object, before }) => ({ object, value: before }))],
  writes: [],
});
