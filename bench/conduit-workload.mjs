/** Conduit's REST requests as its web clients send them: with a user's token, and without an idempotency key. */

/**
 * @typedef {"list" | "article" | "comment" | "favorite" | "publish"} Kind
 * @typedef {import("./workloads.mjs").Request} Request
 * @typedef {object} Site
 * @property {string[]} tokens of its users
 * @property {string[]} slugs of the articles that requests may name
 */

const TAGS = 20;
const PAGE = 20;
/** A prime, so that each user visits every article once. */
const STRIDE = 7_919;
const below = (/** @type {number} */ end) => Math.floor(Math.random() * end);
const pick = (/** @type {string[]} */ items) => items[below(items.length)] ?? "";

/** How many favorites each site has been sent, by its first token. Repeating a favorite would write nothing. */
const favorites = new Map();
let articles = 0;

/** @type {Record<Kind, (site: Site) => Request>} */
const REQUESTS = {
  list({ tokens }) {
    const path = `/api/articles?limit=${PAGE}${below(2) === 0 ? `&tag=topic-${11 + below(TAGS)}` : ""}`;
    return { operation: "list", input: undefined, route: { method: "GET", path, token: pick(tokens) } };
  },
  article({ tokens, slugs }) {
    const route = { method: "GET", path: `/api/articles/${pick(slugs)}`, token: pick(tokens) };
    return { operation: "article", input: undefined, route };
  },
  comment({ tokens, slugs }) {
    const route = { method: "POST", path: `/api/articles/${pick(slugs)}/comments`, token: pick(tokens) };
    return { operation: "comment", input: { comment: { body: `Comment ${below(1_000_000)}` } }, route };
  },
  favorite({ tokens, slugs }) {
    const sent = favorites.get(tokens[0]) ?? 0;
    favorites.set(tokens[0], sent + 1);
    const user = sent % tokens.length;
    const slug = slugs[((Math.floor(sent / tokens.length) + user * user) * STRIDE) % slugs.length];
    const route = { method: "POST", path: `/api/articles/${slug}/favorite`, token: tokens[user] ?? "" };
    return { operation: "favorite", input: {}, route };
  },
  publish({ tokens }) {
    // Tags are used in turn, so that each soon has a full page.
    const tagList = [`topic-${11 + (articles % TAGS)}`, `place-${11 + below(TAGS)}`];
    const article = { title: `Article ${++articles}`, description: "About it", body: "word ".repeat(200), tagList };
    const route = { method: "POST", path: "/api/articles", token: pick(tokens) };
    return { operation: "publish", input: { article }, route };
  },
};

/** @type {Record<string, (request: Request, reply: any) => boolean>} */
const CHECKS = {
  list: (_, reply) => reply.articles.length === PAGE && reply.articlesCount >= PAGE,
  article: ({ route }, { article }) => route?.path === `/api/articles/${article.slug}` && article.body.length > 0,
  comment: ({ input }, { comment }) => comment.body === input.comment.body,
  favorite: (_, { article }) => article.favorited === true && article.favoritesCount > 0,
  publish: ({ input }, { article }) => article.title === input.article.title,
};

/**
 * The outcome is the slugs of the articles that were published.
 * @param {Site & { shares: Partial<Record<Kind, number>>, requests?: number }} options `shares` are whole numbers
 * @returns {import("./workloads.mjs").Workload}
 */
export function conduitWorkload({ shares, requests = Number.POSITIVE_INFINITY, ...site }) {
  const kinds = Object.entries(shares).flatMap(([kind, share]) => Array.from({ length: share }, () => kind));
  /** @type {string[]} */
  const published = [];
  return {
    next: () => (requests-- > 0 ? REQUESTS[/** @type {Kind} */ (pick(kinds))](site) : undefined),
    isRight(request, body) {
      const reply = JSON.parse(body);
      if (request.operation === "publish") published.push(reply.article.slug);
      return CHECKS[request.operation]?.(request, reply) ?? false;
    },
    outcome: () => published,
  };
}
