/** `redoubt backup` and `redoubt restore`: create, verify, schedule and restore backups. */
import {
  formatDuration,
  isUrl,
  parseS3Url,
  S3_URL_EXPECTED,
  type S3Access,
  shellWord,
  timeLeftClause,
} from "@redoubt/shared";
import { Argument, type Command, InvalidArgumentError, Option } from "commander";
import { type Administration, apiOf } from "../../administration.ts";
import { localPath, pathOrS3Url, pathOrS3Version } from "../../arguments/paths.ts";
import { readLastingS3Access } from "../../env.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printAdvice, printJson, printTable } from "../../output.ts";
import {
  type CommonOptions,
  duration,
  subcommand,
  wholeNumber,
  withCommonOptions,
  withDatabases,
} from "../shared-options.ts";
import { launch, whenInterrupted } from "./up.ts";

const KEEP_DEFAULT = 7;
const BACKUP_TO_READ =
  "the backup: a path, its s3:// URL with an optional ?versionId=ID, or that of a folder for its newest backup";
const WITHOUT_STORES = "leave out the servers' stores: smaller, but a restored cluster first replays its history";
const UNENCRYPTED = "upload to a bucket without --key-file, so that whoever can read it has all keys and data";
const REVOKED = "keep client keys, API tokens and console passwords, although some may have been revoked since";
const PARTS = ["manager", "auth", "keys"];
const AFTER_PARTS = "A running cluster recovers within seconds; start a stopped one with redoubt up.";

type BackupStatus = Awaited<ReturnType<Administration["backups"]["show"]["query"]>>;
type NewSchedule = NonNullable<BackupStatus["schedule"]> & { readonly s3?: S3Access };

/** What the launcher's three commands have in common. */
interface Outcome {
  readonly moment: string;
  readonly warnings: readonly string[];
}

interface Saved extends Outcome {
  readonly file: string;
  readonly cluster: string;
  readonly bytes: number;
  readonly isEncrypted: boolean;
}

interface Verified extends Saved {
  readonly journals: readonly string[];
  readonly databases: readonly string[];
  readonly rows: number;
}

interface BucketListing {
  readonly backups: readonly { file: string; uploadedAt: string; bytes: number; state: string }[];
}

interface FileOptions extends CommonOptions {
  readonly keyFile?: string;
  readonly allowUnencrypted?: boolean;
  readonly allowRevokedCredentials?: boolean;
  readonly allowDegraded?: boolean;
  readonly withoutStores?: boolean;
  readonly portBase?: number;
  readonly postgres?: string;
  readonly only?: readonly string[];
  readonly database?: Record<string, string>;
}

interface ScheduleOptions extends CommonOptions {
  readonly every?: number;
  readonly at?: string;
  readonly folder?: string;
  readonly keep: number;
  readonly keyFile?: string;
  readonly withoutStores?: boolean;
  readonly allowUnencrypted?: boolean;
  readonly off?: boolean;
}

const megabytes = (bytes: number): string => `${(bytes / 1_000_000).toFixed(1)} MB`;

function partList(text: string): string[] {
  const parts = [...new Set(text.split(","))];
  if (parts.every((part) => PARTS.includes(part))) return parts;
  throw new InvalidArgumentError(`expected some of ${PARTS.join(", ")}, separated by commas`);
}

function timeOfDay(text: string): string {
  if (!/^([01]?\d|2[0-3]):[0-5]\d$/.test(text)) throw new InvalidArgumentError("expected a time of day such as 02:30");
  return text.padStart(5, "0");
}

async function run<Result extends Outcome>(
  command: string,
  file: string,
  options: FileOptions,
  describe: (result: Result) => string,
): Promise<void> {
  const { data, json, keyFile, withoutStores, portBase, database, postgres, only } = options;
  const { allowDegraded: allowsDegraded, allowUnencrypted, allowRevokedCredentials } = options;
  const allowed = { allowsDegraded, allowUnencrypted, allowRevokedCredentials };
  const request = { command, data, file, keyFile, withoutStores, portBase, only, ...allowed };
  const result = (await launch(request, whenInterrupted(), { database, postgres })) as Result;
  for (const warning of result.warnings) note(`warning: ${warning}`);
  if (json) printJson(result);
  else printAdvice(describe(result));
}

