/**
 * Conduit, the blogging API of the RealWorld project: users, profiles, articles, comments, favorites and tags.
 * This file says what is stored, which routes exist and what each request may touch. It holds data only.
 */
import { defineContract, secret } from "@redoubt/application";
import { z } from "zod";

export const FOLLOWING_MAX = 300;

const id = z.string();
const time = z.iso.datetime();
const name = z.string().trim().min(1).max(100);
const email = z.email().max(254).toLowerCase();
const password = secret(z.string().min(1).max(1024));
const bio = z.string().max(1000);
const image = z.string().max(1000);
const slug = z.string().max(200);
const title = z.string().trim().min(1).max(200);
const description = z.string().max(500);
const body = z.string().min(1).max(100_000);
const tagList = z.array(name).max(16);
const paging = { limit: z.int().min(1).max(200).default(20), offset: z.int().min(0).max(10_000).default(0) };

// What is stored. An article's body is an object of its own, so that lists do not read it.
const user = z.strictObject({ id, username: name, email, bio, image, following: z.array(id).max(FOLLOWING_MAX) });
const summary = { slug, title, description, tagList, createdAt: time, updatedAt: time, favoritesCount: z.int().min(0) };
const article = z.strictObject({ id, author: id, ...summary });
const favorite = z.strictObject({ user: id, article: id, author: id, tagList, createdAt: time });
const note = { id: z.int(), body: z.string().min(1).max(5000), createdAt: time, updatedAt: time };
const comment = z.strictObject({ article: id, author: id, ...note });

// What clients get. z.object drops the fields that it does not name.
const profile = z.object({ username: name, bio, image, following: z.boolean() });
const listed = z.object({ ...summary, favorited: z.boolean(), author: profile });
const shownComment = z.object({ ...note, author: profile });
const oneUser = z.object({ user: z.object({ username: name, email, bio, image }) });
const oneProfile = z.object({ profile });
const oneArticle = z.object({ article: listed.extend({ body }) });
const manyArticles = z.object({ articles: z.array(listed), articlesCount: z.int() });

const errorBody = (message: string) => ({ errors: { body: [message] } });
const refusal = (status: number, message: string) => ({
  status,
  title: message,
  detail: message,
  body: errorBody(message),
});
const notAuthor = { "not-author": refusal(403, "only the author may do this") };
const taken = {
  refusals: {
    "email-taken": refusal(422, "email has already been taken"),
    "username-taken": refusal(422, "username has already been taken"),
  },
  onConflict: { "user.email": "email-taken", "user.username": "username-taken" },
} as const;

// Access entries that several operations share. `as` names a result for later entries and for acceptance.ts.
const viewer = { object: "user/{$user}", mode: "read", as: "viewer" } as const;
const member = { ...viewer, orRefuse: "no-account" } as const;
const ownUser = { ...member, mode: "write" } as const;
// A user may read only their own record. Of others, operations see only these fields.
const others = { mode: "read", internal: ["id", "username", "bio", "image"] } as const;
const ownLogin = { internal: [...others.internal, "email"] } as const;
const named = (username: string) => ({ find: "user", where: { username }, ...others }) as const;
const person = { ...named("{username}"), as: "person", orRefuse: "no-profile" } as const;
const post = { find: "article", where: { slug: "{slug}" }, as: "post", orRefuse: "no-article" } as const;
const changedPost = { object: "article/{post.id}", mode: "write" } as const;
const postAuthor = { object: "user/{post.author}", ...others } as const;
const postBody = { object: "body/{post.id}", mode: "read" } as const;
const ownFavorite = { object: "favorite/{$user}/{post.id}", mode: "read", as: "favorite" } as const;
const page = { limit: "{limit}", offset: "{offset}", count: true } as const;
const pageDetails = [
  { object: "user/{page[].author}", ...others },
  { object: "favorite/{$user}/{page[].id}", mode: "read" },
] as const;

const anybody = ["anonymous"];
const signedIn = ["user"] as const;
const newest = (...by: string[]) => ({ by, order: ["-createdAt"] });
const lookups = { article: "article/{article}" } as const;

