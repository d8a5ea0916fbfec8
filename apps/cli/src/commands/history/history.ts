/** `redoubt history`: search the verified changes, and show a change or an object of the past. */
import type { Command } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printJson, printTable, shortened } from "../../output.ts";
import { type CommonOptions, subcommand, wholeNumber } from "../shared-options.ts";
import { registerCheck } from "./check.ts";
import { type FilterOptions, filterOf, objectsOf, readSince, withFilterOptions } from "./options.ts";

type Found = Awaited<ReturnType<Administration["history"]["search"]["query"]>>;

interface SearchOptions extends CommonOptions, FilterOptions {
  readonly after?: string;
  readonly limit: number;
}

interface ValueOptions extends CommonOptions {
  readonly reason?: string;
  readonly unmask: boolean;
}

const PAGE_MAX = 500;

export function registerHistory(program: Command): void {
  const history = program
    .command("history")
    .description("search and check the verified changes, and set their retention");
  for (const register of [registerSearch, registerShow, registerObject, registerCheck]) register(history);
}

function registerSearch(history: Command): void {
  withFilterOptions(subcommand(history, "search", "list verified changes, oldest first"))
    .option("--after <cursor>", "continue an earlier search")
    .option("--limit <n>", "maximum number of changes", wholeNumber(1, 1_000_000), 100)
    .action(async (options: SearchOptions) => {
      const found = await administer(options.data, (administration) => search(administration, options));
      if (options.json) return printJson(found);
      printTable(
        ["position", "admitted", "request", "operation", "caller", "status", "objects"],
        found.changes.map((each) => [
          each.position,
          each.at,
          shortened(each.requestId),
          each.operation,
          each.principal,
          each.erasedAt ? "erased" : (each.status ?? "–"),
          objectsOf(each),
        ]),
      );
      if (found.next !== null) note(`there are more; continue with --after ${found.next}`);
      if (found.droppedBefore !== null) note(`retention has dropped the history before ${found.droppedBefore}`);
    });
}

async function search({ history }: Administration, options: SearchOptions): Promise<Found> {
  const { limit } = options;
  const filter = filterOf(options);
  const changes: Found["changes"] = [];
  for (let { after } = options; ;) {
    const page = await history.search.query({ filter, after, limit: Math.min(PAGE_MAX, limit - changes.length) });
    changes.push(...page.changes);
    if (page.next === null || changes.length === limit) return { ...page, changes };
    after = page.next;
  }
}

const withValueOptions = (command: Command): Command =>
  command
    .option("--reason <text>", "reason to record in the audit log; required for administrators and with --unmask")
    .option("--unmask", "show sensitive and confidential fields too", false);

function registerShow(history: Command): void {
  withValueOptions(subcommand(history, "show", "show a change's input, reply and values before and after (audited)"))
    .argument("<position>", "as redoubt history search or check prints it, such as 1042.3")
    .action(async (position: string, { data, json, reason, unmask }: ValueOptions) => {
      const change = await apiOf(data).history.change.mutate({ position, reason, unmask });
      if (json) return printJson(change);
      print(`${change.operation} by ${change.principal}, ${change.at}, on ${change.executionServer}`);
      print(`request  ${change.requestId}`);
      if (change.erasedAt) print(`input    (erased at ${change.erasedAt})`);
      if (change.input !== null) print(`input    ${change.input}`);
      print(`reply    ${change.reply.status ?? "–"} ${change.reply.body}\n`);
      printTable(
        ["object", "change", "field", "before", "after"],
        change.objects.flatMap(({ object, change: kind, fields }) =>
          fields.length === 0
            ? [[object, kind, "", "", ""]]
            : fields.map(({ field, before, after }) => [object, kind, field, before ?? "–", after ?? "–"]),
        ),
      );
      if (change.masked) note("confidential values are masked; see --unmask");
      if (change.truncated) note("the change is too large to show in full");
    });
}

function registerObject(history: Command): void {
  withValueOptions(subcommand(history, "object", "print an object's value as of a time (audited)"))
    .argument("<object>", "object name as type/key, such as account/1")
    .requiredOption("--at <time>", "a time, or how long ago, such as 2h", readSince)
    .action(async (object: string, { data, json, reason, unmask, at }: ValueOptions & { readonly at: string }) => {
      const value = await apiOf(data).history.object.mutate({ object, at, reason, unmask });
      if (json) return printJson(value);
      if (value.erasedAt)
        throw new CommandFailure(`${object} was at version ${value.number}, which was erased at ${value.erasedAt}`);
      print(value.text);
      note(value.exists ? `version ${value.number}` : `${object} did not exist at ${at}`);
    });
}
