/** A repair of Conduit, whose weak guard lets anybody edit and delete articles. */
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { ApplicationFolders } from "../applications/application-folders.ts";
import { Api, type User } from "../conduit/api.ts";
import type { Json } from "../harness/http.ts";
import { check, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { apply, checkHistory, meanwhile, plan } from "./steps.ts";

/** The deleted articles and their bodies need several parts. */
const ARTICLES = 160;
const DEFACED = 10;
const TAGS = ["red", "green", "blue"];
const LIMIT_MS = 120_000;

const folders = new ApplicationFolders(join(projectRoot, "examples", "conduit"));
afterAll(() => folders.remove());
/** The reply to somebody else's edit shows the author. */
const WITH_AUTHOR = {
  file: "contract.ts",
  from: '{ ...postBody, mode: "write" }',
  to: '{ ...postBody, mode: "write" }, postAuthor',
} as const;
const weak = folders.make(1, [
  WITH_AUTHOR,
  { file: "acceptance.ts", from: "data.post.author === user", to: "user !== null" },
  {
    file: "acceptance.ts",
    from: "  register: {",
    to: '  $policies: { user: "open", article: "open", body: "open", favorite: "open", comment: "open" }, register: {',
  },
]);
const cluster = useCluster(["--app", weak], "conduit");
const { caller } = cluster;
const api = new Api(caller, []);

interface Article {
  readonly slug: string;
  readonly title: string;
  readonly tagList: string[];
  readonly favoritesCount: number;
}

const listed = (query: Record<string, string> = {}): Promise<{ articles: Article[]; articlesCount: number }> =>
  api.expect(200, "GET /articles", { query: { ...query, limit: 200 } });
const comment = (as: User, { slug }: Article, body: string) =>
  api.expect(200, "POST /articles/{slug}/comments", { as, path: { slug }, body: { comment: { body } } });
const favorite = (as: User, { slug }: Article) => api.send("POST /articles/{slug}/favorite", { as, path: { slug } });

const attacked = step(async () => {
  const [ada, bob, eve] = [await api.register("ada"), await api.register("bob"), await api.register("eve")];
  const articles: Article[] = [];
  for (let index = 0; index < ARTICLES; index++)
    articles.push(await api.publish(ada, { title: `Article ${index}`, tagList: [TAGS[index % 3]] }));
  const [defaced, deleted] = [articles.slice(0, DEFACED), articles.slice(DEFACED)];
  const purged = deleted.slice(0, 3);
  for (const article of purged) await Promise.all([comment(bob, article, "before"), favorite(bob, article)]);
  const article = { description: "Defaced", body: "Defaced" };
  for (const { slug } of defaced)
    await api.expect(200, "PUT /articles/{slug}", { as: eve, path: { slug }, body: { article } });
  for (const { slug } of deleted) await api.expect(204, "DELETE /articles/{slug}", { as: eve, path: { slug } });
  await until(
    "the comments are purged",
    LIMIT_MS,
    async () => (await cluster.api.effects.show.query())[0]?.pending === 0,
  );
  for (const each of defaced) await Promise.all([comment(bob, each, "after"), favorite(bob, each)]);
  const missed = deleted.at(-1) as Article;
  expect((await favorite(bob, missed)).status).toBe(404);
  await api.publish(bob, { title: "Unrelated", tagList: TAGS });
  await cluster.redoubt("app", "deploy", folders.make(2, [WITH_AUTHOR]));
  return { articles, defaced, purged, missed };
});

const repaired = check(
  "defaced and deleted articles return at once, and later comments and favorites stay",
  async () => {
    const { articles, defaced, purged, missed } = await attacked();
    const { id, failed } = await checkHistory(cluster);
    expect(failed).toHaveLength(ARTICLES);
    const planned = await plan(cluster, "plan", "--check", id);
    const reexecuted = planned.requests.filter(({ outcome }) => outcome !== "removed");
    expect(new Set(reexecuted.map(({ operation }) => operation))).toEqual(new Set(["add-comment", "favorite"]));
    expect(planned.effects.filter(({ fate }) => fate === "reverted")).toHaveLength(ARTICLES - DEFACED);
    const counts = new Set<number>();
    const count = async (): Promise<void> =>
      void counts.add((await api.expect(200, "GET /articles", { query: { limit: 1 } })).articlesCount);
    const { parts, pausedMs, counts: figures } = await meanwhile(count, () => apply(cluster, planned));
    expect(parts.total).toBeGreaterThan(1);
    expect([...counts]).toEqual([DEFACED + 1, ARTICLES + 1]);
    for (const original of articles) {
      const path = { slug: original.slug };
      const bodies = defaced.includes(original) ? ["after"] : purged.includes(original) ? ["before"] : [];
      const favoritesCount = bodies.length + Number(original === missed);
      expect((await api.expect(200, "GET /articles/{slug}", { path })).article).toEqual({
        ...original,
        favoritesCount,
      });
      const { comments } = await api.expect(200, "GET /articles/{slug}/comments", { path });
      expect(comments.map(({ body }: { body: string }) => body)).toEqual(bodies);
    }
    return `${JSON.stringify(figures)}; ${parts.total} parts, paused for ${pausedMs} ms`;
  },
);

/** The values of all objects whose names begin like this, from the replicas and without any index. */
async function scan<Value>(prefix: string): Promise<Value[]> {
  const objects = await cluster.api.state.list.query({ prefix, limit: 500 });
  return valuesOf(objects.map(({ object }) => object));
}

async function valuesOf<Value>(objects: Iterable<string>): Promise<Value[]> {
  const values: Value[] = [];
  for (const object of objects) {
    const [{ number, c1 }]: Json = (await cluster.api.state.show.query({ object, limit: 1 })).versions;
    const shown = await cluster.api.state.value.mutate({ object, number, c1, unmask: true, reason: "a test" });
    values.push(JSON.parse(shown.text));
  }
  return values.filter((value) => value !== null);
}

check("indexes, counts and unique values equal a full scan", [repaired], async () => {
  const articles = await scan<Article & { id: string }>("article/");
  const favorites = await scan<{ article: string }>("favorite/");
  const expectListed = async (query: Record<string, string>, scanned: readonly Article[]): Promise<void> => {
    const page = await listed(query);
    expect(page.articles.map(({ slug }) => slug).sort()).toEqual(scanned.map(({ slug }) => slug).sort());
    expect(page.articlesCount).toBe(scanned.length);
  };
  await expectListed({}, articles);
  await expectListed(
    { author: "ada" },
    articles.filter(({ title }) => title !== "Unrelated"),
  );
  await expectListed(
    { favorited: "bob" },
    articles.filter(({ id }) => favorites.some(({ article }) => article === id)),
  );
  for (const tag of TAGS)
    await expectListed(
      { tag },
      articles.filter(({ tagList }) => tagList.includes(tag)),
    );
  const slugs = new Set<string>();
  let before: string | undefined;
  do {
    const { versions, next } = await cluster.api.state.versions.query({ before, limit: 500 });
    for (const { object } of versions) if (object.startsWith("$unique/article.slug/")) slugs.add(object);
    before = next ?? undefined;
  } while (before);
  expect((await valuesOf(slugs)).sort()).toEqual(articles.map(({ id }) => id).sort());
  return `${articles.length} articles, ${favorites.length} favorites`;
});
