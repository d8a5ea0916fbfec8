/** Typical use of Conduit. `redoubt app attack` forges the result of each of these requests, and of variations of them. */
import type { Scenarios } from "@redoubt/application/test";
import type contract from "./contract.ts";

const password = "correct horse battery";

export default {
  async "two users write, follow, comment and clean up"(run) {
    const register = async (username: string) => {
      const { newId } = await run("register", { user: { username, email: `${username}@example.org`, password } });
      return { user: newId };
    };
    const publish = async (title: string, tagList: string[], author: { user: string }) => {
      const { body } = await run(
        "publish",
        { article: { title, description: "Notes", body: "Text", tagList } },
        author,
      );
      return body.article.slug;
    };
    const ada = await register("ada");
    const bob = await register("bob");
    await run("login", { user: { email: "ada@example.org", password } });
    await run("update-user", { user: { bio: "Counts things", password: "another password" } }, ada);
    await run("current-user", {}, ada);

    const slug = await publish("Engines", ["math", "machines"], ada);
    const second = await publish("Looms", ["machines"], ada);
    await publish("Gardens", ["plants"], bob);
    await run("follow", { username: "ada" }, bob);
    await run("profile", { username: "ada" }, bob);
    for (const reader of [ada, bob]) await run("favorite", { slug }, reader);
    await run("favorite", { slug: second }, bob);
    const { body } = await run("add-comment", { slug, comment: { body: "Does it weave?" } }, bob);
    await run("add-comment", { slug, comment: { body: "Only algebra." } }, ada);

    await run("feed", {}, bob);
    await run("list-articles", { tag: "machines" });
    await run("list-articles", { author: "ada", favorited: "bob" }, ada);
    await run("list-comments", { slug });
    await run("get-article", { slug }, bob);
    await run("tags", {});

    await run("update-article", { slug: second, article: { title: "Punched cards", body: "Revised" } }, ada);
    await run("delete-comment", { slug, id: body.comment.id }, bob);
    await run("unfavorite", { slug }, ada);
    await run("unfollow", { username: "ada" }, bob);
    await run("delete-article", { slug }, ada);
  },
} satisfies Scenarios<typeof contract>;