export function registerBackup(program: Command): void {
  const backup = program
    .command("backup")
    .description("create, verify and schedule backups")
    .addHelpText("after", "\n`backup FILE` is short for `backup create FILE`.");
  withCommonOptions(
    backup
      .command("create", { isDefault: true })
      .description("back up a running or stopped cluster into one file, which contains its secrets")
      .argument("<file>", "file to create: a path or s3://BUCKET/PATH", pathOrS3Url)
      .option("--key-file <file>", "encrypt the backup with the key in this file", localPath)
      .option("--allow-unencrypted", UNENCRYPTED)
      .option("--without-stores", WITHOUT_STORES)
      .option(
        "--allow-degraded",
        "accept the loss of a minority of the journals, or of the manager's or login database",
      ),
  ).action((file: string, options: FileOptions) => run("backup", file, options, describeSaved));
  subcommand(backup, "verify", "check that a backup is undamaged and complete; exit 1 if it is not")
    .argument("<file>", BACKUP_TO_READ, pathOrS3Version)
    .option("--key-file <file>", "the key of an encrypted backup", localPath)
    .action((file: string, options: FileOptions) => run("verify", file, options, describeVerified));
  registerSchedule(backup);
  // Not a verb of `backup`, which takes any other word as the name of a file to create.
  withCommonOptions(
    withDatabases(program.command("restore"))
      .description("restore a backup into a new or empty data folder")
      .argument("<file>", BACKUP_TO_READ, pathOrS3Version)
      .option("--key-file <file>", "the key of an encrypted backup", localPath)
      .option("--allow-revoked-credentials", REVOKED)
      .option("--port-base <n>", "first of the cluster's 100 ports (default: as in the backup)", wholeNumber(0))
      .addOption(
        new Option("--only <parts>", `put only these back into an existing cluster: ${PARTS.join(", ")}`)
          .argParser(partList)
          .conflicts(["portBase", "postgres", "database"]),
      ),
  ).action((file: string, options: FileOptions) =>
    run("restore", file, options, options.only ? describeParts(options.only) : describeRestored),
  );
}

export function registerDatabase(parent: Command): void {
  const database = parent.command("database").description("recover the manager's or the login database");
  subcommand(database, "accept", "use an empty or older database that the cluster refuses, and give up what it lacks")
    .addArgument(new Argument("<name>", "the database").choices(["manager", "auth"]))
    .option("--allow-revoked-credentials", REVOKED)
    .action((name: string, options: FileOptions) =>
      run("accept", "", { ...options, only: [name] }, () => `accepted the database ${name}\n${AFTER_PARTS}`),
    );
}

const describeSaved = ({ file, bytes, moment, isEncrypted }: Saved): string =>
  `saved and verified ${file} (${megabytes(bytes)}): everything acknowledged before ${moment}
${isEncrypted ? "It is encrypted and cannot be restored without the key file." : `It is not encrypted and contains the cluster's keys and passwords${isUrl(file) ? "" : "; only you can read it (0600)"}.`}`;

const describeVerified = ({ file, cluster, moment, journals, databases, rows }: Verified): string =>
  `${file} is a valid backup of ${cluster} at ${moment}: ${journals.length} journals, ${databases.length} databases, ${rows} rows`;

const describeRestored = ({ data, moment }: Outcome & { readonly data: string }): string =>
  `restored the state of ${moment} into ${data}
Never let the restored and the original cluster serve the same clients. A backup schedule is not restored: set it again.
Start the cluster with: redoubt up --data ${shellWord(data)}`;

const describeParts =
  (parts: readonly string[]) =>
  ({ moment }: Outcome): string =>
    `restored ${parts.join(", ")} from the backup of ${moment}; the application's data is unchanged\n${AFTER_PARTS}`;

function registerSchedule(backup: Command): void {
  subcommand(backup, "schedule", "back up regularly, starting now; replaces the previous schedule")
    .addOption(new Option("--every <duration>", "interval, such as 30m, 6h or 1d").argParser(duration).conflicts("at"))
    .option("--at <hh:mm>", "every day at this time, in UTC", timeOfDay)
    .option(
      "--folder <dir>",
      "where the backups are stored: a folder, created if missing, or s3://BUCKET/PATH",
      pathOrS3Url,
    )
    .option("--keep <n>", "number of backups to keep", wholeNumber(1, 1_000), KEEP_DEFAULT)
    .option("--key-file <file>", "encrypt the backups with the key in this file", localPath)
    .option("--allow-unencrypted", UNENCRYPTED)
    .option("--without-stores", WITHOUT_STORES)
    .addOption(
      new Option("--off", "stop scheduled backups; existing files stay").conflicts([
        "every",
        "at",
        "folder",
        "keyFile",
        "withoutStores",
        "allowUnencrypted",
      ]),
    )
    .action(async (options: ScheduleOptions) => {
      const schedule = options.off ? null : scheduleOf(options);
      show(await apiOf(options.data).backups.setSchedule.mutate(schedule), options);
    });
  subcommand(backup, "allow", "let administrators schedule backups to this folder in the console")
    .argument("<dir>", "a folder, created if missing", pathOrS3Url)
    .option("--key-file <file>", "encrypt the backups there with the key in this file", localPath)
    .addOption(new Option("--off", "withdraw the permission").conflicts("keyFile"))
    .action(async (folder: string, options: CommonOptions & Pick<ScheduleOptions, "keyFile" | "off">) => {
      const destination = { folder, keyFile: options.keyFile ?? null, isAllowed: !options.off };
      show(await apiOf(options.data).backups.allow.mutate(destination), options);
    });
  subcommand(backup, "list", "show the schedule and the most recent backups, or what a bucket holds")
    .argument("[bucket]", "s3://BUCKET/PATH: list this folder with its deleted backups; needs no cluster")
    .action(async (bucket: string | undefined, options: CommonOptions) =>
      bucket === undefined
        ? show(await apiOf(options.data).backups.show.query(), options)
        : listBucket(bucket, options),
    );
}

