/** Conduit's data in PostgreSQL, for the Express baseline. Each method is one round trip with a prepared statement. */
import { randomUUID } from "node:crypto";
import type pg from "pg";

export const SCHEMA = `
CREATE TABLE account (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  username text NOT NULL UNIQUE, email text NOT NULL UNIQUE, bio text NOT NULL DEFAULT '', image text NOT NULL DEFAULT '');
CREATE TABLE follow (follower bigint REFERENCES account, followed bigint REFERENCES account, PRIMARY KEY (follower, followed));
CREATE TABLE article (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  author bigint NOT NULL REFERENCES account, slug text NOT NULL UNIQUE,
  title text NOT NULL, description text NOT NULL, body text NOT NULL, tags text[] NOT NULL,
  favorites integer NOT NULL DEFAULT 0,
  created_at timestamptz NOT NULL DEFAULT now(), updated_at timestamptz NOT NULL DEFAULT now());
CREATE INDEX ON article (author, id);
CREATE TABLE article_tag (tag text, article bigint REFERENCES article, PRIMARY KEY (tag, article));
CREATE TABLE favorite (account bigint REFERENCES account, article bigint REFERENCES article, PRIMARY KEY (account, article));
CREATE INDEX ON favorite (article);
CREATE TABLE comment (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  article bigint NOT NULL REFERENCES article, author bigint NOT NULL REFERENCES account, body text NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now(), updated_at timestamptz NOT NULL DEFAULT now());
CREATE INDEX ON comment (article, id)`;

// In every statement, $1 is the viewer and r is an article or a comment.
const TIMES_AND_AUTHOR = `r.created_at AS "createdAt", r.updated_at AS "updatedAt",
  (SELECT json_build_object('username', username, 'bio', bio, 'image', image,
     'following', EXISTS (SELECT FROM follow WHERE follower = $1 AND followed = r.author))
     FROM account WHERE id = r.author) AS author`;
const ARTICLE = `r.slug, r.title, r.description, r.tags AS "tagList", r.favorites AS "favoritesCount", ${TIMES_AND_AUTHOR}`;
const FAVORITED = "EXISTS (SELECT FROM favorite WHERE account = $1 AND article = r.id) AS favorited";

const STATEMENTS = {
  register: "INSERT INTO account (username, email) VALUES ($1, $2) RETURNING id",
  list: `SELECT ${ARTICLE}, ${FAVORITED}, (SELECT count(*)::int FROM article) AS total
    FROM (SELECT * FROM article ORDER BY id DESC LIMIT $2 OFFSET $3) r ORDER BY r.id DESC`,
  listByTag: `SELECT ${ARTICLE}, ${FAVORITED}, (SELECT count(*)::int FROM article_tag WHERE tag = $4) AS total
    FROM (SELECT article FROM article_tag WHERE tag = $4 ORDER BY article DESC LIMIT $2 OFFSET $3) page
    JOIN article r ON r.id = page.article ORDER BY r.id DESC`,
  article: `SELECT ${ARTICLE}, r.body, ${FAVORITED} FROM article r WHERE slug = $2`,
  publish: `WITH r AS (INSERT INTO article (author, slug, title, description, body, tags)
      VALUES ($1, $2, $3, $4, $5, $6) RETURNING *),
    tagged AS (INSERT INTO article_tag SELECT unnest(tags), id FROM r)
    SELECT ${ARTICLE}, r.body, false AS favorited FROM r`,
  favorite: `WITH added AS (INSERT INTO favorite SELECT $1, id FROM article WHERE slug = $2 ON CONFLICT DO NOTHING RETURNING 1),
    r AS (UPDATE article SET favorites = favorites + (SELECT count(*) FROM added) WHERE slug = $2 RETURNING *)
    SELECT ${ARTICLE}, r.body, true AS favorited FROM r`,
  comment: `WITH r AS (INSERT INTO comment (article, author, body) SELECT id, $1, $3 FROM article WHERE slug = $2 RETURNING *)
    SELECT r.id::int, r.body, ${TIMES_AND_AUTHOR} FROM r`,
} as const;

export interface NewArticle {
  readonly title: string;
  readonly description: string;
  readonly body: string;
  readonly tagList: readonly string[];
}

export interface Paging {
  readonly limit: number;
  readonly offset: number;
  readonly tag?: string;
}

type Row = Readonly<Record<string, unknown>>;

export class ConduitStore {
  readonly #pool: pg.Pool;

  constructor(pool: pg.Pool) {
    this.#pool = pool;
  }

  async register(username: string, email: string): Promise<string> {
    return String((await this.#rows("register", username, email))[0]?.id);
  }

  async list(viewer: string, { limit, offset, tag }: Paging): Promise<Row> {
    const rows = await (tag === undefined
      ? this.#rows("list", viewer, limit, offset)
      : this.#rows("listByTag", viewer, limit, offset, tag));
    return { articles: rows.map(({ total: _, ...article }) => article), articlesCount: rows[0]?.total ?? 0 };
  }

  async article(viewer: string, slug: string): Promise<Row | undefined> {
    return (await this.#rows("article", viewer, slug))[0];
  }

  async publish(viewer: string, { title, description, body, tagList }: NewArticle): Promise<Row | undefined> {
    const slug = `${title.toLowerCase().replace(/[^a-z0-9]+/g, "-")}-${randomUUID().slice(-12)}`;
    return (await this.#rows("publish", viewer, slug, title, description, body, [...new Set(tagList)].sort()))[0];
  }

  async favorite(viewer: string, slug: string): Promise<Row | undefined> {
    return (await this.#rows("favorite", viewer, slug))[0];
  }

  async comment(viewer: string, slug: string, body: string): Promise<Row | undefined> {
    return (await this.#rows("comment", viewer, slug, body))[0];
  }

  async #rows(name: keyof typeof STATEMENTS, ...values: unknown[]): Promise<Row[]> {
    return (await this.#pool.query<Row>({ name, text: STATEMENTS[name], values })).rows;
  }
}
