/**
 * A baseline that serves the measured routes of Conduit as a team would without Redoubt: one Express process and one
 * PostgreSQL, which syncs every commit. It checks tokens and inputs, and has no replica and no idempotency keys.
 * Arguments: a folder with Express, a data folder, and the ports of the service and the database.
 */
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { createServer, type IncomingMessage, type RequestListener } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { startPostgres } from "@redoubt/cluster/bench";
import pg from "pg";
import { z } from "zod";
import { ConduitStore, SCHEMA } from "./conduit-store.ts";
import { KEEP_ALIVE_MS, listen } from "./http-service.ts";

const [expressFolder = "", dataDirectory = "", port = "0", databasePort = "0"] = process.argv.slice(2);
const DATABASE = "conduit";
const CONNECTIONS = 10;

/** What is used of Express, which only a measurement installs. */
interface Request extends IncomingMessage {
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

const name = z.string().trim().min(1).max(100);
const inputs = {
  user: z.object({ user: z.object({ username: name, email: z.email() }) }),
  paging: z.object({
    tag: name.optional(),
    limit: z.coerce.number().int().min(1).max(200).default(20),
    offset: z.coerce.number().int().min(0).max(10_000).default(0),
  }),
  article: z.object({
    article: z.object({
      title: z.string().trim().min(1).max(200),
      description: z.string().max(500),
      body: z.string().min(1).max(100_000),
      tagList: z.array(name).max(16).default([]),
    }),
  }),
  comment: z.object({ comment: z.object({ body: z.string().min(1).max(5_000) }) }),
};

const secret = randomBytes(32);
const signatureOf = (user: string): Buffer => createHmac("sha256", secret).update(user).digest();

/** Undefined if the token is missing or forged. */
function userOf({ headers }: Request): string | undefined {
  const [, user, signature = ""] = /^\w+ (\d+)\.([0-9a-f]{64})$/.exec(headers.authorization ?? "") ?? [];
  return user !== undefined && timingSafeEqual(signatureOf(user), Buffer.from(signature, "hex")) ? user : undefined;
}

const database = await startPostgres({
  dataDirectory,
  port: Number(databasePort),
  databases: [DATABASE],
  dieWithParent: true,
  settings: { max_connections: CONNECTIONS + 10, shared_buffers: "128MB", max_wal_size: "1GB" },
});
const pool = new pg.Pool({ connectionString: database.url(DATABASE), max: CONNECTIONS, idleTimeoutMillis: 0 });
// At the end the database may close a connection before the pool does.
pool.on("error", () => undefined);
await pool.query(SCHEMA);
const store = new ConduitStore(pool);

const express = createRequire(join(expressFolder, "package.json"))("express") as Express;
const app = express();
app.set("etag", false);
app.use(express.json());

/** `serve` returns undefined for an article that does not exist. */
function route(
  method: "get" | "post",
  path: string,
  status: number,
  serve: (viewer: string, request: Request) => Promise<unknown>,
): void {
  app[method](path, async (request, response) => {
    const viewer = userOf(request);
    if (viewer === undefined) return response.status(401).json({ errors: { body: ["a token is required"] } });
    const body = await serve(viewer, request);
    if (body === undefined) return response.status(404).json({ errors: { body: ["article not found"] } });
    response.status(status).json(body);
  });
}

const named = (field: string) => (row: unknown) => row && { [field]: row };

app.post("/api/users", async ({ body }, response) => {
  const { username, email } = inputs.user.parse(body).user;
  const id = await store.register(username, email);
  response.status(201).json({ user: { username, email, token: `${id}.${signatureOf(id).toString("hex")}` } });
});
route("get", "/api/articles", 200, (viewer, { query }) => store.list(viewer, inputs.paging.parse(query)));
route("get", "/api/articles/:slug", 200, (viewer, { params }) =>
  store.article(viewer, params.slug).then(named("article")),
);
route("post", "/api/articles", 201, (viewer, { body }) =>
  store.publish(viewer, inputs.article.parse(body).article).then(named("article")),
);
route("post", "/api/articles/:slug/favorite", 200, (viewer, { params }) =>
  store.favorite(viewer, params.slug).then(named("article")),
);
route("post", "/api/articles/:slug/comments", 200, (viewer, { params, body }) =>
  store.comment(viewer, params.slug, inputs.comment.parse(body).comment.body).then(named("comment")),
);

listen(createServer({ keepAliveTimeout: KEEP_ALIVE_MS, noDelay: true }, app), Number(port), async () => {
  await pool.end();
  await database.stop();
});
