/** `redoubt history retention`: limits on the history that a cluster keeps, and the growth of its disks. */
import { describeTask, formatBytes, formatDuration, parseBytes, parseDuration } from "@redoubt/shared";
import { type Command, InvalidArgumentError } from "commander";
import { type Administration, apiOf } from "../../administration.ts";
import { localPath } from "../../arguments/paths.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, subcommand, withCommonOptions } from "../shared-options.ts";

type Overview = Awaited<ReturnType<Administration["retention"]["show"]["query"]>>;
type Change = Parameters<Administration["retention"]["set"]["mutate"]>[0];

interface SetOptions extends CommonOptions {
  /** 0: no limit. */
  readonly maxAge?: number;
  readonly maxSize?: number;
  readonly archive?: string | false;
}

function limitOf(text: string, parse: (text: string) => number | undefined, expected: string): number {
  if (text === "none") return 0;
  const value = parse(text) ?? 0;
  if (value > 0 && Number.isSafeInteger(value)) return value;
  throw new InvalidArgumentError(`expected ${expected}, or none`);
}

export const ageLimit = (text: string): number => limitOf(text, parseDuration, "an age such as 36h or 90d");
export const sizeLimit = (text: string): number =>
  limitOf(text.toLowerCase(), parseBytes, "a size such as 500MiB, 20GiB or 1TB");

export function registerRetention(parent: Command): void {
  const retention = parent.command("retention").description("limit the history that the cluster keeps");
  withCommonOptions(
    retention
      .command("show", { isDefault: true })
      .description("show the policy, the horizon, and how fast the disks fill"),
  ).action(async (options: CommonOptions) => show(await apiOf(options.data).retention.show.query(), options));
  subcommand(retention, "set", "drop history that exceeds either limit, for good; what is not given stays as it is")
    .option("--max-age <duration>", "age of history, such as 90d, or none", ageLimit)
    .option("--max-size <size>", "size of each replica's uncompressed history, such as 20GiB, or none", sizeLimit)
    .option(
      "--archive <dir>",
      "move dropped segments to this folder, which must exist on each replica's host",
      localPath,
    )
    .option("--no-archive", "delete dropped segments, also those that still wait to be archived")
    .action(({ maxAge, maxSize, archive, ...options }: SetOptions) => {
      const change: Change = {
        ...(maxAge !== undefined && { maxAgeMs: maxAge || null }),
        ...(maxSize !== undefined && { maxBytes: maxSize || null }),
        ...(archive !== undefined && { archiveFolder: archive || null }),
      };
      if (Object.keys(change).length === 0)
        throw new CommandFailure("expected --max-age, --max-size, --archive or --no-archive", 2);
      return set(change, options);
    });
  subcommand(retention, "off", "remove both limits; dropped history does not come back").action(
    (options: CommonOptions) => set({ maxAgeMs: null, maxBytes: null }, options),
  );
}

const set = async (change: Change, options: CommonOptions): Promise<void> =>
  show(await apiOf(options.data).retention.set.mutate(change), options);

const size = (bytes: number | null): string => (bytes === null ? "–" : formatBytes(bytes));

function describeLimits({ maxAgeMs, maxBytes }: Overview["policy"]): string {
  const limits = [
    ...(maxAgeMs === null ? [] : [`older than ${formatDuration(maxAgeMs)}`]),
    ...(maxBytes === null ? [] : [`beyond ${formatBytes(maxBytes)} per replica`]),
  ];
  return limits.length === 0 ? "off; all new history is kept" : `history ${limits.join(" or ")} is dropped`;
}

function describeErasure({ erasedWithinMs, erasureDelayMs, hold, problem }: Overview): string {
  if (!erasedWithinMs && !erasureDelayMs) return "no bound without an age limit or erasureDelayMs";
  if (!erasedWithinMs)
    return `deleted accounts and sensitive objects are erased after ${formatDuration(erasureDelayMs ?? 0)}; see redoubt erasure waiting`;
  const bound = `deleted and replaced values leave all live files within ${formatDuration(erasedWithinMs)}`;
  return `${bound}${hold || problem ? ", but that is delayed now" : ""}; backups and archives keep them`;
}

function describeGrowth({ bytesPerDay, measuredMs }: Overview["disks"][number]): string {
  if (bytesPerDay === null) return "not measured yet";
  return `${bytesPerDay > 0 ? `${formatBytes(bytesPerDay)} a day` : "none"} (last ${formatDuration(measuredMs)})`;
}

function show(overview: Overview, { json }: CommonOptions): void {
  if (json) {
    printJson(overview);
    return;
  }
  const { policy, horizon, movingTo, hold, problem, replicas, disks } = overview;
  print(`retention: ${describeLimits(policy)}`);
  print(`archive:   ${policy.archiveFolder ?? "none"}`);
  print(`erasure:   ${describeErasure(overview)}`);
  const isDropped = replicas.some(({ horizonSlot }) => horizonSlot);
  const place = horizon
    ? `${horizon.at} (slot ${horizon.slot})`
    : isDropped
      ? "not known yet"
      : "none; nothing was dropped";
  print(`horizon:   ${place}${movingTo === null ? "" : `; moving to slot ${movingTo}`}`);
  for (const { progress } of replicas) if (progress) print(describeTask(progress));
  if (hold !== null) print(`History is kept beyond its limit. ${hold.text}`);
  if (problem !== null) print(`problem: ${problem}`);
  for (const each of replicas) if (each.problem !== null) print(`problem: ${each.server}: ${each.problem}`);
  print("");
  printTable(
    ["replica", "history", "snapshot", "segments to archive"],
    replicas.map((each) => [
      each.server,
      size(each.historyBytes),
      size(each.snapshotBytes),
      each.unarchivedSegments ?? "–",
    ]),
  );
  print("");
  printTable(
    ["disk of", "used", "free", "growth", "days until full"],
    disks.map((disk) => [
      disk.nodes.join(", "),
      size(disk.usedBytes),
      size(disk.freeBytes),
      describeGrowth(disk),
      disk.daysUntilFull ?? "–",
    ]),
  );
}
