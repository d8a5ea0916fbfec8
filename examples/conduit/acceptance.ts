/**
 * The trusted part. For each operation: when it is refused (the first true predicate), what it changes, and its reply. An
 * execution server runs this to answer, and replicas run it on their own copies before anything reaches a client.
 */
import { type AcceptanceView, type ChangeView, counts, defineAcceptance, type ValueOf } from "@redoubt/application";
import type contract from "./contract.ts";
import { FOLLOWING_MAX } from "./contract.ts";

type Conduit = typeof contract;
type User = ValueOf<Conduit, "user">;
type Article = ValueOf<Conduit, "article">;
type Comment = ValueOf<Conduit, "comment">;
type View<Data = unknown> = Omit<AcceptanceView<Conduit, unknown, unknown, Data>, "reply">;

/** The title's words, followed by a part of the id so that equal titles get different slugs. */
function slugOf(title: string, id: string): string {
  const unaccented = title.normalize("NFKD").replace(/\p{Mark}/gu, "");
  const words = unaccented.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  return [...words.slice(0, 8).map((word) => word.slice(0, 20)), id.slice(0, 12)].join("-");
}

const timeOf = (now: number): string => new Date(now).toISOString();
const madeAt = (now: number) => ({ createdAt: timeOf(now), updatedAt: timeOf(now) });
const deleted = (nameOf: ChangeView["nameOf"], rows: readonly object[]) =>
  Object.fromEntries(rows.map((row) => [nameOf(row), null]));

function profileOf({ user, after }: View, id: string) {
  const viewer = user === null ? null : after.get(`user/${user}`);
  return { ...after.getOrThrow(`user/${id}`), following: viewer?.following.includes(id) ?? false };
}

function summaryOf(view: View, article: Article) {
  const favorited = view.user !== null && view.after.get(`favorite/${view.user}/${article.id}`) !== null;
  return { ...article, favorited, author: profileOf(view, article.author) };
}

function articleOf(view: View, id: string) {
  const article = view.after.getOrThrow(`article/${id}`);
  return { article: { ...summaryOf(view, article), body: view.after.getOrThrow(`body/${id}`) } };
}

const commentOf = (view: View, comment: Comment) => ({ ...comment, author: profileOf(view, comment.author) });
const pageOf = (view: View, articles: readonly Article[], articlesCount: number) => ({
  articles: articles.map((article) => summaryOf(view, article)),
  articlesCount,
});

const ownUser = ({ after, user }: View) => ({ user: after.getOrThrow(`user/${user}`) });
const theProfile = (view: View<{ person: Pick<User, "id"> }>) => ({ profile: profileOf(view, view.data.person.id) });
const theArticle = (view: View<{ post: Article }>) => articleOf(view, view.data.post.id);

