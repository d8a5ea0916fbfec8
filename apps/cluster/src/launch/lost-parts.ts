/** What `redoubt up` checks so that a cluster never starts anew over something that it has lost (docs/operate/lost-data.md). */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { RefusedError } from "../runtime/command-errors.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { databasesOf, databaseUrl } from "../runtime/databases.ts";
import { DATABASE_REMEDY, databaseProblem } from "../runtime/identity/database-record.ts";
import { KEY_REMEDY, lostKeys } from "../runtime/identity/keys.ts";

/** Until a manager has run, a missing key belongs to an interrupted first start. */
export function refuseLostKeys(data: string, { nodes, dataFormat }: ClusterFile): void {
  const layout = dataLayout(data);
  const memory = join(layout.managerMemory(nodes[0]?.name ?? ""), "memory.json");
  if (!existsSync(memory) && !existsSync(layout.databaseRecord("manager"))) return;
  const lost = lostKeys(data, dataFormat).map(({ path, problem }) => `${join(data, path)} ${problem}`);
  if (lost.length > 0) throw new RefusedError(`${lost.join("; ")}; ${KEY_REMEDY}`);
}

/** Before anything starts or is saved. A bundled database is checked by the manager that starts it. */
export async function refuseManagerDatabase(data: string, cluster: ClusterFile, url: string): Promise<void> {
  const problem = await databaseProblem({ data, cluster: cluster.name, name: "manager" }, url);
  if (problem !== undefined)
    throw new RefusedError(`the manager's database is refused: ${problem}; ${DATABASE_REMEDY}`);
}

/** Clients are served without the login database. */
export async function warnAboutLogins(
  data: string,
  cluster: ClusterFile,
  print: (line: string) => void,
): Promise<void> {
  const auth = databasesOf(cluster).find(({ name }) => name === "auth");
  const url = auth && databaseUrl(data, auth);
  if (url === undefined) return;
  const problem = await databaseProblem({ data, cluster: cluster.name, name: "auth" }, url).catch(() => undefined);
  if (problem !== undefined) print(`warning: the login database is refused: ${problem}; ${DATABASE_REMEDY}`);
}
