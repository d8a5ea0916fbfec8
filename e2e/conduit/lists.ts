/** Filters, paging and the feed, compared with a plain list of what was published. */
import { expect } from "vitest";
import type { Json } from "../harness/http.ts";
import { check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import type { Api, User } from "./api.ts";

export type Published = { slug: string; author: string; tags: string[]; fans: string[] };
export type Scene = { api: Api; newestFirst: Published[]; viewer: User; followed: Set<string> };

/** More than the default page. */
const ARTICLES = 23;
const PAGE = 20;

export function checkLists(api: Api) {
  const scene = step(async () => {
    const users = await Promise.all(["north", "south", "west"].map((name) => api.register(name)));
    const viewer = users[2] as User;
    return { api, newestFirst: await publishAll(api, users), viewer, followed: new Set<string>() };
  });
  return [
    check("lists are paged, newest first, with the total count", () => scene().then(paging)),
    check("the feed has the articles of followed authors", () => scene().then(feed)),
    check("the tag, author and favorited filters combine", () => scene().then(filters)),
    check("concurrent favorites are all counted, and are deleted with their article", () => scene().then(popular)),
  ];
}

async function publishAll(api: Api, users: User[]) {
  const newestFirst: Published[] = [];
  for (let number = 0; number < ARTICLES; number++) {
    const author = users[number % users.length] as User;
    const tags = [number % 2 === 0 ? "even" : "odd", ...(number % 5 === 0 ? ["fifth"] : [])];
    const { slug } = await api.publish(author, { title: `Article ${number}`, tagList: tags });
    newestFirst.unshift({ slug, author: author.username, tags, fans: [] });
  }
  // Favorites are made newest first, so that their order is not the articles' order.
  for (const [at, article] of newestFirst.entries()) {
    const fans = users.filter((_, number) => number > 0 && at % (7 - 2 * number) === 0);
    await Promise.all(
      fans.map((as) => api.expect(200, "POST /articles/{slug}/favorite", { as, path: { slug: article.slug } })),
    );
    article.fans = fans.map(({ username }) => username);
  }
  return newestFirst;
}

async function assertList(
  { api, followed }: Scene,
  operation: string,
  call: { query: Record<string, string | number | undefined>; as?: User },
  matching: Published[],
) {
  const { articles, articlesCount } = await api.expect(200, operation, call);
  const offset = Number(call.query.offset || 0);
  const expected = matching.slice(offset, offset + Number(call.query.limit || PAGE)).map((each) => ({
    slug: each.slug,
    author: each.author,
    following: call.as !== undefined && followed.has(each.author),
    tagList: each.tags.toSorted(),
    favorited: each.fans.includes(call.as?.username ?? ""),
    favoritesCount: each.fans.length,
  }));
  const got = articles.map(({ slug, author, tagList, favorited, favoritesCount }: Json) => ({
    slug,
    author: author.username,
    following: author.following,
    tagList,
    favorited,
    favoritesCount,
  }));
  expect([call.query, articlesCount, got]).toStrictEqual([call.query, matching.length, expected]);
}

async function paging(scene: Scene) {
  const queries = [
    {},
    { limit: 1 },
    { limit: 1, offset: 1 },
    { limit: 10, offset: 20 },
    { offset: ARTICLES },
    { limit: 100 },
    { limit: "", offset: "", tag: "", author: "", favorited: "", unknown: "ignored" },
  ];
  for (const query of queries) await assertList(scene, "GET /articles", { query }, scene.newestFirst);
}

async function feed(scene: Scene) {
  const { api, viewer: as, followed, newestFirst } = scene;
  for (const [method, username = ""] of [
    ["POST", "north"],
    ["POST", "south"],
    ["DELETE", "north"],
  ]) {
    await api.expect(200, `${method} /profiles/{username}/follow`, { as, path: { username } });
    if (method === "POST") followed.add(username);
    else followed.delete(username);
    const matching = newestFirst.filter(({ author }) => followed.has(author));
    for (const query of [{}, { limit: 3, offset: 2 }])
      await assertList(scene, "GET /articles/feed", { as, query }, matching);
  }
}

async function filters(scene: Scene) {
  let lists = 0;
  for (const tag of [undefined, "even", "unused"])
    for (const author of [undefined, "south", "nobody"])
      for (const favorited of [undefined, "west", "nobody"]) {
        const matching = scene.newestFirst.filter(
          (each) =>
            (!tag || each.tags.includes(tag)) &&
            (!author || each.author === author) &&
            (!favorited || each.fans.includes(favorited)),
        );
        const query = { ...(tag && { tag }), ...(author && { author }), ...(favorited && { favorited }) };
        await assertList(scene, "GET /articles", { query, as: scene.viewer }, matching);
        if (matching.length === 0) continue;
        await assertList(scene, "GET /articles", { query: { ...query, limit: 2, offset: 1 } }, matching);
        lists++;
      }
  expect(lists, "each combination of existing values matches something").toBe(8);
}

/** With more favorites than the request that deletes an article removes itself. */
async function popular({ api, viewer }: Scene) {
  const { slug } = await api.publish(viewer, { title: "Popular" });
  const path = { slug };
  const fans = await Promise.all(Array.from({ length: 22 }, (_, number) => api.register(`fan${number}`)));
  await Promise.all(fans.map((as) => api.expect(200, "POST /articles/{slug}/favorite", { as, path })));
  expect((await api.expect(200, "GET /articles/{slug}", { path })).article.favoritesCount).toBe(fans.length);
  await api.expect(204, "DELETE /articles/{slug}", { as: viewer, path });
  await until("no favorite is left", 30_000, async () => {
    const lists = await Promise.all(
      fans.map(({ username }) => api.expect(200, "GET /articles", { query: { favorited: username } })),
    );
    return lists.every(({ articlesCount }) => articlesCount === 0);
  });
}
