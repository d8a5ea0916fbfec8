/** `redoubt erasure`: erase the past values of end users and objects, and see what waits to be erased. */
import { readFileSync } from "node:fs";
import { type Command, Option } from "commander";
import { z } from "zod";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { localPath } from "../../arguments/paths.ts";
import { CommandFailure } from "../../failure.ts";
import { follow } from "../../long-actions.ts";
import { note, print, printJson, printPreviewId, printTable } from "../../output.ts";
import { type CommonOptions, previewOption, subcommand, wholeNumber } from "../shared-options.ts";
import { registerHolds } from "./holds.ts";
import { type Erasure, type Preview, printErasure, printPreview, printWaiting } from "./output.ts";

type Selection = Parameters<Administration["erasures"]["preview"]["mutate"]>[0]["selection"];

interface OrderOptions extends CommonOptions {
  readonly reason?: string;
  readonly dryRun?: true;
  readonly preview?: string;
  readonly wait: boolean;
}

interface RunOptions extends OrderOptions {
  readonly user?: string[];
  readonly object?: string[];
  readonly deleted?: true;
}

interface ListOptions extends CommonOptions {
  readonly user?: string;
  readonly limit: number;
}

const PAGE = 500;
/** Entries of a list in one order. With the longest names, they still fit into the body of a call. */
const REPLAYED_MAX = 350;

const listSchema = z.object({
  erasures: z.array(
    z.object({ objects: z.array(z.object({ object: z.string(), through: z.int(), user: z.string().nullable() })) }),
  ),
});

export function registerErasure(program: Command): void {
  const erasure = program.command("erasure").description("erase the past values of end users and deleted objects");
  const listing = (name: string, description: string): Command =>
    subcommand(erasure, name, description)
      .option("--user <id>", "only those of this end user")
      .option("--limit <n>", "maximum number of rows", wholeNumber(1, PAGE), 100);
  const ordering = (command: Command): Command =>
    command
      .option("--reason <text>", "reason to record in the audit log, which is never erased; required without --dry-run")
      .option("--dry-run", "show what goes, what stays and which backups hold it, and erase nothing")
      .option("--no-wait", "return without waiting for the receipt");
  listing("waiting", "list the deleted objects that wait to be erased, oldest first").action(waiting);
  ordering(
    subcommand(erasure, "run", "erase past values now, for good; the newest version of each object stays")
      .addOption(new Option("--user <id...>", "end users, by ID").conflicts(["object", "deleted"]))
      .addOption(new Option("--object <name...>", "objects, as type/key").conflicts("deleted"))
      .option("--deleted", "all deleted accounts and sensitive objects, also those from before the upgrade"),
  )
    .addOption(previewOption())
    .action(run);
  listing("list", "list erasures, newest first").action(list);
  subcommand(erasure, "show <id>", "show an erasure's progress, or its receipt")
    .option("--wait", "wait until it has ended", false)
    .action(async (id: string, { data, json, wait }: CommonOptions & { readonly wait: boolean }) =>
      report(await outcomeOf(apiOf(data), id, wait), json),
    );
  subcommand(erasure, "export", "print the list of all erasures, which holds names but no values").action(exportList);
  ordering(subcommand(erasure, "replay", "after a restore, erase again what an exported list names"))
    .argument("<file>", "the output of redoubt erasure export", localPath)
    .action(replay);
  registerHolds(erasure);
}

async function waiting({ data, json, user, limit }: ListOptions): Promise<void> {
  const found = await apiOf(data).erasures.waiting.query({ user, limit });
  if (json) printJson(found);
  else printWaiting(found);
}

async function list({ data, json, user, limit }: ListOptions): Promise<void> {
  const erasures = await apiOf(data).erasures.list.query({ user, limit });
  if (json) return printJson({ erasures });
  printTable(
    ["id", "state", "asked", "by", "objects", "erasure"],
    erasures.map((each) => [each.id, each.state, each.requestedAt, each.requestedBy, each.objectCount, each.title]),
  );
}

/** The manager does the work, so interrupting the command does not stop it. */
async function outcomeOf({ erasures }: Administration, id: string, wait: boolean): Promise<Erasure> {
  const ask = () => erasures.show.query({ id });
  const now = await ask();
  const isBusy = ({ state }: Erasure): boolean => state === "queued" || state === "running";
  return wait && isBusy(now) ? follow(ask, (each) => isBusy(each) && (each.progress ?? "")) : now;
}

