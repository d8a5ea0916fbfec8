/** The form in which changes travel to a test thread: as stored text, with handles in place of versions. */
import { type ContractJson, operationOf, type StoredRead, type StoredRecord } from "@redoubt/application/internal";
import { wantsMismatch } from "@redoubt/shared";
import type { ReceivedVersions, SentVersions, VersionHandle, VersionUpdate } from "./thread-versions.ts";

export interface PostedTest extends Omit<StoredRecord, "reads" | "writes"> {
  readonly reads: readonly VersionHandle[];
  /** The version before and the version after each write, in turn. */
  readonly writes: readonly VersionHandle[];
  /** Set for a derived read, whose reply is to be computed. */
  readonly results?: StoredRead["results"];
  readonly policy?: StoredRead["policy"];
  readonly quotesValues?: boolean;
  /** The host will look for leaks. */
  readonly listsDetermined?: boolean;
}

export interface PostedTests {
  readonly tests: readonly PostedTest[];
  readonly versions: VersionUpdate;
}

export function postedTest(
  contract: ContractJson,
  stored: StoredRecord & { readonly requestId?: string },
  sent: SentVersions,
): PostedTest {
  const { operation, applicationVersion, input, principal, now, seed, reply } = stored;
  const reads = stored.reads.map(({ object, bytes }) => sent.handleOf(object, bytes));
  const writes: VersionHandle[] = [];
  for (const { object, before, after } of stored.writes)
    writes.push(sent.handleOf(object, before), sent.handleOf(object, after));
  // The test of a scoped operation looks only for denied accesses.
  const accesses = operationOf(contract, operation)?.scoped
    ? stored.accesses?.filter(({ granted }) => !granted)
    : stored.accesses;
  const posted = { operation, applicationVersion, input, principal, now, seed, reply, reads, writes, accesses };
  if (stored.requestId && wantsMismatch(stored.requestId)) return Object.assign(posted, { quotesValues: true });
  return stored.isPast ? Object.assign(posted, { isPast: true }) : posted;
}

export function storedRecordOf(posted: PostedTest, received: ReceivedVersions): StoredRecord {
  const writes: StoredRecord["writes"][number][] = [];
  for (let at = 0; at < posted.writes.length; at += 2) {
    const { object, bytes: before } = received.of(posted.writes[at] as VersionHandle);
    writes.push({ object, before, after: received.of(posted.writes[at + 1] as VersionHandle).bytes as string });
  }
  return { ...posted, reads: posted.reads.map(received.of), writes };
}
