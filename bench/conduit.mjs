/** Conduit's typical requests on a cluster, on another version of Redoubt, and on Express with PostgreSQL. */
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startExpress, startOtherVersion, startRedoubt } from "./systems.mjs";

const USERS = 50;
const ARTICLES = 500;
const PUBLISHERS = 10;
const REGISTER_ATTEMPTS = 60;
const WARM_UP_TURN_SECONDS = 5;
/** One caller's requests vary less than those that queue, so a shorter measurement is enough. */
const ONE_CALLER_SHARE = 1 / 3;

/** By label: how often each kind of request is sent. */
export const CONDUIT_LOADS = {
  "article list": { list: 1 },
  "one article": { article: 1 },
  comment: { comment: 1 },
  favorite: { favorite: 1 },
  publish: { publish: 1 },
  "mix, 80 % reads": { list: 10, article: 10, comment: 2, favorite: 2, publish: 1 },
};
export const EVERY_KIND = { list: 1, article: 1, comment: 1, favorite: 1, publish: 1 };

/** @param {string} url @param {number} number @returns {Promise<string>} the new author's token */
export async function registerAuthor(url, number) {
  const user = { username: `author-${number}`, email: `author-${number}@example.org`, password: "benchmark" };
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ user }) };
  for (let attempt = 1; ; attempt++) {
    const answer = await fetch(`${url}/api/users`, request);
    if (answer.ok) return /** @type {{ user: { token: string } }} */ (await answer.json()).user.token;
    const problem = `registering: ${answer.status} ${await answer.text()}`;
    if (answer.status !== 429 || attempt === REGISTER_ATTEMPTS) throw new Error(problem);
    await pause(1_000);
  }
}

/** @param {string} url */
async function registerUsers(url) {
  const tokens = [];
  for (let user = 0; user < USERS; user++) tokens.push(await registerAuthor(url, user));
  return tokens;
}

/**
 * @param {import("./session.mjs").Session} session @param {string} name @param {string[]} tokens
 * @returns {Promise<import("./conduit-workload.mjs").Site>}
 */
async function fill(session, name, tokens) {
  session.print(`conduit: filling ${name}`);
  const options = { tokens, slugs: [], shares: { publish: 1 }, requests: ARTICLES };
  const load = { callers: PUBLISHERS, seconds: 0, workload: "conduit", options, retries: true };
  const { outcome: slugs, wrong } = await session.load(name, load);
  if (wrong.length > 0) throw new Error(`${name}: publishing failed: ${wrong[0]}`);
  return { tokens, slugs };
}

/**
 * @param {import("./session.mjs").Session} session
 * @param {{ callers: number[], seconds: number, rounds: number, clusterWarmUpSeconds: number, profile: string, against?: string }} options
 * @param {import("./fetch-peers.mjs").Peer} [express]
 */
export async function measureConduit(
  session,
  { callers, seconds, rounds, clusterWarmUpSeconds, profile, against },
  express,
) {
  const folder = fileURLToPath(new URL("../examples/conduit", import.meta.url));
  const flags = ["--production", "--profile", profile];
  /** @type {Record<string, import("./session.mjs").Start>} */
  const starts = { redoubt: (application, place) => startRedoubt(application, place, flags) };
  if (against !== undefined) starts.other = (_, place) => startOtherVersion(against, "conduit", place, flags);
  if (express) starts.express = startExpress(express);
  await session.start("conduit", { folder, computes: false }, starts);
  const sites = new Map();
  const users = await Promise.all(session.names.map((name) => registerUsers(session.system(name).url)));
  for (const [at, name] of session.names.entries()) sites.set(name, await fill(session, name, users[at] ?? []));
  /** @param {object} shares @param {number} count @param {number} duration */
  const loadOf = (shares, count, duration) => (/** @type {string} */ name) => ({
    callers: count,
    seconds: duration,
    workload: "conduit",
    options: { ...sites.get(name), shares },
  });

  const most = Math.max(...callers);
  session.print("conduit: warming up");
  const turn = loadOf(EVERY_KIND, most, Math.min(WARM_UP_TURN_SECONDS, clusterWarmUpSeconds));
  for (let done = 0; done < clusterWarmUpSeconds; done += WARM_UP_TURN_SECONDS)
    for (const name of session.names) if (name !== "express" || done === 0) await session.load(name, turn(name));

  const loads = callers
    .toReversed()
    .flatMap((count) =>
      Object.entries(CONDUIT_LOADS).map(([label, shares]) => [
        count === most ? label : `${label}, ${count} ${count === 1 ? "caller" : "callers"}`,
        loadOf(shares, count, count === 1 && most > 1 ? seconds * ONE_CALLER_SHARE : seconds),
      ]),
    );
  const runs = await session.measure("conduit", Object.fromEntries(loads), rounds);
  await session.stopSystems();
  return runs;
}
