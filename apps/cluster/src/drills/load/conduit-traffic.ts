/** The end users of a drill on examples/conduit. Each knows what it has published, and judges every answer against that. */
import { randomUUID } from "node:crypto";
import type { Outcome } from "@redoubt/client";
import { z } from "zod";
import type { Judgement, SeenRequest } from "./lanes.ts";
import { type DrillTraffic, reportUnexpected } from "./traffic.ts";
import { bodyOf, call, startTurns } from "./turns.ts";

export type ConduitStep = "publish" | "list" | "comment" | "delete" | "change-password";

export interface Author {
  readonly url: string;
  readonly username: string;
  token: string;
  /** The slugs of its articles, newest first. */
  readonly slugs: string[];
}

const PAGE = 5;

const userReply = z.object({ user: z.object({ username: z.string(), token: z.string() }) });
const article = z.object({ slug: z.string(), title: z.string(), author: z.object({ username: z.string() }) });
const articleReply = z.object({ article });
const listReply = z.object({ articles: z.array(article), articlesCount: z.int() });

/** A new user with two articles, so that its list has an order. */
export async function registerAuthor(url: string): Promise<Author> {
  const username = `drill-${randomUUID()}`;
  const user = { username, email: `${username}@example.org`, password: randomUUID() };
  const outcome = await call({ url }, "register", { user });
  const token = userReply.safeParse(bodyOf(outcome)).data?.user.token;
  if (token === undefined)
    throw new Error(`a drill's user could not register: ${JSON.stringify(outcome).slice(0, 400)}`);
  const author: Author = { url, username, token, slugs: [] };
  for (let count = 0; count < 2; count++) await STEPS.publish(author);
  return author;
}

type Step = (author: Author) => Promise<readonly [Outcome, isRight: boolean]>;

const STEPS: Readonly<Record<ConduitStep, Step>> = {
  async publish(author) {
    const title = `Drill ${randomUUID().slice(0, 8)}`;
    const outcome = await call(author, "publish", { article: { title, description: "", body: "A drill wrote this." } });
    const made = articleReply.safeParse(bodyOf(outcome)).data?.article;
    if (made) author.slugs.unshift(made.slug);
    const isOwnSlug = made?.slug.startsWith(title.toLowerCase().replace(" ", "-")) ?? false;
    return [outcome, isOwnSlug && made?.title === title && made.author.username === author.username];
  },
  async list(author) {
    const outcome = await call(author, "list-articles", { author: author.username, limit: PAGE });
    const page = listReply.safeParse(bodyOf(outcome)).data;
    const slugs = page?.articles.map(({ slug }) => slug).join();
    return [outcome, slugs === author.slugs.slice(0, PAGE).join() && page?.articlesCount === author.slugs.length];
  },
  comment: async (author) => [
    await call(author, "add-comment", { slug: author.slugs[0], comment: { body: "A drill wrote this." } }),
    true,
  ],
  delete: async (author) => [await call(author, "delete-article", { slug: author.slugs.shift() }), true],
  async "change-password"(author) {
    const password = randomUUID();
    await call(author, "update-user", { user: { password } });
    const outcome = await call({ url: author.url }, "login", {
      user: { email: `${author.username}@example.org`, password },
    });
    const user = userReply.safeParse(bodyOf(outcome)).data?.user;
    author.token = user?.token ?? author.token;
    return [outcome, user?.username === author.username];
  },
};

async function take(step: ConduitStep, author: Author): Promise<SeenRequest> {
  const startedAt = Date.now();
  const [outcome, isRight] = await STEPS[step](author);
  const isAnswered = outcome.kind === "answer" && outcome.status === 200;
  const judgement: Judgement = isAnswered ? (isRight ? "right" : "wrong") : "harmed";
  const unexpected = judgement !== "right" && { got: reportUnexpected(step, outcome) };
  const requestId = outcome.kind === "answer" ? outcome.requestId : undefined;
  return { requestId, startedAt, answeredAt: Date.now(), judgement, ...unexpected };
}

/** One request at a time: each author takes the next step in turn. */
export function startConduitTraffic(
  authors: readonly Author[],
  steps: readonly ConduitStep[],
  pauseMs: number,
): DrillTraffic {
  const turnsOf = (step: ConduitStep) => authors.map((author) => () => take(step, author));
  return startTurns(steps.flatMap(turnsOf), turnsOf("list"), pauseMs);
}
