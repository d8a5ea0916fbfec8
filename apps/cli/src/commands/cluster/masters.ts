/**
 * `redoubt state master`: the leader, replication lag, consistency of the masters' databases, and scrub progress of the
 * replicas.
 */
import { describeTask } from "@redoubt/shared";
import type { Command } from "commander";
import { apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { state as coloured, print, printJson, printTable, shortened } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

const PERCENT = 100;

export function registerMasters(parent: Command): void {
  const masters = parent.command("master").description("inspect the state masters");
  registerMastersStatus(masters);
  subcommand(
    masters,
    "compare",
    "check that all masters' databases hold the same metadata; exits with 1 if they differ",
  ).action(async (options: CommonOptions) => {
    const comparison = await apiOf(options.data).masters.compare.query();
    const { differences, filling } = comparison;
    const isIncomplete = filling?.length === differences.length;
    if (options.json) printJson(comparison);
    else {
      printTable(
        ["master", "reachable", "applied slot", "digest"],
        comparison.masters.map((master) => [
          master.server,
          master.reachable ? "yes" : "no",
          master.appliedSlot,
          shortened(master.digest),
        ]),
      );
      if (comparison.comparedAfter > 0)
        print(
          `compared in full after slot ${comparison.comparedAfter}; older slots are outside the retention window, so only their rows with the newest versions were compared`,
        );
      print(comparison.equal ? "equal" : `${isIncomplete ? "incomplete" : "not equal"}: ${differences.join("; ")}`);
    }
    const failure = isIncomplete ? "compare again when all databases are filled" : "the masters' metadata differ";
    if (!comparison.equal) throw new CommandFailure(options.json ? "" : failure);
  });
}

function registerMastersStatus(masters: Command): void {
  subcommand(
    masters,
    "list",
    "show the leader, decided and applied slots, databases, learners and the replicas' scrub progress",
  ).action(async (options: CommonOptions) => {
    const status = await apiOf(options.data).masters.status.query();
    if (options.json) return printJson(status);
    print(
      `leader ${status.leader ?? "none"}, ${status.live} live, quorum ${status.quorum}, decided through slot ${status.decidedThrough ?? "–"}\n`,
    );
    printTable(
      ["master", "node", "state", "role", "decided through", "applied slot", "behind", "database", "snapshot"],
      status.masters.map((master) => [
        master.server,
        master.node,
        coloured(master.state),
        master.role,
        master.decidedThrough ?? "–",
        master.appliedSlot ?? "–",
        master.lag ?? "–",
        master.databaseUp === null ? "unknown" : coloured(master.databaseUp ? "up" : "down"),
        master.snapshot === null ? "–" : share(master.snapshot.doneBytes, master.snapshot.totalBytes),
      ]),
    );
    print(`masters with all of the history: ${status.holdingHistory} of ${status.masters.length}`);
    for (const { filling } of status.masters) if (filling) print(describeTask(filling));
    for (const master of status.masters) if (master.retention) print(`${master.server} ${describe(master.retention)}`);
    print("");
    printTable(
      ["replica", "node", "state", "completed scrubs", "last duration", "last read", "damage found", "repaired"],
      status.scrub.map((replica) => [
        replica.server,
        replica.node,
        coloured(replica.state),
        replica.passes ?? "–",
        replica.lastPassMs === null ? "–" : `${replica.lastPassMs} ms`,
        replica.lastPassBytes === null ? "–" : `${replica.lastPassBytes} bytes`,
        replica.found ?? "–",
        replica.repaired ?? "–",
      ]),
    );
  });
}

const MS_PER_HOUR = 3_600_000;

function describe({
  windowMs,
  reducedThrough,
  keptFrom,
}: {
  readonly windowMs: number;
  readonly reducedThrough: number;
  readonly keptFrom: string | null;
}): string {
  if (windowMs === 0) return "keeps all metadata";
  const hours = windowMs / MS_PER_HOUR;
  const window = hours >= 48 ? `${Math.round(hours / 24)} days` : `${Number(hours.toFixed(2))} hours`;
  return keptFrom === null
    ? `keeps metadata for ${window}; nothing has expired yet`
    : `keeps metadata for ${window}; complete after slot ${reducedThrough} (${keptFrom})`;
}

const share = (done: number, total: number): string =>
  `${total === 0 ? PERCENT : Math.floor((done / total) * PERCENT)} % of ${total}`;
