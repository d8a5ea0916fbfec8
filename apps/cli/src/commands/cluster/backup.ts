/** `redoubt backup` and `redoubt restore`: everything a cluster knows in one file, and a cluster made of it. */
import { resolve } from "node:path";
import { shellWord } from "@redoubt/shared";
import type { Command } from "commander";
import { print, printJson } from "../../output.ts";
import { type CommonOptions, wholeNumber, withCommonOptions, withDatabases } from "../shared-options.ts";
import { launch, whenInterrupted } from "./up.ts";

const MEGABYTE = 1_000_000;

interface Backup {
  readonly file: string;
  readonly bytes: number;
  readonly moment: string;
}

interface Restored {
  readonly data: string;
  readonly portBase: number;
  readonly moment: string;
}

interface RestoreOptions extends CommonOptions {
  readonly portBase?: number;
  readonly database: Record<string, string>;
  readonly postgres?: string;
}

export function registerBackup(program: Command): void {
  withCommonOptions(
    program
      .command("backup")
      .description("save everything of a cluster into one file, while it runs; the file holds its secrets")
      .argument("<file>", "file to make"),
  ).action(async (file: string, { data, json }: CommonOptions) => {
    const saved = (await launch({ command: "backup", data, file: resolve(file) }, whenInterrupted())) as Backup;
    if (json) return printJson(saved);
    print(`saved in ${saved.file} (${(saved.bytes / MEGABYTE).toFixed(1)} MB): everything acknowledged before ${saved.moment}
It holds the cluster's keys and passwords; only you can read it (0600). Keep it so.`);
  });
  withCommonOptions(
    withDatabases(program.command("restore"))
      .description("make a cluster's data folder of a backup")
      .argument("<file>", "file that redoubt backup has made")
      .option("--port-base <n>", "first of its block of 100 ports (as saved when absent)", wholeNumber(0)),
  ).action(async (file: string, { data, json, portBase, database, postgres }: RestoreOptions) => {
    const request = { command: "restore", data, file: resolve(file), portBase };
    const restored = (await launch(request, whenInterrupted(), database, postgres)) as Restored;
    if (json) return printJson(restored);
    print(`${restored.data} is the cluster as it was at ${restored.moment}, with the same authority, clients, keys and users;
databases and certificates of servers are new. Never run it beside the one that was saved for the same clients.
Start it with: redoubt up --data ${shellWord(restored.data)}`);
  });
}
