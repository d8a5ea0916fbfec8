/** Crafted requests by clients of their own, each from an address of its own, sent as any client would send them. */
import { readFileSync } from "node:fs";
import { send } from "../cluster/http.mjs";
import { projectRoot, redoubtJson, until } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {{ client: string, address: string, body?: string }} Attack */

const ANSWER_LIMIT_MS = 60_000;

/** As long as a new version has not carried an operation out so often, what fails there is taken for the application's fault. */
const TRIAL_ANSWERS = 20;

/** The file as it stands: parsing it would lose the very field that makes it an attack. */
export const craftedBody = readFileSync(`${projectRoot}examples/bank/attacks/import-statement.json`, "utf8");

/**
 * The same attack in other words. A signature learned from one body stops that body at the door; each test wants one that
 * goes all the way.
 * @param {string} text of the statement's line
 */
export const reworded = (text) => craftedBody.replace("Monthly savings plan", JSON.stringify(text).slice(1, -1));

/**
 * Makes a client, waits until the regulator knows it, and sends its one request. It retries while the outcome is unknown.
 * @param {Place} place
 * @param {string} url of the client API
 * @param {Attack} attack
 * @returns {Promise<{ status: number, text: string, answeredAtMs: number }>} answeredAtMs by the clock of `performance`
 */
export async function attack(place, url, { client, address, body = craftedBody }) {
  const { value } = await redoubtJson(place, ["client", "add", client], { limitMs: ANSWER_LIMIT_MS });
  const caller = { url, key: value.key, localAddress: address };
  const options = { body, headers: { "idempotency-key": "attack" }, limitMs: ANSWER_LIMIT_MS };
  return until(`an answer to ${client}`, ANSWER_LIMIT_MS, async () => {
    const reply = await send(caller, "/v1/operations/import-statement", options);
    const answeredAtMs = performance.now();
    // After an attack, a new client of that operation may find the suspect lane full.
    const isTooEarly = reply.status === 401 || (reply.status === 503 && reply.text.includes("/overloaded"));
    return isTooEarly || reply.status === 504 ? undefined : { status: reply.status, text: reply.text, answeredAtMs };
  });
}

/**
 * Ends the trial of `import-statement` in a version deployed just now: an honest client has its statements imported.
 * @param {Place} place
 * @param {string} url of the client API
 * @param {{ client: string, address: string }} honest
 */
export async function endTrialOfImports(place, url, { client, address }) {
  const { value } = await redoubtJson(place, ["client", "add", client], { limitMs: ANSWER_LIMIT_MS });
  const caller = { url, key: value.key, localAddress: address };
  const line = { date: "2026-10-31", text: "Monthly savings plan", amount: 2500, metadata: { category: "savings" } };
  const body = JSON.stringify({ customer: 8, lines: [line] });
  const importOne = () => send(caller, "/v1/operations/import-statement", { body, limitMs: ANSWER_LIMIT_MS });
  await until(`an answer to ${client}`, ANSWER_LIMIT_MS, async () => (await importOne()).status !== 401 || undefined);
  for (let imported = 1; imported < TRIAL_ANSWERS; imported++) {
    const { status, text } = await importOne();
    if (status !== 200) throw new Error(`an honest statement got ${status}: ${text}`);
  }
}
