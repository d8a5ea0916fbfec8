/** Filters, paging and the feed, compared with a plain list of what was published. */
import { strict as assert } from "node:assert";
import { check, step } from "../cluster/harness.mjs";
import { until } from "../cluster/place.mjs";

/** @typedef {import("./api.mjs").Api} Api */
/** @typedef {import("./api.mjs").User} User */
/** @typedef {{ slug: string, author: string, tags: string[], fans: string[] }} Published */
/** @typedef {{ api: Api, newestFirst: Published[], viewer: User, followed: Set<string> }} Scene */

/** More than the default page. */
const ARTICLES = 23;
const PAGE = 20;

/**
 * @param {Api} api
 */
export function checkLists(api) {
  const scene = step(async () => {
    const users = await Promise.all(["north", "south", "west"].map((name) => api.register(name)));
    const viewer = /** @type {User} */ (users[2]);
    return { api, newestFirst: await publishAll(api, users), viewer, followed: new Set() };
  });
  return [
    check("lists are paged, newest first, with the total count", () => scene().then(paging)),
    check("the feed has the articles of followed authors", () => scene().then(feed)),
    check("the tag, author and favorited filters combine", () => scene().then(filters)),
    check("concurrent favorites are all counted, and are deleted with their article", () => scene().then(popular)),
  ];
}

/**
 * @param {Api} api
 * @param {User[]} users
 */
async function publishAll(api, users) {
  /** @type {Published[]} */
  const newestFirst = [];
  for (let number = 0; number < ARTICLES; number++) {
    const author = /** @type {User} */ (users[number % users.length]);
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

/**
 * @param {Scene} scene
 * @param {string} operation
 * @param {{ query: Record<string, string | number>, as?: User }} call
 * @param {Published[]} matching
 */
async function assertList({ api, followed }, operation, call, matching) {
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
  const got = articles.map((/** @type {any} */ { slug, author, tagList, favorited, favoritesCount }) => ({
    slug,
    author: author.username,
    following: author.following,
    tagList,
    favorited,
    favoritesCount,
  }));
  assert.deepEqual([call.query, articlesCount, got], [call.query, matching.length, expected]);
}

/** @param {Scene} scene */
async function paging(scene) {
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

/** @param {Scene} scene */
async function feed(scene) {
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

/** @param {Scene} scene */
async function filters(scene) {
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
  assert.equal(lists, 8, "each combination of existing values matches something");
}

/** With more favorites than the request that deletes an article removes itself. @param {Scene} scene */
async function popular({ api, viewer }) {
  const { slug } = await api.publish(viewer, { title: "Popular" });
  const path = { slug };
  const fans = await Promise.all(Array.from({ length: 22 }, (_, number) => api.register(`fan${number}`)));
  await Promise.all(fans.map((as) => api.expect(200, "POST /articles/{slug}/favorite", { as, path })));
  assert.equal((await api.expect(200, "GET /articles/{slug}", { path })).article.favoritesCount, fans.length);
  await api.expect(204, "DELETE /articles/{slug}", { as: viewer, path });
  await until("no favorite is left", 30_000, async () => {
    const lists = await Promise.all(
      fans.map(({ username }) => api.expect(200, "GET /articles", { query: { favorited: username } })),
    );
    return lists.every(({ articlesCount }) => articlesCount === 0) ? true : undefined;
  });
}
