/** One article from publication to deletion, with favorites and comments. It starts and ends with an empty service. */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import type { Json } from "../harness/http.ts";
import { after, check, step } from "../harness/suite.ts";
import { type Api, TIMESTAMP, type User } from "./api.ts";
import { PLANTED } from "./passwords.ts";

export type Scene = { api: Api; author: User; reader: User; path: { slug: string } };

const EMPTY = { articles: [], articlesCount: 0 };

export function checkArticles(api: Api) {
  const scene = step(async () => {
    const [author, reader] = await Promise.all([api.register("author"), api.register("reader")]);
    return { api, author, reader, path: { slug: "" } };
  });
  check("a new service is empty", () => scene().then(assertEmpty));
  const published = check("an article is published, read and edited", () => scene().then(publish));
  const favorited = check("an article is favorited and unfavorited", [published], () => scene().then(favorite));
  const commented = check("comments are added, listed and deleted", [published], () => scene().then(comment));
  check("another user's article gets 403, a missing one 404, bad input 422", [published], () => scene().then(refusals));
  return [
    check("a deleted article is gone everywhere", [published, after([favorited, commented])], () =>
      scene().then(remove),
    ),
    check("names, titles, tags and passwords may contain Unicode", () => unicode(api)),
  ];
}

async function assertEmpty({ api, reader }: Scene) {
  for (const query of [{}, { author: "author" }, { author: "nobody" }, { favorited: "reader" }, { tag: "moths" }])
    expect(await api.expect(200, "GET /articles", { query })).toStrictEqual(EMPTY);
  expect(await api.expect(200, "GET /articles/feed", { as: reader })).toStrictEqual(EMPTY);
  expect(await api.expect(200, "GET /tags")).toStrictEqual({ tags: [] });
}

async function publish({ api, author, path }: Scene) {
  const given = { title: "What moths see at night?", description: "A field report", body: `Lamps. ${PLANTED}` };
  const article = await api.publish(author, { ...given, tagList: ["night", "moths"] });
  path.slug = article.slug;
  const { slug, createdAt, updatedAt, author: profile, ...rest } = article;
  expect(rest).toStrictEqual({ ...given, tagList: ["moths", "night"], favorited: false, favoritesCount: 0 });
  expect(slug).toMatch(/^what-moths-see-at-night/);
  expect(createdAt).toMatch(TIMESTAMP);
  expect([updatedAt, profile.username, profile.following]).toStrictEqual([createdAt, "author", false]);
  expect(await api.expect(200, "GET /articles/{slug}", { path })).toStrictEqual({ article });
  expect((await api.expect(200, "GET /tags")).tags.sort()).toStrictEqual(["moths", "night"]);

  const twin = await api.publish(author, given);
  expect(twin.slug, "the same title gets another slug").not.toBe(slug);
  expect(twin.tagList).toStrictEqual([]);
  const change = { article: { title: "A new title" } };
  const renamed = await api.expect(200, "PUT /articles/{slug}", { as: author, path: twin, body: change });
  expect((await api.expect(200, "GET /articles/{slug}", { path: renamed.article })).article.title).toBe("A new title");
  await api.expect(204, "DELETE /articles/{slug}", { as: author, path: renamed.article });

  const edited = await api.expect(200, "PUT /articles/{slug}", {
    as: author,
    path,
    body: { article: { body: "New" } },
  });
  expect({ ...edited.article, updatedAt }).toStrictEqual({ ...article, body: "New" });
  assert.ok(edited.article.updatedAt > updatedAt);
  expect(await api.expect(200, "GET /articles/{slug}", { path })).toStrictEqual(edited);
}

async function favorite({ api, author, reader, path }: Scene) {
  const state: (operation: string, as?: User) => Promise<[boolean, number]> = async (operation, as) => {
    const { article } = await api.expect(200, operation, { path, ...(as && { as }) });
    return [article.favorited, article.favoritesCount];
  };
  expect(await state("POST /articles/{slug}/favorite", reader)).toStrictEqual([true, 1]);
  expect(await state("POST /articles/{slug}/favorite", reader)).toStrictEqual([true, 1]);
  expect(await state("GET /articles/{slug}")).toStrictEqual([false, 1]);
  expect(await state("GET /articles/{slug}", author)).toStrictEqual([false, 1]);
  expect(await state("POST /articles/{slug}/favorite", author)).toStrictEqual([true, 2]);
  expect(await state("DELETE /articles/{slug}/favorite", author)).toStrictEqual([false, 1]);
  expect(await state("DELETE /articles/{slug}/favorite", author)).toStrictEqual([false, 1]);
  expect(await state("GET /articles/{slug}", reader)).toStrictEqual([true, 1]);
}

