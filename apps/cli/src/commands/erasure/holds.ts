/** `redoubt erasure hold`: what keeps values from erasure and history from retention. */
import type { Command } from "commander";
import { type Administration, apiOf } from "../../administration.ts";
import { print, printJson } from "../../output.ts";
import { readSince } from "../history/options.ts";
import { type CommonOptions, subcommand, withCommonOptions } from "../shared-options.ts";

type Listed = Awaited<ReturnType<Administration["holds"]["list"]["query"]>>[number];
type Hold = Omit<Listed, "delays"> & Partial<Listed>;

interface ReasonOptions extends CommonOptions {
  readonly reason: string;
}

interface PlaceOptions extends ReasonOptions {
  readonly user?: string[];
  readonly object?: string[];
  readonly all?: boolean;
  readonly historyFrom?: string;
}

function printHold({ id, text, keeps, historyFrom, delays }: Hold): void {
  print(text);
  if (keeps !== null) print(`  erasure keeps:   ${keeps}`);
  if (historyFrom !== null)
    print(
      `  retention keeps: ${historyFrom > 0 ? `the history since ${new Date(historyFrom).toISOString()}` : "all history"}`,
    );
  if (delays) print(`  waiting:         ${delays.objects}, the first due at ${delays.dueAt}`);
  if (id !== null) print(`  to lift it:      redoubt erasure hold lift ${id} --reason TEXT`);
}

export function registerHolds(erasure: Command): void {
  const hold = erasure
    .command("hold")
    .description("keep values from erasure, and history and the manager's records from deletion");
  withCommonOptions(hold.command("list", { isDefault: true }).description("list all holds and what each keeps")).action(
    async ({ data, json }: CommonOptions) => {
      const holds = await apiOf(data).holds.list.query();
      if (json) return printJson(holds);
      if (holds.length === 0) print("nothing is held");
      for (const each of holds) printHold(each);
    },
  );
  subcommand(hold, "place", "place a hold, which lasts until it is lifted")
    .option("--user <id...>", "keep the data of these end users")
    .option("--object <name...>", "keep the past values of these objects")
    .option("--all", "keep everything")
    .option("--history-from <time>", "let retention drop the history before this time, or this long ago", readSince)
    .requiredOption("--reason <text>", "reason shown to other users and recorded in the audit log")
    .action(async ({ data, json, user: users, object: objects, all, historyFrom, reason }: PlaceOptions) => {
      const placed = await apiOf(data).holds.place.mutate({ users, objects, all, historyFrom, reason });
      return json ? printJson(placed) : printHold(placed);
    });
  subcommand(hold, "lift", "lift a hold; what it kept and is due is then erased for good")
    .argument("<id>", "the hold's number")
    .requiredOption("--reason <text>", "reason to record in the audit log")
    .action(async (id: string, { data, json, reason }: ReasonOptions) => {
      const lifted = await apiOf(data).holds.lift.mutate({ id, reason });
      return json ? printJson(lifted) : print(`lifted hold ${id} on ${lifted.keeps}`);
    });
}
