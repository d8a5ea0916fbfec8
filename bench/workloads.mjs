/**
 * The load generator's workloads, by name: `next` builds a caller's next request, and `isRight` checks the response.
 */
import { randomBytes } from "node:crypto";
import { conduitWorkload } from "./conduit-workload.mjs";
import { rowWorkloads } from "./rows/workloads.mjs";

/**
 * @typedef {{ operation: string, input: any, route?: { method: string, path: string, token: string } }} Request
 * @typedef {object} Workload
 * @property {(caller: number) => Request | undefined} next undefined: no more
 * @property {(request: Request, body: string) => boolean} isRight
 * @property {() => any} [outcome]
 */

const SENTENCE = "This is one of the sentences in a long blog post. ";
const random = (/** @type {number} */ below) => 1 + Math.floor(Math.random() * below);

const articleOf = (/** @type {number} */ number) => ({
  title: `Article ${String(number).padStart(7, "0")}`,
  description: SENTENCE,
  body: SENTENCE.repeat(20),
  tagList: [`topic-${10 + random(20)}`, `place-${10 + random(20)}`],
});

/** @type {Record<string, (options: any) => Workload>} */
export const workloads = {
  /** One cent from one customer to another, all equally likely; so many in all where `requests` says so. */
  transfer: ({ customers, requests = Number.POSITIVE_INFINITY }) => ({
    next() {
      if (requests-- <= 0) return undefined;
      const from = random(customers);
      return { operation: "transfer", input: { from, to: (from % customers) + 1, amount: 1 } };
    },
    isRight({ input }, body) {
      const reply = JSON.parse(body);
      return reply.from === input.from && reply.to === input.to && reply.amount === 1 && reply.checking >= 0;
    },
  }),

  /** The balance of any customer. */
  balance: ({ customers }) => ({
    next: () => ({ operation: "balance", input: { customer: random(customers) } }),
    isRight: ({ input }, body) => JSON.parse(body).customer === input.customer,
  }),

  /** Imports a statement with three lines of text, which together book nothing. */
  statement: ({ customers }) => ({
    next() {
      const lines = [
        { date: "2026-01-05", text: `Standing order ${random(100_000)}, savings plan`, amount: 1 },
        { date: "2026-01-12", text: "Returned to checking account", amount: -1, metadata: { channel: "online" } },
        { date: "2026-01-31", text: "Interest for January", amount: 0 },
      ];
      return { operation: "import-statement", input: { customer: random(customers), lines } };
    },
    isRight: ({ input }, body) => JSON.parse(body).customer === input.customer,
  }),

  /** Each customer's balance once; the outcome is the sum of all. */
  money({ customers }) {
    let asked = 0;
    let sum = 0;
    return {
      next: () => (asked < customers ? { operation: "balance", input: { customer: ++asked } } : undefined),
      isRight({ input }, body) {
        const { customer, checking, savings } = JSON.parse(body);
        sum += checking + savings;
        return customer === input.customer;
      },
      outcome: () => sum,
    };
  },

  conduit: conduitWorkload,
  ...rowWorkloads,

  /** Conduit: articles of equal size with two tags each, numbered from `from`; so many in all. The outcome is their slugs. */
  publish({ from, articles }) {
    /** @type {string[]} */
    const slugs = [];
    return {
      next: () => (articles-- > 0 ? { operation: "publish", input: { article: articleOf(from++) } } : undefined),
      isRight({ input }, body) {
        const { slug, title } = JSON.parse(body).article;
        slugs.push(slug);
        return title === input.article.title;
      },
      outcome: () => slugs,
    };
  },

  /**
   * Articles with short bodies, `perRequest` at a time (conduit-with-import.mjs). Those of one request share their tags, so
   * that it rewrites few index pages. The outcome is their slugs.
   */
  import({ from, articles, perRequest }) {
    /** @type {string[]} */
    const slugs = [];
    return {
      next() {
        const length = Math.min(perRequest, articles);
        articles -= length;
        const shared = { tagList: articleOf(from).tagList, body: SENTENCE };
        const rows = Array.from({ length }, () => ({
          id: randomBytes(16).toString("hex"),
          ...articleOf(from++),
          ...shared,
        }));
        return length > 0 ? { operation: "import", input: { articles: rows } } : undefined;
      },
      isRight(_, body) {
        const reply = JSON.parse(body);
        slugs.push(...reply.slugs);
        return reply.slugs.length > 0;
      },
      outcome: () => slugs,
    };
  },

  /** Conduit: a page of 20 articles, among the first `pages` pages of all articles or of one tag. */
  articles: ({ pages, byTag = false }) => ({
    next: () => ({
      operation: "list-articles",
      input: { offset: 20 * (random(pages) - 1), ...(byTag ? { tag: `topic-${10 + random(20)}` } : {}) },
    }),
    isRight: (_, body) => JSON.parse(body).articles.length === 20,
  }),

  /** A given amount of computation, each caller on a record of its own. */
  work: ({ units }) => ({
    next: (caller) => ({ operation: "work", input: { name: `record-${1 + caller}`, units } }),
    isRight: ({ input }, body) => JSON.parse(body).name === input.name,
  }),

  /** Records of its own for each caller, a text each way, and computation. */
  count: ({ records, requestLength, replyLength, units }) => {
    const shared = {
      records: Array.from({ length: records }, (_, index) => index + 1),
      text: "x".repeat(requestLength),
      replyLength,
      units,
    };
    return {
      next: (caller) => ({ operation: "count", input: { caller: 1 + caller, ...shared } }),
      isRight(_, body) {
        const { counted, text } = JSON.parse(body);
        return counted === records && text.length === replyLength;
      },
    };
  },
};