export default defineAcceptance<Conduit>({
  $guards: { author: ({ data, user }) => data.post.author === user },
  $invariants: { user: { "follows-once": ({ following }) => new Set(following).size === following.length } },

  // The second check. It holds for every operation, whatever that operation's own code lets in.
  $policies: {
    user: {
      read: ({ value, user }) => value.id === user,
      create: true,
      change: ({ value, user }) => value.id === user,
    },
    article: {
      read: true,
      create: ({ value, user }) => value.author === user,
      change: ({ value, user, changed }) => value.author === user || changed.join() === "favoritesCount",
      delete: ({ value, user }) => value.author === user,
    },
    body: {
      read: true,
      create: ({ dataAfter, user }) => dataAfter.article?.author === user,
      change: ({ data, user }) => data.article?.author === user,
      delete: ({ dataAfter }) => dataAfter.article === null,
    },
    favorite: {
      read: true,
      create: ({ value, user }) => value.user === user,
      delete: ({ value, user, dataAfter }) => value.user === user || dataAfter.article === null,
    },
    comment: {
      read: true,
      create: ({ value, user }) => value.author === user,
      delete: ({ value, user, dataAfter }) => value.author === user || dataAfter.article === null,
    },
  },
  $effects: {
    purge: ({ caller, payload, after }) =>
      caller === "schedule:purge" || after.get(`article/${payload.article}`) === null,
  },
  $across: { "favorites-counted": counts("favorite", { in: "article/{article}", field: "favoritesCount" }) },

  register: {
    change({ input, newId }) {
      const { username, email } = input.user;
      return { [`user/${newId()}`]: { id: newId(), username, email, bio: "", image: "", following: [] } };
    },
    reply: ({ after, newId }) => ({ user: after.getOrThrow(`user/${newId()}`) }),
  },
  login: { reply: ({ data }) => ({ user: data.known }) },
  "current-user": { reply: ownUser },
  "update-user": {
    change({ input, data, user }) {
      const { password: _, ...updated } = { ...data.viewer, ...input.user };
      return { [`user/${user}`]: { ...updated, bio: updated.bio ?? "", image: updated.image ?? "" } };
    },
    reply: ownUser,
  },

  profile: { reply: theProfile },
  follow: {
    refusals: { "too-many": ({ data }) => new Set([...data.viewer.following, data.person.id]).size > FOLLOWING_MAX },
    change: ({ data: { viewer, person } }) => ({
      [`user/${viewer.id}`]: { ...viewer, following: [...new Set([...viewer.following, person.id])] },
    }),
    reply: theProfile,
  },
  unfollow: {
    change: ({ data: { viewer, person } }) => ({
      [`user/${viewer.id}`]: { ...viewer, following: viewer.following.filter((id) => id !== person.id) },
    }),
    reply: theProfile,
  },

  "list-articles": {
    // Only one of the two queries has run; the other is empty.
    reply(view) {
      const { page, picks, picked } = view.data;
      return pageOf(view, [...page, ...picked], page.count + picks.count);
    },
  },
  feed: { reply: (view) => pageOf(view, view.data.page, view.data.page.count) },
  "get-article": { reply: theArticle },
  publish: {
    change({ input, newId, user, now }) {
      const { body, tagList, ...fields } = input.article;
      const id = newId();
      const made = { id, author: user, slug: slugOf(fields.title, id), ...madeAt(now) };
      return {
        [`article/${id}`]: { ...fields, ...made, tagList: [...new Set(tagList)].sort(), favoritesCount: 0 },
        [`body/${id}`]: body,
      };
    },
    reply: (view) => articleOf(view, view.newId()),
  },
  "update-article": {
    change({ input, data, before, now }) {
      const { body, ...post } = { ...data.post, ...input.article, updatedAt: timeOf(now) };
      return {
        [`article/${post.id}`]: { ...post, slug: slugOf(post.title, post.id) },
        [`body/${post.id}`]: body ?? before.get(`body/${post.id}`),
      };
    },
    reply: theArticle,
  },
  "delete-article": {
    change: ({ data: { post, favorites }, nameOf }) => ({
      ...deleted(nameOf, [post, ...favorites]),
      [`body/${post.id}`]: null,
      effects: [{ name: "purge", payload: { article: post.id } }],
    }),
  },
  purge: {
    change({ input, data: { post, comments, favorites }, nameOf }) {
      if (post) return {};
      const effects = comments.next || favorites.next ? [{ name: "purge", payload: input } as const] : [];
      return { ...deleted(nameOf, [...comments, ...favorites]), effects };
    },
  },

  favorite: {
    change({ data, user }) {
      if (data.favorite) return {};
      const { id, author, tagList, createdAt, favoritesCount } = data.post;
      return {
        [`favorite/${user}/${id}`]: { user, article: id, author, tagList, createdAt },
        [`article/${id}`]: { ...data.post, favoritesCount: favoritesCount + 1 },
      };
    },
    reply: theArticle,
  },
  unfavorite: {
    change({ data: { post, favorite }, nameOf }) {
      if (!favorite) return {};
      return { [nameOf(favorite)]: null, [nameOf(post)]: { ...post, favoritesCount: post.favoritesCount - 1 } };
    },
    reply: theArticle,
  },

  "list-comments": { reply: (view) => ({ comments: view.data.comments.map((comment) => commentOf(view, comment)) }) },
  "add-comment": {
    change({ input, data, user, now, newNumber }) {
      const comment = { id: newNumber(), article: data.post.id, author: user, ...input.comment, ...madeAt(now) };
      return { [`comment/${comment.article}/${comment.id}`]: comment };
    },
    reply: (view) => ({
      comment: commentOf(view, view.after.getOrThrow(`comment/${view.data.post.id}/${view.newNumber()}`)),
    }),
  },
  "delete-comment": {
    refusals: { "not-author": ({ data, user }) => data.comment.author !== user },
    change: ({ data, nameOf }) => deleted(nameOf, [data.comment]),
  },

  tags: { reply: ({ data }) => ({ tags: data.tags }) },
});
