/**
 * The handlers. Nothing here is trusted: it may use any package, and an attacker may take it over. Refusals and replies come
 * from acceptance.ts, so a handler runs only when no refusal applies, and read-only operations need none.
 */
import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";
import { present, slugOf, timeOf } from "./contract.ts";

export default defineExecution<typeof contract>({
  async register(transaction, { user: { username, email } }, context) {
    const id = context.newId();
    await transaction.create(`user/${id}`, { id, username, email, bio: "", image: "", following: [] });
  },

  "update-user"(transaction, { user: changes }, { data }) {
    const user = present(data.viewer);
    user.username = changes.username ?? user.username;
    user.email = changes.email ?? user.email;
    if (changes.bio !== undefined) user.bio = changes.bio ?? "";
    if (changes.image !== undefined) user.image = changes.image ?? "";
    transaction.set(`user/${user.id}`, user);
  },

  follow(transaction, _input, { data }) {
    const user = present(data.viewer);
    const { id } = present(data.person);
    if (!user.following.includes(id))
      transaction.set(`user/${user.id}`, { ...user, following: [...user.following, id] });
  },

  unfollow(transaction, _input, { data }) {
    const user = present(data.viewer);
    transaction.set(`user/${user.id}`, { ...user, following: user.following.filter((id) => id !== data.person?.id) });
  },

  async publish(transaction, { article: { title, description, body, tagList } }, context) {
    const id = context.newId();
    await transaction.create(`body/${id}`, body);
    await transaction.create(`article/${id}`, {
      id,
      author: present(context.user),
      slug: slugOf(title, id),
      title,
      description,
      tagList: [...new Set(tagList)].sort(),
      createdAt: timeOf(context.now),
      updatedAt: timeOf(context.now),
      favoritesCount: 0,
    });
  },

  "update-article"(transaction, { article: { body, ...changes } }, { data, now }) {
    const post = { ...present(data.post), ...changes, updatedAt: timeOf(now) };
    transaction.set(`article/${post.id}`, { ...post, slug: slugOf(post.title, post.id) });
    if (body !== undefined) transaction.set(`body/${post.id}`, body);
  },

  async "delete-article"(transaction, _input, { data, nameOf }) {
    const post = present(data.post);
    await transaction.delete(`body/${post.id}`);
    for (const row of [post, ...data.favorites]) await transaction.delete(nameOf(row));
    transaction.emit("purge", { article: post.id });
  },

  async purge(transaction, { article }, { data, nameOf }) {
    for (const row of [...data.comments, ...data.favorites]) await transaction.delete(nameOf(row));
    if (data.comments.next || data.favorites.next) transaction.emit("purge", { article });
  },

  async favorite(transaction, _input, { data, user }) {
    if (data.favorite) return;
    const post = present(data.post);
    const { id, author, tagList, createdAt } = post;
    await transaction.create(`favorite/${user}/${id}`, {
      user: present(user),
      article: id,
      author,
      tagList,
      createdAt,
    });
    transaction.set(`article/${id}`, { ...post, favoritesCount: post.favoritesCount + 1 });
  },

  async unfavorite(transaction, _input, { data, nameOf }) {
    if (!data.favorite) return;
    const post = present(data.post);
    await transaction.delete(nameOf(data.favorite));
    transaction.set(`article/${post.id}`, { ...post, favoritesCount: post.favoritesCount - 1 });
  },

  async "add-comment"(transaction, { comment: { body } }, context) {
    const article = present(context.data.post).id;
    const id = context.newNumber();
    const createdAt = timeOf(context.now);
    const comment = { id, article, author: present(context.user), body, createdAt, updatedAt: createdAt };
    await transaction.create(`comment/${article}/${id}`, comment);
  },

  async "delete-comment"(transaction, _input, { data, nameOf }) {
    await transaction.delete(nameOf(present(data.comment)));
  },
});
