/** Sends from ten times the connections that saturate the cluster, and measures what it still answers. */
import { readFileSync } from "node:fs";
import { keepSending } from "./heavy-loads.mjs";
import { honestRequest, isSuccess } from "./traffic.mjs";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Visitor} Visitor */

const FACTOR = 10;
const SATURATING = 100;

/** @param {{ pid: number, users: readonly Visitor[], slugs: readonly string[], seconds: number }} run `pid` is the regulator's */
export async function measureOverload({ pid, users, slugs, seconds }) {
  let number = 0;
  /** @param {number} length @param {number} duration */
  const sendFrom = (length, duration) =>
    keepSending(
      Array.from(
        { length },
        (_, index) => () => honestRequest(/** @type {Visitor} */ (users[index % users.length]), slugs, number++),
      ),
      duration,
    );
  const best = Math.round((await sendFrom(SATURATING, seconds / 2)).filter(isSuccess).length / (seconds / 2));
  const startedAt = performance.now();
  const progress = () => (performance.now() - startedAt) / 1_000 / seconds;
  /** @type {[number, number]} */
  const megabytes = [0, 0];
  const sampling = setInterval(() => {
    const kilobytes = /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
    const half = progress() < 0.5 ? 0 : 1;
    megabytes[half] = Math.max(megabytes[half], Math.round(Number(kilobytes) / 1_024));
  }, 500);
  const answers = await sendFrom(FACTOR * SATURATING, seconds);
  const [offered, served] = [answers.length, answers.filter(isSuccess).length];
  clearInterval(sampling);
  return { best, offered: Math.round(offered / seconds), served: Math.round(served / seconds), megabytes };
}
