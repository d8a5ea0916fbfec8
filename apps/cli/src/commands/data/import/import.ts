/** `redoubt data import`. Its code is loaded on use, so that other commands start without it. */
import { type Command, Option } from "commander";
import { subcommand } from "../../shared-options.ts";
import type { ImportOptions } from "./options.ts";

export function registerImport(data: Command): void {
  const choice = (flags: string, text: string, values: string[]): Option => new Option(flags, text).choices(values);
  subcommand(
    data,
    "import",
    "send the rows of a CSV, JSON or JSON Lines file through an operation; exits with 1 if any is rejected",
  )
    .argument("<file>", "file to read; its progress and its rejected rows are saved beside it")
    .requiredOption("--operation <name>", "operation to call")
    .option(
      "--rows <field>",
      "the input's array of rows, or none for one request per row (default: its only array of objects)",
    )
    .option("--set <field=value...>", "fields of the input that are the same for all rows")
    .addOption(
      choice(
        "--format <format>",
        "file format; postgres is the text format of COPY (default: by the file's name and content)",
        ["jsonl", "csv", "postgres"],
      ),
    )
    .option("--columns <names>", "the columns of a file without a header row, separated by commas")
    .option("--encoding <name>", "encoding of a file without a byte-order mark, such as windows-1252 (default: UTF-8)")
    .addOption(choice("--decimal <mark>", "decimal mark (default: as the column shows)", ["point", "comma"]))
    .addOption(
      choice("--date-order <order>", "order in dates such as 01/02/2026 (default: as the column shows)", [
        "dmy",
        "mdy",
      ]),
    )
    .option("--time-zone <zone>", "zone of times that have none, such as UTC or Europe/Berlin")
    .addOption(
      choice("--text <mode>", "keep text as it is, or remove the spaces around unquoted cells", ["exact", "trimmed"]),
    )
    .option("--null <text>", "the unquoted cell that stands for null, such as NULL")
    .option("--key-file <file>", "file that contains the client key (default: the key of the client default)")
    .option("--client-url <url>", "http:// address of the client API (default: this machine's)")
    .option("--dry-run", "check the rows and print the inputs, but send nothing", false)
    .option("--app <folder>", "with --dry-run: use this application's contract, without a cluster")
    .action(async (file: string, options: ImportOptions) => (await import("./run-import.ts")).runImport(file, options));
}