async function comment({ api, author, reader, path }: Scene) {
  const add: (as: User, body: string) => Promise<Json> = async (as, body) =>
    (await api.expect(200, "POST /articles/{slug}/comments", { as, path, body: { comment: { body } } })).comment;
  const list = async () => (await api.expect(200, "GET /articles/{slug}/comments", { path })).comments;
  expect(await list()).toStrictEqual([]);
  const first = await add(reader, "Thanks");
  const second = await add(author, "You are welcome");
  expect([first.body, first.author.username]).toStrictEqual(["Thanks", "reader"]);
  expect(first.createdAt).toMatch(TIMESTAMP);
  expect(new Set(await list())).toStrictEqual(new Set([first, second]));

  const operation = "DELETE /articles/{slug}/comments/{id}";
  await api.expect(403, operation, { as: reader, path: { ...path, id: second.id } });
  await api.expect(422, operation, { as: reader, path: { ...path, id: "first" } });
  const elsewhere = await api.publish(reader, { title: "Elsewhere" });
  await api.expect(404, operation, { as: reader, path: { slug: elsewhere.slug, id: first.id } });
  await api.expect(204, "DELETE /articles/{slug}", { as: reader, path: elsewhere });
  await api.expect(204, operation, { as: reader, path: { ...path, id: first.id } });
  await api.expect(404, operation, { as: reader, path: { ...path, id: first.id } });
  expect(await list()).toStrictEqual([second]);
}

async function refusals({ api, author, reader, path }: Scene) {
  const before = await api.expect(200, "GET /articles/{slug}", { path });
  await api.expect(403, "PUT /articles/{slug}", { as: reader, path, body: { article: { body: "Mine" } } });
  await api.expect(403, "DELETE /articles/{slug}", { as: reader, path });
  await assertNotFound(api, author, "no such/slug");
  const valid = { title: "Title", description: "Description", body: "Body" };
  for (const change of [{ title: "" }, { title: undefined }, { body: 7 }, { tagList: "moths" }])
    await api.expect(422, "POST /articles", { as: author, body: { article: { ...valid, ...change } } });
  await api.expect(422, "PUT /articles/{slug}", { as: author, path, body: { article: { title: "" } } });
  await api.expect(422, "POST /articles/{slug}/comments", { as: author, path, body: { comment: { body: "" } } });
  for (const query of [{ limit: 0 }, { limit: "ten" }, { offset: -1 }])
    await api.expect(422, "GET /articles", { query });
  expect(await api.expect(200, "GET /articles/{slug}", { path })).toStrictEqual(before);
}

async function assertNotFound(api: Api, as: User, slug: string) {
  const call = { as, path: { slug, id: 1 } };
  await api.expect(404, "GET /articles/{slug}", call);
  await api.expect(404, "PUT /articles/{slug}", { ...call, body: { article: { body: "Text" } } });
  await api.expect(404, "DELETE /articles/{slug}", call);
  await api.expect(404, "GET /articles/{slug}/comments", call);
  await api.expect(404, "POST /articles/{slug}/comments", { ...call, body: { comment: { body: "Text" } } });
  await api.expect(404, "DELETE /articles/{slug}/comments/{id}", call);
  await api.expect(404, "POST /articles/{slug}/favorite", call);
  await api.expect(404, "DELETE /articles/{slug}/favorite", call);
}

/** It still has a favorite and a comment. */
async function remove(scene: Scene) {
  const { api, author, path } = scene;
  await api.expect(204, "DELETE /articles/{slug}", { as: author, path });
  await assertNotFound(api, author, path.slug);
  await assertEmpty(scene);
}

async function unicode(api: Api) {
  const user = await api.register("Zoë 山田/🐉%", "zoe@example.com");
  await api.expect(200, "POST /users/login", { body: { user: { email: user.email, password: user.password } } });
  expect((await api.expect(200, "GET /profiles/{username}", { path: user })).profile.username).toBe(user.username);
  for (const title of ["夜の蛾", "🐉 ?!"]) {
    const tag = "c++ & ü/🐉";
    const article = await api.publish(user, { title, body: '<b>"\\\u2028</b>', tagList: [tag] });
    expect([article.title, article.body]).toStrictEqual([title, '<b>"\\\u2028</b>']);
    expect(await api.expect(200, "GET /articles/{slug}", { path: article })).toStrictEqual({ article });
    for (const query of [{ tag }, { author: user.username }])
      expect((await api.expect(200, "GET /articles", { query })).articles[0]?.slug).toBe(article.slug);
    expect(await api.expect(200, "GET /tags")).toStrictEqual({ tags: [tag] });
    await api.expect(204, "DELETE /articles/{slug}", { as: user, path: article });
  }
}
