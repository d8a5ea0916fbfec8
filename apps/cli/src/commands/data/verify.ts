/** `redoubt data verify`: compares the indexes with the objects, and rebuilds those that differ. */
import type { Command } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { note, print, printJson, printTable } from "../../output.ts";
import { untilActive } from "../application/app-builds.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

interface VerifyOptions extends CommonOptions {
  readonly type?: string[];
  readonly rebuild: boolean;
  readonly reason: string;
}

type Indexes = NonNullable<Awaited<ReturnType<Administration["data"]["verifyStep"]["query"]>>["indexes"]>;

const PROGRESS_MS = 5_000;

export function registerVerify(data: Command): void {
  subcommand(
    data,
    "verify",
    "compare every index, count, sum, unique value and invariant with the objects; exits with 1 if any differ",
  )
    .option("--type <type...>", "object types to verify (default: all)")
    .option("--rebuild", "build those that differ again, and verify the result", false)
    .option("--reason <text>", "reason to record in the audit log for a rebuild", "they differed from the objects")
    .action(async (options: VerifyOptions) => {
      const result = await administer(options.data, (administration) => run(administration, options));
      const wrong = differing(result.indexes).length;
      if (wrong > 0) process.exitCode = 1;
      if (options.json) return printJson(result);
      if (result.indexes.length === 0) return print("there are no indexes, unique fields or invariants to verify");
      printIndexes(result.indexes);
      const hint = hintsFor(differing(result.indexes), options.rebuild);
      const verb = differing(result.indexes).every(isOnlyUnchecked) ? "were not checked" : "differ";
      print(wrong === 0 ? "all agree with the objects" : `${wrong} of ${result.indexes.length} ${verb}${hint}`);
    });
}

const differing = (indexes: Indexes): Indexes => indexes.filter(({ differences }) => differences.length > 0);

const isOnlyUnchecked = ({ differences }: Indexes[number]): boolean =>
  differences.every((each) => each === "unchecked");

/** A replica builds its own pages again by itself. */
const needsRebuild = ({ kind, replicas, differences }: Indexes[number]): boolean =>
  kind !== "invariant" && (!replicas || differences.includes("records"));

function hintsFor(wrong: Indexes, hasRebuilt: boolean): string {
  const hints = wrong.map((index) => {
    const { kind, differences, replicas } = index;
    if (replicas && !needsRebuild(index)) return "; verify again to check the replicas' pages";
    if (kind !== "invariant") return hasRebuilt ? "" : "; build them again with: redoubt data verify --rebuild";
    return differences.includes("counters")
      ? "; correct the counters through a version without their invariant"
      : "; correct or delete the objects through your operations";
  });
  return [...new Set(hints)].join("");
}

async function run(administration: Administration, { type, rebuild, reason, json }: VerifyOptions) {
  const found = await verify(administration, type);
  const rebuilt = rebuild
    ? differing(found.indexes).filter((each) => each.kind !== "invariant" && !isOnlyUnchecked(each))
    : [];
  if (rebuilt.length === 0) return { ...found, rebuilt };
  if (!json) printIndexes(rebuilt);
  const indexes = rebuilt
    .filter(needsRebuild)
    .flatMap(({ type, kind, stored }) => (kind === "invariant" ? [] : { type, kind, stored }));
  if (indexes.length > 0)
    await untilActive(administration, await administration.applications.rebuild.mutate({ indexes, reason }));
  note(`rebuilt ${rebuilt.map(({ title }) => title).join(" and ")}; verifying again`);
  return { ...(await verify(administration, type)), rebuilt };
}

async function verify({ data }: Administration, types: string[] | undefined) {
  const { id, cursor: first } = await data.verify.mutate({ types });
  for (let shownAt = performance.now(); ;) {
    const { progress, indexes, cursor = first } = await data.verifyStep.query({ id });
    if (indexes) return { cursor, indexes };
    if (performance.now() < shownAt + PROGRESS_MS) continue;
    shownAt = performance.now();
    note(`${progress} (job ${id})`);
  }
}

function printIndexes(indexes: Indexes): void {
  printTable(
    ["index", "objects", "result"],
    indexes.map((index) => [index.title, index.objects, resultOf(index)]),
  );
  for (const { title, examples } of indexes)
    if (examples.length > 0) print(`${title} is wrong at least for ${examples.join(", ")}`);
  for (const { title, replicas = [] } of indexes)
    for (const { server, result } of replicas) if (result !== "intact") print(`${title} ${ON_REPLICA[result](server)}`);
}

function resultOf({ differences }: Indexes[number]): string {
  const wrong = differences.filter((each) => each !== "unchecked");
  return wrong.length > 0 ? `wrong ${wrong.join(", ")}` : differences.length > 0 ? "not checked" : "ok";
}

const ON_REPLICA = {
  damaged: (server: string) => `was damaged on ${server}, which builds it again by itself`,
  absent: (server: string) => `was not checked on ${server}, which does not answer or does not have it yet`,
  interrupted: (server: string) => `was not checked on ${server}, which stopped during the check; see its log`,
};
