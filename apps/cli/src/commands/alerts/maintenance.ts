/** `redoubt node maintenance`: maintenance windows, which suppress down alerts for a node and its servers. */
import type { Command } from "commander";
import { administer, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { printJson, printResult, printTable } from "../../output.ts";
import { type CommonOptions, duration, subcommand } from "../shared-options.ts";

const HOUR_MS = 3_600_000;

interface BeginOptions extends CommonOptions {
  readonly for: number;
  readonly in?: number;
  readonly reason: string;
}

export function registerMaintenance(parent: Command): void {
  const maintenance = parent
    .command("maintenance")
    .description("suppress down alerts for a node and its servers during maintenance");
  subcommand(maintenance, "list", "list current and scheduled maintenance windows").action(
    async (options: CommonOptions) => {
      const windows = await apiOf(options.data).maintenance.list.query();
      if (options.json) return printJson(windows);
      printTable(
        ["node", "from", "until", "by", "reason"],
        windows.map(({ node, since, until, by, reason }) => [node, since, until, by, reason]),
      );
    },
  );
  subcommand(
    maintenance,
    "add <node>",
    "start or schedule a maintenance window; anything still down when it ends raises an alert",
  )
    .option("--for <duration>", "duration, such as 30m or 2h", duration, HOUR_MS)
    .option("--in <duration>", "delay before the window starts, such as 10m", duration)
    .option("--reason <text>", "reason shown to other users and recorded in the audit log", "maintenance")
    .action(begin);
  subcommand(maintenance, "remove <node>", "end or cancel all maintenance windows of a node").action(end);
}

async function begin(node: string, { data, json, reason, ...times }: BeginOptions): Promise<void> {
  const since = new Date(Date.now() + (times.in ?? 0));
  const window = await apiOf(data).maintenance.add.mutate({
    node,
    since: times.in === undefined ? null : since.toISOString(),
    until: new Date(since.getTime() + times.for).toISOString(),
    reason,
  });
  printResult(json, window, `down alerts for ${node} are suppressed from ${window.since} until ${window.until}`);
}

async function end(node: string, { data, json }: CommonOptions): Promise<void> {
  const ended = await administer(data, async (administration) => {
    const windows = (await administration.maintenance.list.query()).filter((window) => window.node === node);
    if (windows.length === 0) throw new CommandFailure(`${node} has no maintenance window`);
    for (const { windowId } of windows) await administration.maintenance.end.mutate({ windowId });
    return windows;
  });
  printResult(json, ended, `alerts for ${node} are enabled again`);
}
