/** The PostgreSQL build of a starting cluster: chosen before any server needs it, and reported to the operator. */
import { buildsInUse, describeBuild, settleBuild } from "../../adapters/postgres/index.ts";
import { readPostgresEnvironment } from "../../env.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { databasesOf, externalDatabases } from "../../runtime/databases.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";

type Report = (line: string) => void;

/** @throws Error when the machine has no build that can open the data folder */
export async function settlePostgres(
  data: string,
  cluster: ClusterFile,
  report: Report,
  signal: AbortSignal,
): Promise<void> {
  const external = externalDatabases(data);
  if (databasesOf(cluster).every(({ name }) => external[name] !== undefined)) return;
  const { choice } = readPostgresEnvironment();
  const build = await settleBuild(dataLayout(data).postgresInstances, choice, { onLog: report, signal });
  report(`using ${describeBuild(build)}`);
}

/** Checks the running instances, which after a rolling upgrade can still use the npm build. */
export function warnAboutNpmBuild(data: string, cluster: Pick<ClusterFile, "development">, report: Report): void {
  const build = buildsInUse(dataLayout(data).postgresInstances).find(({ source }) => source === "npm");
  if (cluster.development || build === undefined) return;
  report(
    `warning: the databases ${build.databases.join(", ")} run on the npm build of PostgreSQL, a third party's beta with an outdated OpenSSL. ` +
      `For production, install PostgreSQL ${build.major} or micromamba, then run redoubt down and redoubt up --postgres auto`,
  );
}