async function listBucket(
  folder: string,
  { data, json, url }: CommonOptions & { readonly url?: string },
): Promise<void> {
  if (!parseS3Url(folder)) throw new CommandFailure(`bucket: ${S3_URL_EXPECTED}`, 2);
  if (url !== undefined) throw new CommandFailure("--url: a bucket is listed from this machine, so omit it", 2);
  const listing = (await launch({ command: "list", data, file: folder }, whenInterrupted())) as BucketListing;
  if (json) printJson(listing);
  else if (listing.backups.length === 0) print(`no backups were found in ${folder}`);
  // Not a table, whose cells may be wrapped: each name must be copied whole.
  else
    for (const { uploadedAt, bytes, state, file } of listing.backups)
      print(`${uploadedAt}  ${megabytes(bytes).padStart(11)}  ${state.padEnd(11)}  ${shellWord(file)}`);
}

function scheduleOf({
  every,
  at,
  folder,
  keep,
  keyFile,
  withoutStores,
  allowUnencrypted,
}: ScheduleOptions): NewSchedule {
  if (folder === undefined || (every === undefined && at === undefined))
    throw new CommandFailure("expected --folder with --every or --at, or else --off", 2);
  if (every !== undefined && every < 60_000) throw new CommandFailure("--every: expected at least 1m", 2);
  const intervalSeconds = every === undefined ? null : every / 1_000;
  const schedule = {
    folder,
    keep,
    intervalSeconds,
    dailyAt: at ?? null,
    keyFile: keyFile ?? null,
    ...(withoutStores && { withoutStores }),
    ...(allowUnencrypted && { allowUnencrypted }),
  };
  return isUrl(folder) ? { ...schedule, folder: folder.replace(/\/$/, ""), s3: readLastingS3Access() } : schedule;
}

/** The lines that `redoubt status` prints too. */
export function describeBackups(
  summary:
    | Pick<BackupStatus, "lastGoodAt" | "ageSeconds" | "nextAt" | "isRunning" | "isOverdue" | "failure">
    | undefined,
): string {
  if (summary === undefined) return "last good backup: none; no schedule";
  const { lastGoodAt, ageSeconds, nextAt, isRunning, isOverdue, failure } = summary;
  const last = ageSeconds === null ? "none" : `${formatDuration(Math.max(1, ageSeconds) * 1_000)} ago (${lastGoodAt})`;
  const next = isRunning ? "a backup is running" : nextAt === null ? "no schedule" : `next at ${nextAt}`;
  return [
    `last good backup: ${last}; ${next}`,
    ...(isOverdue ? ["the scheduled backup is OVERDUE"] : []),
    ...(failure === null ? [] : [`the last scheduled backup FAILED: ${failure}`]),
  ].join("\n");
}

function show(status: BackupStatus, { json }: CommonOptions): void {
  if (json) {
    printJson(status);
    return;
  }
  const { schedule, history, missing, progress } = status;
  if (schedule !== null) {
    const { intervalSeconds, dailyAt, folder, keep, keyFile, withoutStores } = schedule;
    const when =
      intervalSeconds === null ? `daily at ${dailyAt} UTC` : `every ${formatDuration(intervalSeconds * 1_000)}`;
    print(
      `schedule: ${when} into ${folder}, keeping ${keep}, ${keyFile ? `encrypted with ${keyFile}` : "not encrypted"}${withoutStores ? ", without stores" : ""}`,
    );
  }
  for (const { folder, keyFile } of status.destinations.filter((each) => each.folder !== schedule?.folder))
    print(`allowed in the console: ${folder}, ${keyFile ? `encrypted with ${keyFile}` : "not encrypted"}`);
  printAdvice(describeBackups(status));
  if (progress) {
    const { step, doneBytes, totalBytes, leftMs } = progress;
    print(`${step}: ${megabytes(doneBytes)} of ${megabytes(totalBytes)}${timeLeftClause(leftMs)}`);
  }
  if (history.length === 0) return;
  print("");
  printTable(
    ["started", "kind", "file", "result"],
    history.map(({ id, startedAt, action, isScheduled, file, error, bytes, warnings }) => [
      startedAt,
      action === "backup.restore" ? "restore" : isScheduled ? "scheduled" : "manual",
      file,
      error === null
        ? [missing.includes(id) ? "gone or changed" : `ok, ${megabytes(bytes)}`, ...warnings].join("\n")
        : `failed: ${error}`,
    ]),
  );
}
