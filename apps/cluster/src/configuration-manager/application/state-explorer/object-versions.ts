/**
 * Compares an object's versions across masters and replicas. Masters report what is verified and by whom; replicas
 * report what they store, with C1 computed from the stored bytes. A version that no master has verified is pending
 * while a replica holds it as pending, and invalid once none does.
 */
import type { ObjectDescription, StoredVersionEntry } from "../../links/state-link.ts";
import type { StateVersion } from "./types.ts";

type Described = readonly { readonly server: string; readonly versions: ObjectDescription["versions"] }[];

/** Scrub results for one object. */
export interface Marks {
  readonly of: (server: string, record: number | undefined) => "corrupt" | "repaired" | undefined;
  /** Versions that a server cannot read now. */
  readonly corruptVersions: (server: string) => readonly number[];
}

type Held = ObjectDescription["versions"][number];

const NO_MARKS: Marks = { of: () => undefined, corruptVersions: () => [] };

export function mergeVersions(
  stored: readonly StoredVersionEntry[],
  described: Described,
  marks: Marks = NO_MARKS,
  whyInvalid: (version: Held) => string = () => "",
): StateVersion[] {
  const versions = new Map<string, StateVersion>();
  for (const entry of stored) {
    const { number, epoch, parent, c1, c2, requestId, executionServer, testers, at, attempt, slot, changeDigest } =
      entry;
    versions.set(`${number}.${epoch}`, {
      number,
      epoch,
      parent: parent.number === 0 ? null : { number: parent.number, epoch: parent.epoch },
      status: "verified",
      c1,
      c2,
      requestId,
      executionServer,
      testers: [...testers],
      replicas: [],
      at: new Date(at).toISOString(),
      attempt,
      slot,
      changeDigest,
    });
  }
  const ended = new Set(
    described.flatMap(({ versions: held }) => held.filter(({ status }) => status === "invalid").map(keyOfEnded)),
  );
  const erasures = new Map<StateVersion, number[]>();
  for (const { server, versions: held } of described) {
    for (const version of held) {
      const { number, epoch, c1, requestId, executionServer, record, end } = version;
      // A server can send different versions with one number: an aborted one is not a copy of the verified one.
      const isEnded = version.status !== "verified" && ended.has(keyOfEnded(version));
      const status = isEnded ? "invalid" : version.status;
      const key = isEnded ? keyOfEnded(version) : `${number}.${epoch}`;
      const known = versions.get(key) ?? {
        number,
        epoch,
        parent: null,
        status,
        c1,
        c2: null,
        requestId,
        executionServer,
        testers: [],
        replicas: [],
        at: end ? new Date(end.at).toISOString() : "",
        attempt: null,
        slot: null,
        changeDigest: null,
        ...(isEnded ? { why: whyInvalid(version) } : {}),
      };
      const mark = marks.of(server, record);
      known.replicas.push({ server, c1, ...(mark ? { mark } : {}) });
      versions.set(key, known);
      const erasedAt = erasureTimeOf(version);
      if (erasedAt !== undefined) erasures.set(known, [...(erasures.get(known) ?? []), erasedAt]);
    }
  }
  for (const [version, times] of erasures) {
    const agreed = times.find((time) => 2 * times.filter((each) => each === time).length > version.replicas.length);
    if (agreed !== undefined) version.erasedAt = new Date(agreed).toISOString();
  }
  for (const { server } of described) markUnreadable(versions, server, marks.corruptVersions(server));
  const ascending = [...versions.values()].sort(
    (left, right) => left.number - right.number || left.epoch - right.epoch,
  );
  return fillIn(ascending);
}

/** A replica may send any number. */
export function erasureTimeOf({ erasedAt }: Held): number | undefined {
  return erasedAt === undefined || Number.isNaN(new Date(erasedAt).getTime()) ? undefined : erasedAt;
}

const keyOfEnded = ({ number, epoch, c1 }: Held): string => `${number}.${epoch} ${c1}`;

/** A replica reads versions newest first and stops at a corrupt one, so older versions are unread, not missing. */
function markUnreadable(versions: ReadonlyMap<string, StateVersion>, server: string, corrupt: readonly number[]): void {
  if (corrupt.length === 0) return;
  const newest = Math.max(...corrupt);
  for (const { number, status, replicas } of versions.values()) {
    if (status !== "verified" || number > newest || replicas.some((copy) => copy.server === server)) continue;
    replicas.push({ server, c1: "", mark: corrupt.includes(number) ? "corrupt" : "unread" });
  }
}

/** A version that only replicas know has no time or parent. Its parent is the preceding verified version. */
function fillIn(versions: readonly StateVersion[]): StateVersion[] {
  let previous: StateVersion | undefined;
  return versions.map((version) => {
    const parent =
      version.parent ?? (version.number > 1 && previous ? { number: previous.number, epoch: previous.epoch } : null);
    const complete = { ...version, parent, at: version.at === "" ? new Date().toISOString() : version.at };
    if (version.status === "verified") previous = version;
    return complete;
  });
}
