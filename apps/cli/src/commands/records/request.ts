/** `redoubt request`: prints the trace of one request and which parts of it are unavailable, or cancels it. */
import type { Command } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { print, printJson, printResult, printTable } from "../../output.ts";
import { fullRequestId, requestIdText } from "../../request-id.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";
import { registerConflicts } from "./conflicts.ts";

type RequestHistory = Awaited<ReturnType<Administration["requests"]["show"]["query"]>>;

export function registerRequest(program: Command): void {
  const request = program.command("request").description("list, trace and cancel requests");
  subcommand(
    request,
    "show <requestId>",
    "show a request's hops, attempts, verdicts, versions, fault attribution and outcome",
  ).action(async (requestId: string, options: CommonOptions) => {
    const history = await administer(options.data, async (administration) =>
      administration.requests.show.query({ requestId: await fullRequestId(administration, requestId) }),
    );
    if (options.json) return printJson(history);
    printHistory(history);
  });
  subcommand(request, "cancel", "cancel a pending request; fails if it has already taken effect")
    .argument("<requestId>", "the request's ID, or its first digits", requestIdText)
    .option("--reason <text>", "reason to record in the audit log", "cancelled from the command line")
    .action(async (given: string, { data, json, reason }: CommonOptions & { readonly reason: string }) => {
      const result = await administer(data, async (administration) =>
        administration.requests.cancel.mutate({ requestId: await fullRequestId(administration, given), reason }),
      );
      printResult(json, result, `${result.requestId}: cancelled; it had no effect`);
    });
  registerConflicts(request);
}

const ms = (value: number | null): string => (value === null ? "–" : value.toFixed(2));

function printHistory(history: RequestHistory): void {
  const { operation, client, host, receivedAt, summary, outcome, log, fault } = history;
  print(`${operation} by ${client} from ${host}, ${receivedAt}: ${history.quarantine ? summary : outcome} (${log})`);
  for (const { requestId, runsAs, by } of history.runs)
    if (requestId !== runsAs) print(`After the rejection of ${requestId}, ${by ?? "a reviewer"} ran it as ${runsAs}.`);
  if (fault) print(`At fault: ${fault.guilty}. ${fault.sentence}`);
  print("");
  printTable(
    ["ms", "server", "event", "detail"],
    history.hops.map((hop) => [ms(hop.ms), hop.server, hop.event, hop.detail]),
  );
  if (history.attempts.length > 0) print("");
  if (history.attempts.length > 0)
    printTable(
      ["attempt", "kind", "execution server", "epoch", "outcome"],
      history.attempts.map((each) => [each.number, each.kind, each.executionServer, each.epoch ?? "–", each.outcome]),
    );
  if (history.versions.length > 0) print("");
  if (history.versions.length > 0)
    printTable(
      ["object", "version", "epoch", "status", "slot"],
      history.versions.map((each) => [each.object, each.number, each.epoch, each.status, each.slot ?? "–"]),
    );
  for (const sentence of history.unknown) print(`Unavailable: ${sentence}`);
}