export default defineContract({
  name: "conduit",
  title: "Conduit",
  version: 3,
  derived: true,
  users: { scheme: "Token" },
  cors: { origins: ["*"] },
  errors: {
    invalidInput: { status: 422, body: errorBody("{detail}") },
    unauthenticated: { status: 401, body: errorBody("{detail}") },
    other: { body: errorBody("{detail}") },
  },
  refusals: {
    "no-account": refusal(401, "there is no account for this token"),
    "no-profile": refusal(404, "profile not found"),
    "no-article": refusal(404, "article not found"),
    ...notAuthor,
  },
  guards: { author: { access: [post], refusal: "not-author" } },
  effects: { purge: { kind: "operation", operation: "purge" } },
  objects: {
    user: { key: "{id}", schema: user, unique: [["email"], ["username"]], sensitive: ["email"], immutable: ["id"] },
    article: {
      key: "{id}",
      schema: article,
      unique: [["slug"]],
      immutable: ["id", "author", "tagList", "createdAt"],
      indexes: {
        all: newest(),
        byTag: newest("tagList"),
        byAuthor: newest("author"),
        byBoth: newest("author", "tagList"),
      },
    },
    body: { key: "{article}", schema: body, linked: true, lookups },
    // A favorite repeats the immutable fields by which articles are filtered and sorted.
    favorite: {
      key: "{user}/{article}",
      schema: favorite,
      lookups,
      indexes: {
        all: newest("user"),
        byTag: newest("user", "tagList"),
        byAuthor: newest("user", "author"),
        byBoth: newest("user", "author", "tagList"),
        byArticle: { by: ["article"] },
      },
    },
    comment: { key: "{article}/{id}", schema: comment, lookups, indexes: { byArticle: newest("article") } },
  },
  operations: {
    register: {
      title: "Register",
      route: { method: "POST", path: "/api/users", status: 201 },
      allow: anybody,
      account: { action: "register", password: "user.password", token: "user.token" },
      input: z.object({ user: z.object({ username: name, email, password }) }),
      output: oneUser,
      access: [{ object: "user/{$new}", mode: "create" }],
      ...taken,
    },
    login: {
      title: "Log in",
      route: { method: "POST", path: "/api/users/login" },
      allow: anybody,
      readOnly: true,
      account: {
        action: "login",
        user: "{known.id}",
        password: "user.password",
        token: "user.token",
        refusal: "invalid",
      },
      input: z.object({ user: z.object({ email: z.string().max(254).toLowerCase(), password }) }),
      output: oneUser,
      access: [{ find: "user", where: { email: "{user.email}" }, ...ownLogin, as: "known", orRefuse: "invalid" }],
      refusals: { invalid: refusal(401, "email or password is invalid") },
    },
    "current-user": {
      title: "Get the current user",
      route: { method: "GET", path: "/api/user" },
      allow: signedIn,
      readOnly: true,
      account: { action: "session", token: "user.token" },
      input: z.object({}),
      output: oneUser,
      access: [member],
    },
    "update-user": {
      title: "Update the current user",
      route: { method: "PUT", path: "/api/user" },
      allow: signedIn,
      account: { action: "update", password: "user.password", token: "user.token" },
      input: z.object({
        user: z.object({ username: name, email, password, bio: bio.nullable(), image: image.nullable() }).partial(),
      }),
      output: oneUser,
      access: [ownUser],
      ...taken,
    },
    profile: {
      title: "Get the profile of {username}",
      route: { method: "GET", path: "/api/profiles/{username}" },
      allow: anybody,
      readOnly: true,
      input: z.object({ username: name }),
      output: oneProfile,
      access: [viewer, person],
    },
    follow: {
      title: "Follow {username}",
      route: { method: "POST", path: "/api/profiles/{username}/follow" },
      allow: signedIn,
      input: z.object({ username: name }),
      output: oneProfile,
      access: [ownUser, person],
      refusals: { "too-many": refusal(422, `at most ${FOLLOWING_MAX} users can be followed`) },
    },
    unfollow: {
      title: "Unfollow {username}",
      route: { method: "DELETE", path: "/api/profiles/{username}/follow" },
      allow: signedIn,
      input: z.object({ username: name }),
      output: oneProfile,
      access: [ownUser, person],
    },
    "list-articles": {
      title: "List articles",
      route: { method: "GET", path: "/api/articles" },
      allow: anybody,
      readOnly: true,
      input: z.object({ tag: name.optional(), author: name.optional(), favorited: name.optional(), ...paging }),
      output: manyArticles,
      // A filter whose input is absent is dropped, and the index that fits the remaining ones is used.
      access: [
        viewer,
        { ...named("{author}"), as: "writer" },
        { ...named("{favorited}"), as: "fan" },
        {
          query: "article",
          where: { tagList: "{tag}", author: "{writer.id}" },
          ...page,
          unless: "{favorited}",
          as: "page",
        },
        ...pageDetails,
        {
          query: "favorite",
          where: { user: "{fan.id}", tagList: "{tag}", author: "{writer.id}" },
          ...page,
          when: "{favorited}",
          as: "picks",
        },
        { object: "article/{picks[].article}", mode: "read", as: "picked" },
        { object: "user/{picks[].author}", ...others },
        { object: "favorite/{$user}/{picks[].article}", mode: "read" },
      ],
    },
    feed: {
      title: "List articles of followed users",
      route: { method: "GET", path: "/api/articles/feed" },
      allow: signedIn,
      readOnly: true,
      input: z.object(paging),
      output: manyArticles,
      access: [
        viewer,
        { query: "article", where: { author: "{viewer.following[]}" }, ...page, as: "page" },
        ...pageDetails,
      ],
    },
    "get-article": {
      title: "Get the article {slug}",
      route: { method: "GET", path: "/api/articles/{slug}" },
      allow: anybody,
      readOnly: true,
      input: z.object({ slug }),
      output: oneArticle,
      access: [viewer, post, postAuthor, postBody, ownFavorite],
    },
    publish: {
      title: "Publish an article",
      route: { method: "POST", path: "/api/articles", status: 201 },
      allow: signedIn,
      input: z.object({ article: z.object({ title, description, body, tagList: tagList.default([]) }) }),
      output: oneArticle,
      access: [
        member,
        { object: "article/{$new}", mode: "create" },
        { object: "body/{$new}", mode: "create" },
        { object: "favorite/{$user}/{$new}", mode: "read" },
      ],
    },
    "update-article": {
      title: "Update the article {slug}",
      route: { method: "PUT", path: "/api/articles/{slug}" },
      guard: "author",
      input: z.object({ slug, article: z.object({ title, description, body }).partial() }),
      output: oneArticle,
      access: [viewer, changedPost, { ...postBody, mode: "write" }, ownFavorite],
    },
    "delete-article": {
      title: "Delete the article {slug}",
      route: { method: "DELETE", path: "/api/articles/{slug}", status: 204 },
      guard: "author",
      input: z.object({ slug }),
      output: z.null(),
      access: [
        { ...changedPost, mode: "delete" },
        { ...postBody, mode: "delete" },
        { query: "favorite", where: { article: "{post.id}" }, limit: 20, mode: "delete", as: "favorites" },
      ],
      effects: { purge: { max: 1 } },
    },
    // A request changes a bounded number of objects, so this one schedules itself until nothing is left.
    purge: {
      title: "Delete the comments and favorites of the deleted article {article}",
      allow: ["scheduler"],
      input: z.object({ article: id }),
      output: z.null(),
      access: [
        { object: "article/{article}", mode: "read", as: "post" },
        { query: "comment", where: { article: "{article}" }, limit: 100, mode: "delete", as: "comments" },
        { query: "favorite", where: { article: "{article}" }, limit: 20, mode: "delete", as: "favorites" },
      ],
      effects: { purge: { max: 1 } },
    },
    favorite: {
      title: "Favorite the article {slug}",
      route: { method: "POST", path: "/api/articles/{slug}/favorite" },
      allow: signedIn,
      input: z.object({ slug }),
      output: oneArticle,
      access: [member, { ...post, mode: "write" }, postAuthor, postBody, { ...ownFavorite, mode: "create" }],
    },
    unfavorite: {
      title: "Unfavorite the article {slug}",
      route: { method: "DELETE", path: "/api/articles/{slug}/favorite" },
      allow: signedIn,
      input: z.object({ slug }),
      output: oneArticle,
      access: [viewer, { ...post, mode: "write" }, postAuthor, postBody, { ...ownFavorite, mode: "delete" }],
    },
    "list-comments": {
      title: "List the comments on {slug}",
      route: { method: "GET", path: "/api/articles/{slug}/comments" },
      allow: anybody,
      readOnly: true,
      input: z.object({ slug, ...paging, limit: paging.limit.default(200) }),
      output: z.object({ comments: z.array(shownComment) }),
      access: [
        viewer,
        post,
        { query: "comment", where: { article: "{post.id}" }, limit: "{limit}", offset: "{offset}", as: "comments" },
        { object: "user/{comments[].author}", ...others },
      ],
    },
    "add-comment": {
      title: "Comment on {slug}",
      route: { method: "POST", path: "/api/articles/{slug}/comments" },
      allow: signedIn,
      input: z.object({ slug, comment: z.object({ body: note.body }) }),
      output: z.object({ comment: shownComment }),
      access: [member, post, { object: "comment/{post.id}/{$newNumber}", mode: "create" }],
    },
    "delete-comment": {
      title: "Delete comment {id} on {slug}",
      route: { method: "DELETE", path: "/api/articles/{slug}/comments/{id}", status: 204 },
      allow: signedIn,
      input: z.object({ slug, id: z.int() }),
      output: z.null(),
      access: [post, { object: "comment/{post.id}/{id}", mode: "delete", as: "comment", orRefuse: "no-comment" }],
      refusals: { "no-comment": refusal(404, "comment not found"), ...notAuthor },
    },
    tags: {
      title: "List tags",
      route: { method: "GET", path: "/api/tags" },
      allow: anybody,
      readOnly: true,
      input: z.object({}),
      output: z.object({ tags: z.array(name) }),
      access: [{ distinct: "article", field: "tagList", limit: 500, truncate: true, as: "tags" }],
    },
  },
});
