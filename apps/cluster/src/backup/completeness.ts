/**
 * Compares a set of files with their cluster's inventory. `backup`, `backup verify` and `restore` all use this check.
 */
import { fileOfSnapshot } from "@redoubt/shared";
import { decodeSegmentHeader, segmentFileName } from "../adapters/journal/segments/segment-format.ts";
import { scanRecords } from "../adapters/journal/segments/segment-scan.ts";
import { decodeHorizonFile, HORIZON_FILE, snapshotFileName } from "../adapters/journal/snapshot-files.ts";
import { SERVED_FILES } from "../applications/load-application.ts";
import { CHECKPOINT_FILE, SEGMENT_FILE } from "../archive/held-journal.ts";
import { requiredKeys } from "../runtime/identity/keys.ts";
import { type ExpectedJournal, type Inventory, names } from "./inventory.ts";

export interface SavedFile {
  readonly size: number;
  /** Needed only for the last segment of a journal, and for its horizon file. */
  readonly bytes?: Buffer | undefined;
  /** From a segment's header. If it is unknown, only the file's presence is checked. */
  readonly firstRecord?: number | undefined;
}

export type SavedFiles = ReadonlyMap<string, SavedFile>;

export interface Gap {
  readonly journal: ExpectedJournal;
  readonly problem: string;
}

export interface Completeness {
  /** Problems that make a restore impossible. */
  readonly fatal: readonly string[];
  /** Journals that are missing or incomplete. Unless there is a fatal problem, the others can rebuild them. */
  readonly gaps: readonly Gap[];
  readonly warnings: readonly string[];
}

/** @param unreadable why a server's journal could not be read, by server */
export function checkCompleteness(
  inventory: Inventory,
  files: SavedFiles,
  unreadable: ReadonlyMap<string, string> = new Map(),
): Completeness {
  const { cluster, applications, journals } = inventory;
  const keys = requiredKeys(cluster.dataFormat);
  const required = [
    ...keys,
    ...applications.flatMap((hash) =>
      ["manifest.json", ...SERVED_FILES].map((name) => `${names.applications}/${hash}/${name}`),
    ),
  ];
  const fatal = required.filter((name) => !files.has(name)).map((name) => `${name} is missing`);
  fatal.push(...keys.filter((name) => files.get(name)?.size === 0).map((name) => `${name} is empty`));
  const gaps = journals.flatMap((journal): Gap[] => {
    const problem = unreadable.get(journal.server) ?? journalProblem(journal, files);
    return problem === undefined ? [] : [{ journal, problem }];
  });
  const isIntact = (journal: ExpectedJournal): boolean => !gaps.some((gap) => gap.journal === journal);
  const counted = journals.filter(({ report }) => report?.state !== "changing");
  const behind = counted.filter(({ report }) => report !== undefined && report.state !== "complete");
  for (const component of ["state-replica", "state-master"]) {
    const group = counted.filter((journal) => journal.component === component);
    const usable = group.filter((journal) => isIntact(journal) && !behind.includes(journal)).length;
    if (usable * 2 <= group.length)
      fatal.push(
        `only ${usable} of ${group.length} ${component} journals are complete, and a restore needs a majority`,
      );
  }
  const regulators = journals.filter(({ component }) => component === "traffic-regulator");
  const primary = regulators.filter(({ report }) => report !== undefined);
  const hasRegulator = (primary.length > 0 ? primary : regulators).some(isIntact);
  if (!hasRegulator) fatal.push("the journal of the primary traffic regulator is not complete");
  // A server that is just being added, or a standby regulator, copies its journal from the others anyway.
  const matters = ({ journal }: Gap): boolean =>
    journal.component === "traffic-regulator" ? !hasRegulator : counted.includes(journal);
  const warnings = behind.map(({ server }) => `${server} had not caught up with its group when the backup was taken`);
  return { fatal, gaps: gaps.filter(matters), warnings };
}

export const describeGap = ({ journal, problem }: Gap): string => `${journal.server}: ${problem}`;

/** A master or regulator starts from its newest checkpoint. Returns the first record that it needs. */
const coveredByCheckpoint = (entries: readonly string[]): number =>
  entries
    .filter((name) => CHECKPOINT_FILE.test(name))
    .reduce((most, name) => Math.max(most, Number.parseInt(name, 10)), 0);

/** A replica needs its snapshot and every record after it. Returns the first of them, or a problem. */
function coveredByHorizon(folder: string, files: SavedFiles): number | string {
  const saved = files.get(`${folder}/${HORIZON_FILE}`);
  if (!saved) return 0;
  const base = saved.bytes && decodeHorizonFile(saved.bytes);
  if (!base) return `${folder}/${HORIZON_FILE} is damaged`;
  const name = `${folder}/${snapshotFileName(fileOfSnapshot(base.horizon))}`;
  const size = files.get(name)?.size;
  if (size === undefined) return `${name} is missing`;
  return size < base.horizon.bytes ? `${name} is truncated` : base.from;
}

function journalProblem({ component, folder, report }: ExpectedJournal, files: SavedFiles): string | undefined {
  const entries = [...files.keys()].flatMap((name) =>
    name.startsWith(`${folder}/`) ? [name.slice(folder.length + 1)] : [],
  );
  const numbers = new Set(entries.flatMap((name) => SEGMENT_FILE.exec(name)?.[1] ?? []).map(Number));
  if (numbers.size === 0) return `${folder} has no segments`;
  const sorted = [...numbers].sort((left, right) => left - right);
  const last = sorted.at(-1) as number;
  const covered = component === "state-replica" ? coveredByHorizon(folder, files) : coveredByCheckpoint(entries);
  if (typeof covered === "string") return covered;
  const pathOf = (number: number): string => `${folder}/${segmentFileName(number)}`;
  const first = sorted[0] as number;
  const oldest = files.get(pathOf(first)) ?? files.get(pathOf(first).replace(/segment$/, "archive"));
  const firstRecord = oldest?.firstRecord ?? (oldest?.bytes && decodeSegmentHeader(oldest.bytes)?.firstRecord) ?? 1;
  if (first > 1 && firstRecord > covered) return `${pathOf(covered === 0 ? 1 : first - 1)} is missing`;
  for (let number = first; number < last; number++) if (!numbers.has(number)) return `${pathOf(number)} is missing`;
  const bytes = files.get(pathOf(last))?.bytes;
  if (bytes === undefined) return `${pathOf(last + 1)} is missing`;
  const header = decodeSegmentHeader(bytes);
  if (header === undefined) return `${pathOf(last)} has a damaged header`;
  const short = sorted
    .slice(0, -1)
    .find((number) => (files.get(pathOf(number))?.size ?? Infinity) < header.segmentBytes);
  if (short !== undefined) return `${pathOf(short)} is truncated`;
  const empty = entries.find(
    (name) =>
      name.endsWith(".archive") &&
      files.get(`${folder}/${name}`)?.size === 0 &&
      !files.has(`${folder}/${name.replace(".archive", ".segment")}`),
  );
  if (empty !== undefined) return `${folder}/${empty} is empty`;
  const reported = report?.records ?? 0;
  let records = header.firstRecord;
  for (const _record of scanRecords(bytes, header, undefined)) if (++records >= reported) break;
  return records < reported ? `${folder} has ${records} records, but the server reported ${reported}` : undefined;
}
