/** `redoubt data export`: writes a consistent snapshot to a file, which gets its name only when it is complete. */
import { lstatSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { type Command, Option } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { printResult } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

interface ExportOptions extends CommonOptions {
  readonly type?: string[];
  readonly format?: "jsonl" | "csv";
  readonly bom: boolean;
  readonly spreadsheet?: "point" | "comma";
  readonly unmask: boolean;
  readonly reason?: string;
}

export function registerExport(data: Command): void {
  subcommand(data, "export", "write a consistent snapshot of the application's objects as JSON Lines or CSV")
    .argument("<file>", "file to create; for CSV with several types, a folder that gets one file per type")
    .option("--type <type...>", "object types to export (default: all)")
    .addOption(
      new Option("--format <format>", "file format (default: csv for a name in .csv, otherwise jsonl)").choices([
        "jsonl",
        "csv",
      ]),
    )
    .option("--bom", "begin CSV with a byte-order mark, without which Excel misreads non-ASCII text", false)
    .addOption(
      new Option(
        "--spreadsheet <mark>",
        "write CSV that keeps its values when a spreadsheet with this decimal mark saves it; implies --bom",
      ).choices(["point", "comma"]),
    )
    .option("--unmask", "include sensitive and confidential fields; needs --reason", false)
    .option("--reason <text>", "reason to record in the audit log")
    .action(run);
}

async function run(file: string, options: ExportOptions): Promise<void> {
  const target = resolve(file);
  refuseExisting(target);
  const folder = partialFolderOf(target);
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  const interrupt = (signal: NodeJS.Signals): void => {
    remove();
    process.kill(process.pid, signal);
  };
  process.once("SIGINT", interrupt).once("SIGTERM", interrupt);
  try {
    const result = await administer(options.data, ({ data }) => exportTo(data, target, folder, options));
    const counts = Object.entries(result.objects).map(([type, count]) => `${count} ${type}`);
    const omitted = result.omitted.length > 0 ? `\nconfidential fields left out: ${result.omitted.join(", ")}` : "";
    const masked = result.masked ? `\nsensitive fields masked: ${result.masked.join(", ")}` : "";
    printResult(
      options.json,
      result,
      `exported ${counts.join(", ")} to ${target}${omitted}${masked}\ncursor: ${result.cursor}`,
    );
  } finally {
    remove();
    process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
  }
}

function refuseExisting(target: string): void {
  if (lstatSync(target, { throwIfNoEntry: false }))
    throw new CommandFailure(`${target} already exists; choose another name`, 2);
}

function partialFolderOf(target: string): string {
  try {
    return mkdtempSync(join(dirname(target), `.${basename(target)}.partial-`));
  } catch (error) {
    throw new CommandFailure(`${dirname(target)} cannot be written (${(error as NodeJS.ErrnoException).code})`, 2);
  }
}

async function exportTo(data: Administration["data"], target: string, folder: string, options: ExportOptions) {
  const { type: asked, unmask: confidential, reason, spreadsheet } = options;
  const isCsvName = /\.csv$/i.test(target);
  const format = options.format ?? (isCsvName ? "csv" : "jsonl");
  const start = options.bom || spreadsheet ? "\ufeff" : "";
  if (start !== "" && format !== "csv")
    throw new CommandFailure(`${spreadsheet ? "--spreadsheet" : "--bom"} is only for CSV; give --format csv`, 2);
  const started = await data.export.mutate({ types: asked, format, confidential, reason, spreadsheet });
  const { id, cursor, types, omitted, masked } = started;
  const isFolder = format === "csv" && types.length > 1;
  const objects: Record<string, number> = {};
  try {
    if (isFolder && isCsvName)
      throw new CommandFailure(
        `a CSV file holds one type: give --type with one of ${types.join(", ")}, or a folder`,
        2,
      );
    for (const type of types)
      objects[type] = await append(data, id, type, join(folder, isFolder ? `${type}.csv` : "rows"), start);
    refuseExisting(target);
    renameSync(isFolder ? folder : join(folder, "rows"), target);
  } finally {
    // The manager also ends an export that is left idle.
    await data.endExport.mutate({ id }).catch(() => undefined);
  }
  return { file: target, format, cursor, objects, omitted, masked };
}

/** Returns the number of objects. */
async function append(
  data: Administration["data"],
  id: string,
  type: string,
  path: string,
  start: string,
): Promise<number> {
  const file = await open(path, "a", 0o600);
  try {
    let count = 0;
    let unwritten = start;
    for (let after: string | null = ""; after !== null;) {
      const asked: ReturnType<typeof data.exportPage.query> = data.exportPage.query({ id, type, after });
      const [page] = await Promise.all([asked, file.appendFile(unwritten)]);
      unwritten = page.text;
      count += page.objects;
      after = page.next;
    }
    await file.appendFile(unwritten);
    await file.sync();
    return count;
  } finally {
    await file.close();
  }
}
