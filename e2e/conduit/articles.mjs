/** One article from publication to deletion, with favorites and comments. It starts and ends with an empty service. */
import { strict as assert } from "node:assert";
import { after, check, step } from "../cluster/harness.mjs";
import { TIMESTAMP } from "./api.mjs";
import { PLANTED } from "./passwords.mjs";

/** @typedef {import("./api.mjs").Api} Api */
/** @typedef {import("./api.mjs").User} User */
/** @typedef {{ api: Api, author: User, reader: User, path: { slug: string } }} Scene */

const EMPTY = { articles: [], articlesCount: 0 };

/**
 * @param {Api} api
 */
export function checkArticles(api) {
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

/** @param {Scene} scene */
async function assertEmpty({ api, reader }) {
  for (const query of [{}, { author: "author" }, { author: "nobody" }, { favorited: "reader" }, { tag: "moths" }])
    assert.deepEqual(await api.expect(200, "GET /articles", { query }), EMPTY);
  assert.deepEqual(await api.expect(200, "GET /articles/feed", { as: reader }), EMPTY);
  assert.deepEqual(await api.expect(200, "GET /tags"), { tags: [] });
}

/** @param {Scene} scene */
async function publish({ api, author, path }) {
  const given = { title: "What moths see at night?", description: "A field report", body: `Lamps. ${PLANTED}` };
  const article = await api.publish(author, { ...given, tagList: ["night", "moths"] });
  path.slug = article.slug;
  const { slug, createdAt, updatedAt, author: profile, ...rest } = article;
  assert.deepEqual(rest, { ...given, tagList: ["moths", "night"], favorited: false, favoritesCount: 0 });
  assert.match(slug, /^what-moths-see-at-night/);
  assert.match(createdAt, TIMESTAMP);
  assert.deepEqual([updatedAt, profile.username, profile.following], [createdAt, "author", false]);
  assert.deepEqual(await api.expect(200, "GET /articles/{slug}", { path }), { article });
  assert.deepEqual((await api.expect(200, "GET /tags")).tags.sort(), ["moths", "night"]);

  const twin = await api.publish(author, given);
  assert.notEqual(twin.slug, slug, "the same title gets another slug");
  assert.deepEqual(twin.tagList, []);
  const change = { article: { title: "A new title" } };
  const renamed = await api.expect(200, "PUT /articles/{slug}", { as: author, path: twin, body: change });
  assert.equal((await api.expect(200, "GET /articles/{slug}", { path: renamed.article })).article.title, "A new title");
  await api.expect(204, "DELETE /articles/{slug}", { as: author, path: renamed.article });

  const edited = await api.expect(200, "PUT /articles/{slug}", {
    as: author,
    path,
    body: { article: { body: "New" } },
  });
  assert.deepEqual({ ...edited.article, updatedAt }, { ...article, body: "New" });
  assert.ok(edited.article.updatedAt > updatedAt);
  assert.deepEqual(await api.expect(200, "GET /articles/{slug}", { path }), edited);
}

/** @param {Scene} scene */
async function favorite({ api, author, reader, path }) {
  /** @type {(operation: string, as?: User) => Promise<[boolean, number]>} */
  const state = async (operation, as) => {
    const { article } = await api.expect(200, operation, { path, ...(as && { as }) });
    return [article.favorited, article.favoritesCount];
  };
  assert.deepEqual(await state("POST /articles/{slug}/favorite", reader), [true, 1]);
  assert.deepEqual(await state("POST /articles/{slug}/favorite", reader), [true, 1]);
  assert.deepEqual(await state("GET /articles/{slug}"), [false, 1]);
  assert.deepEqual(await state("GET /articles/{slug}", author), [false, 1]);
  assert.deepEqual(await state("POST /articles/{slug}/favorite", author), [true, 2]);
  assert.deepEqual(await state("DELETE /articles/{slug}/favorite", author), [false, 1]);
  assert.deepEqual(await state("DELETE /articles/{slug}/favorite", author), [false, 1]);
  assert.deepEqual(await state("GET /articles/{slug}", reader), [true, 1]);
}

/** @param {Scene} scene */
async function comment({ api, author, reader, path }) {
  /** @type {(as: User, body: string) => Promise<any>} */
  const add = async (as, body) =>
    (await api.expect(200, "POST /articles/{slug}/comments", { as, path, body: { comment: { body } } })).comment;
  const list = async () => (await api.expect(200, "GET /articles/{slug}/comments", { path })).comments;
  assert.deepEqual(await list(), []);
  const first = await add(reader, "Thanks");
  const second = await add(author, "You are welcome");
  assert.deepEqual([first.body, first.author.username], ["Thanks", "reader"]);
  assert.match(first.createdAt, TIMESTAMP);
  assert.deepEqual(new Set(await list()), new Set([first, second]));

  const operation = "DELETE /articles/{slug}/comments/{id}";
  await api.expect(403, operation, { as: reader, path: { ...path, id: second.id } });
  await api.expect(422, operation, { as: reader, path: { ...path, id: "first" } });
  const elsewhere = await api.publish(reader, { title: "Elsewhere" });
  await api.expect(404, operation, { as: reader, path: { slug: elsewhere.slug, id: first.id } });
  await api.expect(204, "DELETE /articles/{slug}", { as: reader, path: elsewhere });
  await api.expect(204, operation, { as: reader, path: { ...path, id: first.id } });
  await api.expect(404, operation, { as: reader, path: { ...path, id: first.id } });
  assert.deepEqual(await list(), [second]);
}

/** @param {Scene} scene */
async function refusals({ api, author, reader, path }) {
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
  assert.deepEqual(await api.expect(200, "GET /articles/{slug}", { path }), before);
}

/**
 * @param {Api} api
 * @param {User} as
 * @param {string} slug
 */
async function assertNotFound(api, as, slug) {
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

/** It still has a favorite and a comment. @param {Scene} scene */
async function remove(scene) {
  const { api, author, path } = scene;
  await api.expect(204, "DELETE /articles/{slug}", { as: author, path });
  await assertNotFound(api, author, path.slug);
  await assertEmpty(scene);
}

/** @param {Api} api */
async function unicode(api) {
  const user = await api.register("Zoë 山田/🐉%", "zoe@example.com");
  await api.expect(200, "POST /users/login", { body: { user: { email: user.email, password: user.password } } });
  assert.equal((await api.expect(200, "GET /profiles/{username}", { path: user })).profile.username, user.username);
  for (const title of ["夜の蛾", "🐉 ?!"]) {
    const tag = "c++ & ü/🐉";
    const article = await api.publish(user, { title, body: '<b>"\\\u2028</b>', tagList: [tag] });
    assert.deepEqual([article.title, article.body], [title, '<b>"\\\u2028</b>']);
    assert.deepEqual(await api.expect(200, "GET /articles/{slug}", { path: article }), { article });
    for (const query of [{ tag }, { author: user.username }])
      assert.equal((await api.expect(200, "GET /articles", { query })).articles[0]?.slug, article.slug);
    assert.deepEqual(await api.expect(200, "GET /tags"), { tags: [tag] });
    await api.expect(204, "DELETE /articles/{slug}", { as: user, path: article });
  }
}
