/** `redoubt audit`: lists, exports and verifies the audit log. */
import { readFileSync } from "node:fs";
import { decodeTextFile } from "@redoubt/shared";
import { type Command, Option } from "commander";
import { readEndTime } from "../../arguments/times.ts";
import { type Administration, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, printJson, printResult, printTable } from "../../output.ts";
import { readSince } from "../history/options.ts";
import { type CommonOptions, subcommand, wholeNumber, withCommonOptions } from "../shared-options.ts";

type Verification = Extract<Parameters<Administration["audit"]["verify"]["mutate"]>[0], object>;

interface FilterOptions extends CommonOptions {
  readonly text?: string;
  readonly who?: string;
  readonly action?: string;
  readonly outcome?: "succeeded" | "refused" | "failed" | "unknown";
  readonly since?: string;
  readonly until?: string;
}

const withFilters = (command: Command): Command =>
  withCommonOptions(
    command
      .option("--text <words>", "only entries that contain this text")
      .option("--who <name>", "only actions by this user; part of the e-mail address is enough")
      .option("--action <action>", "only this action, such as quarantine or quarantine.release")
      .addOption(
        new Option("--outcome <outcome>", "only actions with this outcome").choices([
          "succeeded",
          "refused",
          "failed",
          "unknown",
        ]),
      )
      .option(
        "--since <time>",
        "start of the range: a date (UTC), a time such as 2026-03-01T12:00Z, or how long ago, such as 6h",
        readSince,
      )
      .option("--until <time>", "end of the range; a date includes that whole day", readEndTime),
  );

const filterOf = ({ text, who, action, outcome, since: from, until: to }: FilterOptions) => ({
  text,
  actor: who,
  action,
  outcome,
  from,
  to,
});

export function registerAudit(program: Command): void {
  const audit = program.command("audit").description("read and verify the audit log");
  withFilters(
    audit
      .command("list")
      .description("list audit entries, newest first")
      .option("--limit <n>", "maximum number of entries", wholeNumber(1, 500), 50)
      .option("--before <number>", "only entries older than this entry number", wholeNumber(1)),
  ).action(async (options: FilterOptions & { limit: number; before?: number }) => {
    const { data, json, limit, before } = options;
    const { entries } = await apiOf(data).audit.list.query({ limit, before, ...filterOf(options) });
    if (json) return printJson(entries);
    printTable(
      ["number", "at", "who", "action", "summary", "outcome", "reason"],
      entries.map((entry) => [
        String(entry.number),
        entry.at,
        `${entry.actor} (${entry.via})`,
        entry.action,
        entry.summary,
        entry.error === null ? entry.outcome : `${entry.outcome}: ${entry.error}`,
        entry.reason ?? "",
      ]),
    );
  });
  withFilters(
    audit
      .command("export")
      .description("export matching entries as CSV (or JSON with --json), newest first")
      .option("--bom", "begin CSV with a byte-order mark, without which Excel misreads non-ASCII text", false),
  ).action(async (options: FilterOptions & { bom: boolean }) => {
    if (options.bom && options.json) throw new CommandFailure("--bom is only for CSV; leave out --json", 2);
    const format = options.json ? "json" : "csv";
    const { entries, isWhole, text } = await apiOf(options.data).audit.export.mutate({ format, ...filterOf(options) });
    if (options.json) printJson(JSON.parse(text));
    else process.stdout.write(options.bom ? `\ufeff${text}` : text);
    if (!isWhole)
      note(
        `only the newest ${entries} entries were exported; for older ones, set --until to the time of the last entry`,
      );
  });
  subcommand(audit, "verify", "check that the audit log is intact; exits with 1 if it is not")
    .option("--head <file>", "also check against a copy of DATA/audit-head.json that was stored elsewhere", headIn)
    .action(async (options: CommonOptions & Verification) => {
      const { head } = options;
      const verification = await apiOf(options.data).audit.verify.mutate(head && { head });
      printResult(options.json, verification, verification.sentence);
      if (!verification.intact) throw new CommandFailure("");
    });
}

/** The manager validates the head. */
function headIn(file: string): Verification["head"] {
  try {
    return JSON.parse(decodeTextFile(readFileSync(file)));
  } catch (error) {
    throw new CommandFailure(`--head: ${file} cannot be read: ${error instanceof Error ? error.message : error}`, 2);
  }
}
