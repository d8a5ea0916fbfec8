/** Converts a regulator's checkpoint of data format 18 or earlier, which may lack whatever a later format added. */
import { ByteReader, ByteWriter } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { computeRequestId } from "../../digests.ts";
import { type CautionState, type Pending, readEntries, type SmallState, writeEntries } from "../checkpoint.ts";
import { FIRST_GENERATION, KeyIndex, type LaterRun, LaterRuns, type MalformedEntry } from "../logs/index.ts";

export function convertCheckpoint(hasher: Hasher, [main, memory, ...keyTables]: readonly Uint8Array[]): Uint8Array[] {
  const reader = new ByteReader(main as Uint8Array);
  const writer = new ByteWriter().text(reader.text()).integer(reader.integer());
  const small = JSON.parse(reader.text()) as Partial<SmallState>;
  const pending = readEntries<Pending>(reader);
  const verified = readEntries<Pick<LaterRun, "requestId">>(reader);
  const malformed = readEntries<MalformedEntry>(reader);
  reader.end();
  const { held = [], resends = [], seeds = FIRST_GENERATION, learning = { signatures: [], reports: [] } } = small;
  const logged = [...pending.map(({ record }) => record), ...verified, ...malformed, ...held];
  const laterRuns = small.laterRuns ?? linkRuns(hasher, malformed, logged, keyTables);
  writer.text(JSON.stringify({ ...small, held, laterRuns, resends, seeds, learning }));
  writeEntries(writer, pending);
  writer.list(verified, (entry) => writer.text(JSON.stringify([entry])));
  writeEntries(writer, malformed);
  return [writer.finish(), convertCaution(memory as Uint8Array), ...keyTables];
}

/** Up to format 17, the logs have the runs of rejected requests, under plain IDs, but no links to them. */
function linkRuns(
  hasher: Hasher,
  rejected: readonly MalformedEntry[],
  logged: readonly Pick<LaterRun, "requestId">[],
  keyTables: readonly Uint8Array[],
): LaterRun[] {
  const known = new Set(logged.map(({ requestId }) => requestId));
  const [runs, evicted] = [new LaterRuns(hasher), new KeyIndex(hasher, 0)];
  evicted.restore(keyTables);
  return rejected.flatMap((entry) => {
    const { requestId, clientId, operation, inputDigest } = entry;
    const key = runs.keyOfRun(entry);
    const runsAs = computeRequestId(hasher, clientId, key, operation, inputDigest);
    const hasRun = known.has(runsAs) || evicted.useOf({ clientId, key, requestId: runsAs }) === "same-request";
    return hasRun ? [{ requestId, clientId, runsAs }] : [];
  });
}

function convertCaution(memory: Uint8Array): Uint8Array {
  const reader = new ByteReader(memory);
  const { versions, learning, ...others } = JSON.parse(reader.text()) as Partial<CautionState>;
  // Callers and examples whose age was not recorded count as old.
  const verified = (learning?.standings.verified ?? []).map(([principal, count, since]) => [
    principal,
    count,
    since ?? 0,
  ]);
  const firstAt = learning?.standings.firstAt ?? (verified.length > 0 ? 0 : undefined);
  const standings = { distrusted: [], addresses: [], ...learning?.standings, verified, firstAt };
  const sample = (learning?.sample ?? []).map(([operation, principal, { examples, ...share }]) => [
    operation,
    principal,
    { ...share, examples: examples.map((example) => ({ ...example, at: example.at ?? 0 })) },
  ]);
  const caution = {
    assignments: [],
    inputs: [],
    failed: [],
    ...others,
    versions: { done: [], ...versions },
    learning: { hits: [], ...learning, standings, sample },
  };
  return new ByteWriter().text(JSON.stringify(caution)).raw(memory.subarray(reader.offset)).finish();
}
