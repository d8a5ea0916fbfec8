/** `redoubt maintenance`: while somebody works on a node, nobody is told that it or a server of it is away. */
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, duration, withCommonOptions } from "../shared-options.ts";

const HOUR_MS = 3_600_000;

interface BeginOptions extends CommonOptions {
  readonly for: number;
  readonly in?: number;
  readonly reason: string;
}

export function registerMaintenance(program: Command): void {
  const maintenance = program
    .command("maintenance")
    .description("work on a node: nobody is alerted that it or a server of it is away");
  withCommonOptions(maintenance.command("list").description("which nodes are worked on, and when")).action(
    async (options: CommonOptions) => {
      const windows = await administer(options.data, (administration) => administration.maintenance.list.query());
      if (options.json) return printJson(windows);
      printTable(
        ["node", "from", "until", "by", "reason"],
        windows.map(({ node, since, until, by, reason }) => [node, since, until, by, reason]),
      );
    },
  );
  withCommonOptions(
    maintenance
      .command("begin <node>")
      .description("from now on, or later; what is still away at the end is told then")
      .option("--for <time>", "how long, such as 30m or 2h", duration, HOUR_MS)
      .option("--in <time>", "begin so much later", duration)
      .option("--reason <text>", "why, for others and for the audit log", "maintenance"),
  ).action(begin);
  withCommonOptions(
    maintenance.command("end <node>").description("alerts about the node again, and no window of it any more"),
  ).action(end);
}

async function begin(node: string, { data, json, reason, ...times }: BeginOptions): Promise<void> {
  const since = new Date(Date.now() + (times.in ?? 0));
  const window = await administer(data, (administration) =>
    administration.maintenance.add.mutate({
      node,
      since: times.in === undefined ? null : since.toISOString(),
      until: new Date(since.getTime() + times.for).toISOString(),
      reason,
    }),
  );
  if (json) return printJson(window);
  print(`nobody is alerted that ${node} is away from ${window.since} until ${window.until}`);
}

async function end(node: string, { data, json }: CommonOptions): Promise<void> {
  const ended = await administer(data, async (administration) => {
    const windows = (await administration.maintenance.list.query()).filter((window) => window.node === node);
    if (windows.length === 0) throw new CommandFailure(`there is no maintenance of ${node}`);
    for (const { windowId } of windows) await administration.maintenance.end.mutate({ windowId });
    return windows;
  });
  if (json) return printJson(ended);
  print(`alerts tell of ${node} again`);
}
