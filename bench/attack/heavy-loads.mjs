/** Loads of valid requests, which must not slow the honest users down. */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { registerVisitors, Visitor } from "../../tooling/test/conduit/visitors.mjs";
import { honestRequest } from "./traffic.mjs";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Answer} Answer */
/** @typedef {(() => Promise<Answer>)[]} Connections each sends one request after another */
/**
 * @typedef {object} HeavyLoad
 * @property {string} title
 * @property {true} [isContinuous] it is not measured in turns
 * @property {(url: string, slugs: readonly string[]) => Promise<Connections>} prepare
 */

/** Shorter than `Retry-After` asks for. */
const BACKOFF_MS = 200;

/** @type {Record<string, HeavyLoad>} */
export const HEAVY_LOADS = {
  lists: {
    title: "one address that asks for long lists on 60 connections",
    prepare: async (url) => {
      const crawler = new Visitor(url, "crawler", "127.32.0.1");
      return Array.from(
        { length: 60 },
        (_, index) => () => crawler.send("GET", `/api/articles?limit=200&offset=${index}`),
      );
    },
  },
  logins: {
    title: "wrong logins from 100 addresses",
    prepare: async (url) =>
      Array.from({ length: 100 }, (_, index) => {
        const guesser = new Visitor(url, "guesser", `127.33.0.${index + 1}`);
        return () =>
          guesser.send("POST", "/api/users/login", {
            user: { email: `${randomUUID()}@example.org`, password: "a guess" },
          });
      }),
  },
  accounts: {
    title: "500 new accounts",
    // After a pause they could count as established.
    isContinuous: true,
    prepare: async (url, slugs) => {
      let number = 0;
      const accounts = await registerVisitors(url, "new", 500, 34);
      return accounts.map((account) => () => honestRequest(account, slugs, number++));
    },
  },
  articles: {
    title: "one user who publishes large articles on 30 connections",
    prepare: async (url) => {
      const author = await new Visitor(url, "author", "127.35.0.1").register();
      const article = { title: "A title", description: "About it", body: "word ".repeat(19_000) };
      const tags = () => Array.from({ length: 16 }, () => `t${Math.random()}`);
      const publish = () => author.send("POST", "/api/articles", { article: { ...article, tagList: tags() } });
      // Their tags make the honest users' replies longer, so the baseline must have them too.
      for (let count = 0; count < 32; count++) await publish();
      return Array.from({ length: 30 }, () => publish);
    },
  },
};

/** Returns the responses that came in time, without their bodies. @param {Connections} connections @param {number} seconds */
export async function keepSending(connections, seconds) {
  const endsAt = performance.now() + 1_000 * seconds;
  /** @type {Answer[]} */
  const answers = [];
  const work = async (/** @type {Connections[number]} */ send) => {
    while (performance.now() < endsAt) {
      const { status, ms } = await send();
      if (performance.now() < endsAt) answers.push({ status, ms, json: null, headers: {} });
      if (status >= 400 || status === 0) await pause(BACKOFF_MS);
    }
  };
  await Promise.all(connections.map(work));
  return answers;
}
