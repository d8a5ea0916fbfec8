import { TestKit } from "@redoubt/application/test";
import { expect, test } from "vitest";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";

interface Listed {
  readonly articles: readonly { readonly title: string; readonly favorited: boolean }[];
  readonly articlesCount: number;
}

/** Conduit with the users ada and bob. `call` runs an operation as a user and requires that its change is accepted. */
function conduit() {
  const kit = new TestKit({ contract, acceptance });
  for (const id of ["ada", "bob"])
    kit.put(`user/${id}`, { id, username: id, email: `${id}@example.org`, bio: "", image: "", following: [] });
  let now = 0;
  const call = async (user: string | undefined, operation: string, input: object = {}) => {
    const { outcome, reply } = await kit.run(operation, input, { user, now: ++now });
    expect(outcome).toEqual({ pass: true });
    return reply;
  };
  const publish = async (user: string, title: string, tagList: string[] = []) => {
    const { body } = await call(user, "publish", { article: { title, description: "", body: "Text", tagList } });
    return (body as { article: { slug: string } }).article.slug;
  };
  const titles = async (user: string | undefined, operation: string, input: object = {}) => {
    const { articles, articlesCount } = (await call(user, operation, input)).body as Listed;
    return [articles.map(({ title }) => title).join(" "), articlesCount];
  };
  return { kit, call, publish, titles };
}

test("articles are listed newest first, by any combination of filters", async () => {
  const { call, publish, titles } = conduit();
  const first = await publish("ada", "A", ["zod", "dragons"]);
  const second = await publish("bob", "B", ["dragons"]);
  await publish("ada", "C");
  for (const slug of [first, second]) await call("bob", "favorite", { slug });

  expect(await titles(undefined, "list-articles")).toEqual(["C B A", 3]);
  expect(await titles(undefined, "list-articles", { limit: 1, offset: 1 })).toEqual(["B", 3]);
  expect(await titles("ada", "list-articles", { tag: "dragons" })).toEqual(["B A", 2]);
  expect(await titles("ada", "list-articles", { tag: "dragons", author: "ada" })).toEqual(["A", 1]);
  expect(await titles("ada", "list-articles", { favorited: "bob" })).toEqual(["B A", 2]);
  expect(await titles("ada", "list-articles", { favorited: "bob", tag: "zod" })).toEqual(["A", 1]);
  expect(await titles("ada", "list-articles", { author: "nobody" })).toEqual(["", 0]);
  expect((await call(undefined, "tags")).body).toEqual({ tags: ["dragons", "zod"] });
});

test("the feed has the articles of followed users", async () => {
  const { call, publish, titles } = conduit();
  await publish("ada", "A");
  await publish("bob", "B");
  expect(await titles("bob", "feed")).toEqual(["", 0]);
  expect((await call("bob", "follow", { username: "ada" })).body).toEqual({
    profile: { username: "ada", bio: "", image: "", following: true },
  });
  expect(await titles("bob", "feed")).toEqual(["A", 1]);
  await call("bob", "unfollow", { username: "ada" });
  expect(await titles("bob", "feed")).toEqual(["", 0]);
});

test("only its author changes or deletes an article, and its comments and favorites go with it", async () => {
  const { kit, call, publish, titles } = conduit();
  const slug = await publish("ada", "Café, world!");
  expect(slug).toMatch(/^cafe-world-[0-9a-f]{12}$/);
  const article = kit
    .objects()
    .find((object) => object.startsWith("article/"))
    ?.slice("article/".length);
  await call("bob", "favorite", { slug });
  await call("bob", "add-comment", { slug, comment: { body: "Nice" } });
  expect((await call("bob", "update-article", { slug, article: { body: "Mine" } })).status).toBe(403);
  expect((await call("bob", "delete-article", { slug })).status).toBe(403);
  expect((await call("ada", "update-article", { slug, article: { body: "New" } })).body).toMatchObject({
    article: { slug, body: "New", favoritesCount: 1, favorited: false },
  });

  expect((await call("ada", "delete-article", { slug })).status).toBe(200);
  expect((await call(undefined, "get-article", { slug })).status).toBe(404);
  expect(await titles("bob", "list-articles", { favorited: "bob" })).toEqual(["", 0]);
  await call(undefined, "purge", { article });
  expect(kit.objects().filter((object) => !object.startsWith("$"))).toEqual(["user/ada", "user/bob"]);
});

test("a compromised server cannot publish under another user's name", async () => {
  const { kit } = conduit();
  const record = await kit.execute(
    "publish",
    { article: { title: "A", description: "", body: "Text" } },
    { user: "bob" },
  );
  const asAda = JSON.parse(JSON.stringify(record.writes).replaceAll('"bob"', '"ada"')) as typeof record.writes;
  expect(kit.judge({ ...record, writes: asAda })).toMatchObject({ pass: false });
});
