/** Conduit's two typical requests, for the table of `npm run bench -- --peers`: a page of articles, and publishing one. */
import { fileURLToPath } from "node:url";
import { startRedoubt } from "./systems.mjs";

const CALLERS = 10;
const ARTICLES = 200;
const WARM_UP_SECONDS = 5;

/** @param {string} url @param {number} number @returns {Promise<string>} the new author's token */
export async function registerAuthor(url, number) {
  const user = { username: `author-${number}`, email: `author-${number}@example.org`, password: "benchmark" };
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ user }) };
  const answer = await fetch(`${url}/api/users`, request);
  if (!answer.ok) throw new Error(`registering: ${answer.status} ${await answer.text()}`);
  return /** @type {{ user: { token: string } }} */ (await answer.json()).user.token;
}

/** @param {import("./session.mjs").Session} session @param {{ seconds: number, rounds: number }} options */
export async function measureConduit(session, { seconds, rounds }) {
  const folder = fileURLToPath(new URL("../examples/conduit", import.meta.url));
  await session.start(
    "conduit",
    { folder, computes: false },
    { redoubt: (application, place) => startRedoubt(application, place, ["--production"]) },
  );
  const key = await registerAuthor(session.system("redoubt").url, 0);
  await session.load("redoubt", {
    key,
    callers: CALLERS,
    seconds: 0,
    workload: "publish",
    options: { from: 0, articles: ARTICLES },
  });
  const list = { callers: CALLERS, seconds, workload: "articles", options: { pages: 1 } };
  await session.load("redoubt", { ...list, seconds: WARM_UP_SECONDS });
  const publish = {
    key,
    callers: CALLERS,
    seconds,
    workload: "publish",
    options: { from: ARTICLES, articles: 1_000_000 },
  };
  const runs = await session.measure("conduit", { "article list": list, publish }, rounds);
  await session.stopSystems();
  return runs;
}
