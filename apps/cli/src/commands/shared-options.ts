/**
 * Flags and value parsers that the command folders share: access, alerts, application, cluster, erasure, records, security and tools.
 */
import { parseDuration } from "@redoubt/shared";
import { type Command, InvalidArgumentError, Option } from "commander";
import { readEnvironment } from "../env.ts";

export interface CommonOptions {
  readonly data: string;
  readonly json: boolean;
}

export function withCommonOptions(command: Command): Command {
  return command
    .option(
      "--data <dir>",
      "data folder of the cluster (environment: REDOUBT_DATA)",
      (folder: string) => {
        if (folder.trim() === "") throw new InvalidArgumentError("a folder expected");
        return folder;
      },
      readEnvironment().data,
    )
    .option("--json", "print the result as one line of JSON", false);
}

/** Adds a command whose first `action` appends the common options, so that the help lists them after its own. */
export function subcommand(parent: Command, usage: string, description: string): Command {
  const command = parent.command(usage).description(description);
  const action = command.action.bind(command);
  command.action = (handler) => withCommonOptions(Object.assign(command, { action })).action(handler);
  return command;
}

const databaseAt = (text: string, previous: Record<string, string>): Record<string, string> => {
  const match = /^([a-z]+(?:-\d+)?)=(.+)$/.exec(text);
  if (!match) throw new InvalidArgumentError("name=URL expected, such as manager=postgresql://user@host/database");
  return { ...previous, [match[1] as string]: match[2] as string };
};

export const withDatabases = (command: Command): Command =>
  withPostgres(
    command.option(
      "--database <name=url>",
      "external PostgreSQL for master-1 …, manager or auth (repeatable; environment: REDOUBT_DATABASE_URL_MASTER_1 …)",
      databaseAt,
      {},
    ),
  );

export const withPostgres = (command: Command): Command =>
  command.option(
    "--postgres <build>",
    "PostgreSQL for the bundled databases: auto, conda-forge, npm or a folder of programs (environment: REDOUBT_POSTGRES)",
    (build: string) => {
      if (build.trim() === "") throw new InvalidArgumentError("expected auto, conda-forge, npm or a folder");
      return build;
    },
  );

/** Reads an option's value; commander names the option in front of the error. */
export const wholeNumber =
  (minimum: number, maximum = Number.MAX_SAFE_INTEGER) =>
  (text: string): number => {
    const value = Number(text);
    if (/^-?\d{1,15}$/.test(text) && value >= minimum && value <= maximum) return value;
    const end = maximum === Number.MAX_SAFE_INTEGER ? "" : ` to ${maximum}`;
    throw new InvalidArgumentError(`a whole number from ${minimum}${end} expected`);
  };

/** Milliseconds of "90s", "10m", "2h" or "7d"; whole seconds, and at most a year. */
export function duration(text: string): number {
  const ms = parseDuration(text) ?? 0;
  if (ms > 0 && ms % 1_000 === 0 && ms <= 365 * 86_400_000) return ms;
  throw new InvalidArgumentError("expected a duration such as 90s, 10m, 2h or 7d, at most 365d");
}

export function rate(text: string): { limit: number; seconds: number } {
  const [, limit, count = "", unit] = /^(\d{1,9})\/(\d{0,6})([smhd])$/.exec(text) ?? [];
  if (limit === undefined) throw new InvalidArgumentError("expected requests per time, such as 100/10s or 5/m");
  return { limit: Number(limit), seconds: duration(`${count || 1}${unit}`) / 1_000 };
}

export const previewOption = (): Option =>
  new Option("--preview <id>", "do only what the dry run with this ID showed; fail if that has changed").conflicts(
    "dryRun",
  );
