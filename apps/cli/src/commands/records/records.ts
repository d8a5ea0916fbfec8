/** `redoubt request list` and `incident list`. This folder has the commands that read what the cluster has recorded. */
import { Argument, type Command } from "commander";
import { apiOf } from "../../administration.ts";
import { print, printJson, printTable, shortened } from "../../output.ts";
import { type CommonOptions, subcommand, wholeNumber } from "../shared-options.ts";

export function registerLog(parent: Command): void {
  subcommand(parent, "list", "list entries of a request log: L1 (rejected), L2 (replied) or L3 (pending)")
    .addArgument(new Argument("<log>").choices(["L1", "L2", "L3"]))
    .option("--client <name>", "only this client's requests")
    .option("--limit <n>", "maximum number of entries", wholeNumber(1), 50)
    .action(async (log: "L1" | "L2" | "L3", options: CommonOptions & { limit: number; client?: string }) => {
      const page = await apiOf(options.data).requests.log.query({ log, limit: options.limit, client: options.client });
      if (options.json) return printJson(page);
      print(`${page.log}: ${page.total} in total`);
      printTable(
        ["at", "request", "operation", "client", "host", "outcome"],
        page.entries.map((entry) => [
          entry.at,
          shortened(entry.requestId),
          entry.operation ?? "–",
          entry.client ?? "–",
          entry.host,
          entry.outcome,
        ]),
      );
    });
}

export function registerIncidents(parent: Command): void {
  subcommand(parent, "list", "list incidents, newest first").action(async (options: CommonOptions) => {
    const incidents = await apiOf(options.data).incidents.list.query({});
    if (options.json) return printJson(incidents);
    printTable(
      ["opened", "severity", "subject", "title", "closed"],
      incidents.map((incident) => [
        incident.openedAt,
        incident.severity,
        incident.subject,
        incident.title,
        incident.closedAt ?? "open",
      ]),
    );
  });
}