async function previewOf({ erasures }: Administration, selection: Selection, isQuick = false): Promise<Preview> {
  const ask = () => erasures.preview.mutate({ selection, isQuick });
  const first = await ask();
  return first.progress === null ? first : follow(ask, ({ progress }) => progress ?? false);
}

function report(erasure: Erasure, json: boolean): void {
  if (json) printJson(erasure);
  else printErasure(erasure);
}

function reasonOf({ reason }: OrderOptions): string {
  if (reason === undefined) throw new CommandFailure("expected --reason, or --dry-run for a preview", 2);
  return reason;
}

async function run(options: RunOptions): Promise<void> {
  const { data, json, user: users, object: objects, deleted, dryRun, wait } = options;
  if (!users && !objects && !deleted) throw new CommandFailure("expected --user, --object or --deleted", 2);
  const selection: Selection = { users, objects, deleted };
  if (dryRun) {
    const preview = await previewOf(apiOf(data), selection);
    if (json) return printJson(preview);
    printPreview(preview);
    if (preview.objectCount > 0) printPreviewId(preview.previewId);
    return;
  }
  const order = { selection, reason: reasonOf(options), previewId: options.preview };
  const { id, hasMore, kept } = await apiOf(data).erasures.run.mutate(order);
  const erasure = await outcomeOf(apiOf(data), id, wait);
  if (json) printJson({ ...erasure, hasMore, kept });
  else printErasure(erasure);
  for (const { object, text } of kept) note(`${object} stays: ${text}`);
  if (hasMore) note("there are more objects than one erasure takes; repeat the command");
  if (erasure.state === "cancelled") throw new CommandFailure("");
}

async function exportList({ data }: CommonOptions): Promise<void> {
  await administer(data, async ({ erasures }) => {
    const exported: object[] = [];
    for (let after: string | undefined, isLast = false; !isLast;) {
      const page = await erasures.list.query({ after, limit: PAGE });
      for (const { id, state, finishedAt } of page)
        if (state === "done" || state === "running")
          exported.push({ id, finishedAt, objects: await erasures.objects.query({ id }) });
      [after, isLast] = [page.at(-1)?.id, page.length < PAGE];
    }
    printJson({ exportedAt: new Date().toISOString(), erasures: exported.reverse() });
  });
}

function readList(file: string): NonNullable<Selection["replay"]> {
  try {
    return listSchema.parse(JSON.parse(readFileSync(file, "utf8"))).erasures.flatMap(({ objects }) => objects);
  } catch (error) {
    const cause = error instanceof z.ZodError || error instanceof SyntaxError ? "it has another format" : String(error);
    throw new CommandFailure(`${file}: expected the output of redoubt erasure export, but ${cause}`, 2);
  }
}

/** Exits with 1 while something that the list names is left, so that a script does not take that for success. */
async function replay(file: string, options: OrderOptions): Promise<void> {
  const { data, json, dryRun, wait } = options;
  const reason = dryRun ? "" : reasonOf(options);
  const [entries, api] = [readList(file), apiOf(data)];
  const [previews, ordered, left]: [Preview[], string[], Preview["kept"]] = [[], [], []];
  for (let first = 0; first < entries.length; first += REPLAYED_MAX) {
    const selection = { replay: entries.slice(first, first + REPLAYED_MAX) };
    const preview = await previewOf(api, selection, !dryRun);
    previews.push(preview);
    left.push(...preview.kept.filter(({ why }) => why === "restored" || why === "held"));
    if (!dryRun && preview.objectCount > 0) ordered.push((await api.erasures.run.mutate({ selection, reason })).id);
  }
  const erasures: Erasure[] = [];
  for (const id of ordered) erasures.push(await outcomeOf(api, id, wait));
  if (json) printJson(dryRun ? { previews } : { erasures, left });
  else if (dryRun) previews.forEach(printPreview);
  else if (erasures.length === 0) print("There is nothing to erase.");
  else erasures.forEach(printErasure);
  if (dryRun) return;
  for (const { object, text } of left) note(`${object}: ${text}`);
  if (left.length > 0 || erasures.some(({ state }) => state === "cancelled"))
    throw new CommandFailure("some values of the list are not erased");
}
