/**
 * External databases, named by URL at a cluster's first start or at a restore. A later start can name another URL of the same
 * database; rows are never moved automatically.
 */
import { mkdirSync } from "node:fs";
import { examineDatabase, ignoredParameters, locationOf, placeOf } from "@redoubt/database/examine";
import { z } from "zod";
import { RefusedError, UsageError } from "../../runtime/command-errors.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { databasesOf, type ExternalDatabases, externalDatabases } from "../../runtime/databases.ts";
import { refuseManagerDatabase } from "../lost-parts.ts";
import { writeSecret } from "../prepare.ts";

const urlSchema = z.url({ protocol: /^postgres(ql)?$/ });

function hasPortsForHosts(url: string): boolean {
  const countOf = (name: string): number => new URL(url).searchParams.getAll(name).at(-1)?.split(",").length ?? 1;
  return countOf("port") === 1 || countOf("port") === countOf("host");
}

const expected = (name: string, what: string): string => `--database ${name}: ${what}`;

/**
 * Throws UsageError naming every one that cannot be right.
 * @param names of the databases that the cluster has
 * @param saved the URLs of an earlier start
 */
export function checkNames(given: ExternalDatabases, names: readonly string[], saved: ExternalDatabases = {}): void {
  const wrong: string[] = [];
  const places = new Map<string, string>();
  for (const [name, url] of Object.entries(saved))
    if (names.includes(name) && given[name] === undefined) places.set(locationOf(url), name);
  for (const [name, url] of Object.entries(given)) {
    if (!names.includes(name)) wrong.push(expected(name, `one of ${names.join(", ")} expected`));
    else if (!urlSchema.safeParse(url).success || new URL(url).pathname.length < 2)
      wrong.push(expected(name, "a URL such as postgresql://user:password@host:5432/database expected"));
    else if (!hasPortsForHosts(url)) wrong.push(expected(name, "one port, or one for each host, expected"));
    else {
      const other = places.get(locationOf(url));
      if (other !== undefined) wrong.push(expected(name, `a database of its own expected, not that of ${other}`));
      places.set(locationOf(url), name);
    }
  }
  if (wrong.length > 0) throw new UsageError(wrong.join("; "));
}

/** Connects to each. Throws RefusedError naming every one that cannot be used, and why. */
export async function checkAnswers(given: ExternalDatabases, content: "new" | "ours"): Promise<void> {
  const faults = await Promise.all(
    Object.entries(given).map(async ([name, url]) => {
      const examined = await examineDatabase(url);
      const isOther = examined.content !== content && !(content === "ours" && examined.content === "new");
      const fault = examined.fault ?? (isOther ? "it has tables already: name an empty database" : undefined);
      return fault === undefined ? [] : [`the database ${name} (${placeOf(url)}) cannot be used: ${fault}`];
    }),
  );
  if (faults.flat().length > 0) throw new RefusedError(faults.flat().join("; "));
}

/**
 * Throws RefusedError if an empty database would replace the manager's or the users' data, as a mistyped URL would. An empty
 * master's database is allowed, because that master copies the rows of another.
 */
export async function checkReplacements(given: ExternalDatabases, saved: ExternalDatabases): Promise<void> {
  const isEmpty = async (url: string): Promise<boolean> => (await examineDatabase(url)).content === "new";
  for (const name of ["manager", "auth"]) {
    const [url, before] = [given[name], saved[name]];
    if (url === undefined || before === undefined || locationOf(url) === locationOf(before)) continue;
    if ((await isEmpty(url)) && !(await isEmpty(before)))
      throw new RefusedError(
        `the database ${name} (${placeOf(url)}) is empty, but this cluster's data is in ${locationOf(before)}; ` +
          "correct the URL, or run redoubt backup create and pass the URL to redoubt restore",
      );
  }
}

export function recordDatabases(data: string, databases: ExternalDatabases): void {
  if (Object.keys(databases).length === 0) return;
  mkdirSync(dataLayout(data).secrets, { recursive: true, mode: 0o700 });
  writeSecret(dataLayout(data).databases, JSON.stringify(databases));
}

/** At startup, validates the given and the saved URLs, and saves the result. */
export async function settleDatabases(
  data: string,
  cluster: ClusterFile,
  isNew: boolean,
  given: ExternalDatabases,
  report: (line: string) => void,
): Promise<void> {
  const recorded = externalDatabases(data);
  checkNames(
    given,
    databasesOf(cluster).map(({ name }) => name),
    isNew ? {} : recorded,
  );
  const moved = Object.keys(given).find((name) => !isNew && recorded[name] === undefined);
  if (moved !== undefined)
    throw new UsageError(
      expected(
        moved,
        "this cluster uses a bundled database for it; to move it, run redoubt backup create and pass the URL to redoubt restore",
      ),
    );
  const databases = { ...recorded, ...given };
  await checkAnswers(databases, isNew ? "new" : "ours");
  if (!isNew) await checkReplacements(given, recorded);
  // A manager's pod starts anyway, so that it alerts and the database can be restored from it.
  if (!isNew && !cluster.kubernetes && databases.manager !== undefined)
    await refuseManagerDatabase(data, cluster, databases.manager);
  recordDatabases(data, databases);
  for (const [name, url] of Object.entries(databases))
    for (const parameter of ignoredParameters(url))
      report(`warning: ${parameter} in the URL of the database ${name} is not supported and has no effect`);
}
