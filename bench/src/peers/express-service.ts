/**
 * One Express process and its PostgreSQL, for the baselines that use them.
 * Arguments: a folder with Express, a data folder, and the ports of the service and the database.
 */
import { createServer, type IncomingMessage, type RequestListener } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { startPostgres } from "@redoubt/cluster/bench";
import pg from "pg";
import { KEEP_ALIVE_MS, listen } from "./http-service.ts";

const [expressFolder = "", dataDirectory = "", port = "0", databasePort = "0"] = process.argv.slice(2);
const CONNECTIONS = 10;

/** What is used of Express, which only a measurement installs. */
export interface Request extends IncomingMessage {
  readonly body: unknown;
  readonly query: unknown;
  readonly params: { readonly slug: string };
}
interface Response {
  status(code: number): Response;
  json(body: unknown): void;
}
type Route = (path: string, handler: (request: Request, response: Response) => Promise<void>) => void;
interface Express {
  (): RequestListener & { use(middleware: unknown): void; set(name: string, value: unknown): void } & Record<
      "get" | "post",
      Route
    >;
  json(): unknown;
}

/** Call `serve` once the routes are added. */
export async function startExpressService(name: string, schema: string) {
  const database = await startPostgres({
    dataDirectory,
    port: Number(databasePort),
    databases: [name],
    dieWithParent: true,
    settings: { max_connections: CONNECTIONS + 10, shared_buffers: "128MB", max_wal_size: "1GB" },
  });
  const pool = new pg.Pool({ connectionString: database.url(name), max: CONNECTIONS, idleTimeoutMillis: 0 });
  // At the end the database may close a connection before the pool does.
  pool.on("error", () => undefined);
  await pool.query(schema);

  const express = createRequire(join(expressFolder, "package.json"))("express") as Express;
  const app = express();
  app.set("etag", false);
  app.use(express.json());

  const serve = (): void =>
    listen(createServer({ keepAliveTimeout: KEEP_ALIVE_MS, noDelay: true }, app), Number(port), async () => {
      await pool.end();
      await database.stop();
    });
  return { app, pool, serve };
}
