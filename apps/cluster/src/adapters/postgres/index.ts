/** The bundled PostgreSQL: the process that needs a database starts, adopts and supervises its instance. */
export { describeBuild } from "./builds/build.ts";
export { buildsInUse, settleBuild } from "./builds/record.ts";
export { DatabaseKeeper } from "./database-keeper.ts";
export type { PostgresSettings } from "./settings.ts";
export { type RunningPostgres, startPostgres } from "./start-postgres.ts";
