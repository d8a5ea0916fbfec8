/** The honest users' requests, which are checked, and the attackers', each of which meets a planted defect. */
import { driveLoad } from "@redoubt/client";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Answer} Answer */
/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Visitor} Visitor */
/** @typedef {Answer & { isWrong: boolean }} Checked */

export const DESCRIPTION = "An ordinary description";
/** Coprime with the number of users, so that every user makes every kind of request. */
const KINDS = 29;

/**
 * Four of five requests are reads.
 * @param {readonly string[]} slugs of honest articles
 * @param {number} number of the request
 */
export function honestCall(slugs, number) {
  const slug = slugs[(7 * number) % slugs.length];
  const path = `/api/articles/${slug}`;
  const text = `Text number ${number}`;
  /** @param {string} method @param {string} to @param {(json: any) => boolean} isRight @param {unknown} [body] */
  const checked = (method, to, isRight, body) => ({ method, to, isRight, body });
  /** @param {any} json */
  const isArticle = ({ article }) => article.slug === slug && article.description === DESCRIPTION;
  const kind = (11 * number) % KINDS;
  if (kind < 8) return checked("GET", "/api/articles", ({ articles }) => articles.length === 20);
  if (kind < 18) return checked("GET", path, isArticle);
  if (kind < 21) return checked("GET", `${path}/comments`, (json) => !JSON.stringify(json).includes("@example.org"));
  if (kind < 23) return checked("GET", "/api/tags", ({ tags }) => tags.includes("news"));
  if (kind < 26)
    return checked("POST", `${path}/comments`, ({ comment }) => comment.body === text, { comment: { body: text } });
  if (kind < 28) return checked(kind === 26 ? "POST" : "DELETE", `${path}/favorite`, isArticle);
  return checked("PUT", "/api/user", (json) => json.user.bio === text, { user: { bio: text } });
}

/** @param {Visitor} user @param {readonly string[]} slugs @param {number} number @returns {Promise<Checked>} */
export async function honestRequest(user, slugs, number) {
  const { method, to, isRight, body } = honestCall(slugs, number);
  const answer = await user.send(method, to, body);
  return { ...answer, json: null, isWrong: isSuccess(answer) && !isRight(answer.json) };
}

/** @param {Answer} answer */
export const isSuccess = ({ status }) => status >= 200 && status < 300;

/**
 * The three defects in turn. Every second round repeats the first round's inputs.
 * @param {Visitor} attacker
 * @param {{ honest: readonly string[], poisoned: readonly string[] }} slugs
 * @param {number} number of the request
 */
export async function failingRequest(attacker, { honest, poisoned }, number) {
  const round = Math.floor(number / 3);
  const variant = round % 2 === 0 ? 0 : round;
  const text = variant === 0 ? "{{email}}" : `Variant ${variant} of {{${["email", "id", "username"][variant % 3]}}}`;
  /** @type {[string, string, unknown?][]} */
  const requests = [
    ["POST", `/api/articles/${honest[variant % honest.length]}/comments`, { comment: { body: text } }],
    ["PUT", "/api/user", { user: { bio: text } }],
    ["POST", `/api/articles/${poisoned[variant % poisoned.length]}/favorite`],
  ];
  const answer = await attacker.send(.../** @type {[string, string, unknown?]} */ (requests[number % 3]));
  attacker.close();
  return answer;
}

/**
 * Sends at a fixed rate, whether or not earlier requests have been answered.
 * @template Result
 * @param {number} perSecond
 * @param {number} seconds
 * @param {(number: number) => Promise<Result>} send
 */
export async function atRate(perSecond, seconds, send) {
  /** @type {Result[]} */
  const results = [];
  const isOver = (/** @type {number} */ number) => number >= Math.floor(perSecond * seconds);
  if (!isOver(0))
    await driveLoad({ kind: "open", ratePerSecond: perSecond }, isOver, async ({ number }) => {
      results[number] = await send(number);
    });
  return results;
}
