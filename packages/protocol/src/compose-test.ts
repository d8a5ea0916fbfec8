/** Builds the input of a test from a record and from values that the tester does not store itself. */
import {
  type ChangeRecord,
  type GivenState,
  type GivenStateMessage,
  isLegacy,
  type LoggedAccess,
  RESULTS_OBJECT,
  type RequestId,
  type TicketBody,
  trimOldest,
  type VersionReference,
} from "@redoubt/shared";
import type { AcceptanceTestEffect, TestedRead, TestedWrite } from "./application-port.ts";

export interface VersionSource {
  /** Null: the object is absent; undefined: the source does not have it. */
  bytesOf(reference: VersionReference): string | null | undefined;
}

/** What a worker or a test thread gets under this ticket besides stored objects. */
export const pinnedResults = ({ pin }: TicketBody): TestedRead[] =>
  pin ? [{ object: RESULTS_OBJECT, bytes: pin.results }] : [];

export const isFormer = (record: ChangeRecord): boolean => record.ticket.body.isFormer === true || isLegacy(record);

/** Undefined if the source lacks a version that the record names. */
export function composeTest(
  test: string,
  record: ChangeRecord,
  versions: VersionSource,
  fetched: readonly LoggedAccess[] = [],
): AcceptanceTestEffect | undefined {
  const reads = pinnedResults(record.ticket.body);
  const writes: TestedWrite[] = [];
  for (const read of record.reads) {
    const bytes = versions.bytesOf(read);
    if (bytes === undefined) return undefined;
    reads.push({ object: read.object, bytes });
  }
  for (const { object, parent, bytes } of record.writes) {
    const before = versions.bytesOf({ object, ...parent });
    if (before === undefined) return undefined;
    writes.push({ object, before, after: bytes });
  }
  const { executionServer, requestId, attempt, applicationVersion, operation, principal, now, seed } =
    record.ticket.body;
  const { input, reply } = record;
  const accesses = [
    ...fetched,
    ...record.reads.map(({ object }) => ({ object, mode: "read", granted: true }) as const),
    ...record.writes.map(({ object }) => ({ object, mode: "write", granted: true }) as const),
  ];
  const named = { executionServer, requestId, attempt, applicationVersion, operation, input, principal, now, seed };
  return { kind: "test", test, ...named, reads, writes, accesses, reply, isFormer: isFormer(record) };
}

/** Such runs go one at a time, and the regulator resends a state with its run. */
const STATES_MAX = 4;

/** The states that the regulator has sent for its latest dry runs. */
export class GivenStates {
  readonly #states = new Map<RequestId, GivenState>();

  add({ requestId, state }: GivenStateMessage): void {
    this.#states.set(requestId, state);
    trimOldest(this.#states, STATES_MAX);
  }

  /** The versions in the run's result are made up, so only their names count. */
  of(requestId: RequestId): VersionSource | undefined {
    const state = this.#states.get(requestId);
    const values = new Map(state?.map(({ object, bytes }) => [object, bytes]));
    return state && { bytesOf: ({ object }) => values.get(object) };
  }
}

export const OUTSIDE_GIVEN_STATE = {
  kind: "fail",
  check: "access-template",
  detail: "the result names an object that the run was not given",
} as const;
