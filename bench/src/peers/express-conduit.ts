/**
 * A baseline that serves the measured routes of Conduit as a team would without Redoubt: one Express process and one
 * PostgreSQL, which syncs every commit. It checks tokens and inputs, and has no replica and no idempotency keys.
 */
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { z } from "zod";
import { ConduitStore, SCHEMA } from "./conduit-store.ts";
import { type Request, startExpressService } from "./express-service.ts";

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

const service = await startExpressService("conduit", SCHEMA);
const store = new ConduitStore(service.pool);

/** `serve` returns undefined for an article that does not exist. */
function route(
  method: "get" | "post",
  path: string,
  status: number,
  serve: (viewer: string, request: Request) => Promise<unknown>,
): void {
  service.app[method](path, async (request, response) => {
    const viewer = userOf(request);
    if (viewer === undefined) return response.status(401).json({ errors: { body: ["a token is required"] } });
    const body = await serve(viewer, request);
    if (body === undefined) return response.status(404).json({ errors: { body: ["article not found"] } });
    response.status(status).json(body);
  });
}

const named = (field: string) => (row: unknown) => row && { [field]: row };

service.app.post("/api/users", async ({ body }, response) => {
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

service.serve();
