/**
 * The trusted part. For each operation: when it is refused (the first true predicate), what it may change, and its reply as a
 * function of the state. Replicas run this on their own copies before anything reaches a client.
 */
import { type AcceptanceView, all, defineAcceptance, emits, resultsIn, type ValueOf } from "@redoubt/application";
import type contract from "./contract.ts";
import { FOLLOWING_MAX, present, slugOf, timeOf } from "./contract.ts";

type Conduit = typeof contract;
type User = ValueOf<Conduit, "user">;
type Article = ValueOf<Conduit, "article">;
type Comment = ValueOf<Conduit, "comment">;
type View<Data = unknown> = Omit<AcceptanceView<Conduit, unknown, unknown, Data>, "reply">;

const viewerOf = ({ user, after }: View): User | null => (user === null ? null : after.get(`user/${user}`));

function profileOf(view: View, id: string) {
  return { ...present(view.after.get(`user/${id}`)), following: viewerOf(view)?.following.includes(id) ?? false };
}

function summaryOf(view: View, article: Article) {
  const favorited = view.user !== null && view.after.get(`favorite/${view.user}/${article.id}`) !== null;
  return { ...article, favorited, author: profileOf(view, article.author) };
}

function articleOf(view: View, id: string) {
  const article = present(view.after.get(`article/${id}`));
  return { article: { ...summaryOf(view, article), body: present(view.after.get(`body/${id}`)) } };
}

const commentOf = (view: View, comment: Comment) => ({ ...comment, author: profileOf(view, comment.author) });
const pageOf = (view: View, articles: readonly Article[], articlesCount: number) => ({
  articles: articles.map((article) => summaryOf(view, article)),
  articlesCount,
});

const ownUser = (view: View) => ({ user: present(viewerOf(view)) });
const theProfile = (view: View<{ person: User | null }>) => ({
  profile: profileOf(view, present(view.data.person).id),
});
const theArticle = (view: View<{ post: Article | null }>) => articleOf(view, present(view.data.post).id);

/** Everything that the access list names is gone. */
const scopeDeleted = ({ touched }: View) => Object.fromEntries(touched.map((object) => [object, null]));

const noAccount = { "no-account": ({ data }: View<{ viewer: User | null }>) => data.viewer === null };
const noProfile = { "no-profile": ({ data }: View<{ person: User | null }>) => data.person === null };
const noArticle = { "no-article": ({ data }: View<{ post: Article | null }>) => data.post === null };
const notAuthor = { "not-author": ({ data, user }: View<{ post: Article | null }>) => data.post?.author !== user };

/** Registering with one's own address again is refused too, so `own` is given only for an update. */
const taken = (own: (view: View) => string | null) => ({
  "email-taken": (view: View<{ sameEmail: User | null }>) => isOther(view.data.sameEmail, own(view)),
  "username-taken": (view: View<{ sameUsername: User | null }>) => isOther(view.data.sameUsername, own(view)),
});
const isOther = (holder: User | null, id: string | null): boolean => holder !== null && holder.id !== id;

