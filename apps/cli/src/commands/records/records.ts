/** `redoubt log`, `incidents`: what the cluster remembers. */
import { Argument, type Command } from "commander";
import { administer } from "../../administration.ts";
import { print, printJson, printTable, shortened } from "../../output.ts";
import { registerAudit } from "../security/audit.ts";
import { registerRequest } from "./request.ts";
import { type CommonOptions, wholeNumber, withCommonOptions } from "../shared-options.ts";

export function registerRecords(program: Command): void {
  for (const register of [registerRequest, registerLog, registerIncidents, registerAudit]) register(program);
}

function registerLog(program: Command): void {
  withCommonOptions(
    program
      .command("log")
      .description("entries of one of the regulator's logs")
      .addArgument(new Argument("<log>").choices(["L1", "L2", "L3"]))
      .option("--client <name>", "only this client's requests")
      .option("--limit <n>", "at most this many", wholeNumber(1), 50),
  ).action(async (log: "L1" | "L2" | "L3", options: CommonOptions & { limit: number; client?: string }) => {
    const page = await administer(options.data, (administration) =>
      administration.requests.log.query({ log, limit: options.limit, client: options.client }),
    );
    if (options.json) return printJson(page);
    print(`${page.log}: ${page.total} in all`);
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

function registerIncidents(program: Command): void {
  withCommonOptions(program.command("incidents").description("what went wrong, newest first")).action(
    async (options: CommonOptions) => {
      const incidents = await administer(options.data, (administration) => administration.incidents.list.query({}));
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
    },
  );
}
