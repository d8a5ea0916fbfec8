/** `redoubt request conflicts`: counts the requests that ended with a conflict or an exceeded limit. */
import { conflictKindTitles, conflictRuleText } from "@redoubt/shared";
import type { Command } from "commander";
import { apiOf } from "../../administration.ts";
import { note, print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

const ID_DIGITS = 12;

export function registerConflicts(request: Command): void {
  subcommand(
    request,
    "conflicts",
    "count duplicates, violated invariants, exceeded limits and requests for unreadable objects",
  ).action(async ({ data, json }: CommonOptions) => {
    const view = await apiOf(data).conflicts.list.query();
    if (json) return printJson(view);
    if (view.counts.length === 0)
      return print("no request has met a conflict, a limit or an unreadable object in the last 30 days");
    printTable(
      ["operation", "kind", "last 24 h", "total", "latest request", "at", "rule"],
      view.counts.map((count) => [
        count.operation,
        conflictKindTitles[count.kind],
        count.lastDay,
        count.total,
        count.examples[0]?.requestId.slice(0, ID_DIGITS) ?? "–",
        count.examples[0]?.at ?? "–",
        conflictRuleText(count),
      ]),
    );
    note("--json lists more examples and their callers; redoubt request show ID explains one");
  });
}