export default defineAcceptance<Conduit>({
  register: {
    refusals: taken(() => null),
    accept: resultsIn(({ input: { user }, newId }) => ({
      [`user/${newId()}`]: {
        id: newId(),
        username: user.username,
        email: user.email,
        bio: "",
        image: "",
        following: [],
      },
    })),
    reply: ({ after, newId }) => ({ user: present(after.get(`user/${newId()}`)) }),
  },
  login: {
    refusals: { invalid: ({ data }) => data.known === null },
    reply: ({ data }) => ({ user: present(data.known) }),
  },
  "current-user": { refusals: noAccount, reply: ownUser },
  "update-user": {
    refusals: { ...noAccount, ...taken(({ user }) => user) },
    accept: resultsIn(({ input, data, user }) => {
      const { password: _, ...updated } = { ...present(data.viewer), ...input.user };
      return { [`user/${user}`]: { ...updated, bio: updated.bio ?? "", image: updated.image ?? "" } };
    }),
    reply: ownUser,
  },

  profile: { refusals: noProfile, reply: theProfile },
  follow: {
    refusals: {
      ...noAccount,
      ...noProfile,
      "too-many": ({ data }) => new Set([...present(data.viewer).following, data.person?.id]).size > FOLLOWING_MAX,
    },
    accept: resultsIn(({ data, user }) => ({
      [`user/${user}`]: {
        ...data.viewer,
        following: [...new Set([...present(data.viewer).following, data.person?.id])],
      },
    })),
    reply: theProfile,
  },
  unfollow: {
    refusals: { ...noAccount, ...noProfile },
    accept: resultsIn(({ data, user }) => ({
      [`user/${user}`]: { ...data.viewer, following: data.viewer?.following.filter((id) => id !== data.person?.id) },
    })),
    reply: theProfile,
  },

  "list-articles": {
    // Only one of the two queries has run; the other is empty.
    reply: (view) => {
      const { page, picks, picked } = view.data;
      return pageOf(view, [...page, ...picked], page.count + picks.count);
    },
  },
  feed: { reply: (view) => pageOf(view, view.data.page, view.data.page.count) },
  "get-article": { refusals: noArticle, reply: theArticle },
  publish: {
    refusals: noAccount,
    accept: resultsIn(({ input, newId, user, now }) => {
      const { body, tagList, ...fields } = input.article;
      const id = newId();
      const made = { id, author: user, slug: slugOf(fields.title, id), createdAt: timeOf(now), updatedAt: timeOf(now) };
      return {
        [`article/${id}`]: { ...fields, ...made, tagList: [...new Set(tagList)].sort(), favoritesCount: 0 },
        [`body/${id}`]: body,
      };
    }),
    reply: (view) => articleOf(view, view.newId()),
  },
  "update-article": {
    refusals: { ...noArticle, ...notAuthor },
    accept: resultsIn(({ input, data, before, now }) => {
      const { body, ...post } = { ...present(data.post), ...input.article, updatedAt: timeOf(now) };
      return {
        [`article/${post.id}`]: { ...post, slug: slugOf(post.title, post.id) },
        [`body/${post.id}`]: body ?? before.get(`body/${post.id}`),
      };
    }),
    reply: theArticle,
  },
  "delete-article": {
    refusals: { ...noArticle, ...notAuthor },
    accept: all(
      resultsIn(scopeDeleted),
      emits(({ data }) => [{ name: "purge", payload: { article: present(data.post).id } }]),
    ),
    reply: () => null,
  },
  purge: {
    accept: all(
      resultsIn(scopeDeleted),
      emits(({ input, data }) =>
        data.comments.next || data.favorites.next ? [{ name: "purge", payload: input }] : [],
      ),
    ),
    reply: () => null,
  },

  favorite: {
    refusals: { ...noAccount, ...noArticle },
    accept: resultsIn(({ data, user }) => {
      const { id, author, tagList, createdAt, favoritesCount } = present(data.post);
      return {
        [`favorite/${user}/${id}`]: { user, article: id, author, tagList, createdAt },
        [`article/${id}`]: { ...data.post, favoritesCount: favoritesCount + (data.favorite ? 0 : 1) },
      };
    }),
    reply: theArticle,
  },
  unfavorite: {
    refusals: noArticle,
    accept: resultsIn(({ data, user }) => {
      const { id, favoritesCount } = present(data.post);
      return {
        [`favorite/${user}/${id}`]: null,
        [`article/${id}`]: { ...data.post, favoritesCount: favoritesCount - (data.favorite ? 1 : 0) },
      };
    }),
    reply: theArticle,
  },

  "list-comments": {
    refusals: noArticle,
    reply: (view) => ({ comments: view.data.comments.map((comment) => commentOf(view, comment)) }),
  },
  "add-comment": {
    refusals: { ...noAccount, ...noArticle },
    accept: resultsIn(({ input, data, user, now, newNumber }) => {
      const made = {
        id: newNumber(),
        article: data.post?.id,
        author: user,
        createdAt: timeOf(now),
        updatedAt: timeOf(now),
      };
      return { [`comment/${made.article}/${made.id}`]: { ...made, body: input.comment.body } };
    }),
    reply: (view) => ({
      comment: commentOf(view, present(view.after.get(`comment/${view.data.post?.id}/${view.newNumber()}`))),
    }),
  },
  "delete-comment": {
    refusals: {
      ...noArticle,
      "no-comment": ({ data }) => data.comment === null,
      "not-author": ({ data, user }) => data.comment?.author !== user,
    },
    accept: resultsIn(({ data, nameOf }) => ({ [nameOf(present(data.comment))]: null })),
    reply: () => null,
  },

  tags: { reply: ({ data }) => ({ tags: data.tags }) },
});
