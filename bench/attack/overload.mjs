/** Offers ten times what the cluster can serve, and measures what it still answers. */
import { readFileSync } from "node:fs";
import { keepSending } from "./heavy-loads.mjs";
import { atRate, honestRequest, isSuccess } from "./traffic.mjs";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Visitor} Visitor */

const FACTOR = 10;

/** @param {{ api: any, users: readonly Visitor[], slugs: readonly string[], seconds: number }} run */
export async function measureOverload({ api, users, slugs, seconds }) {
  /** @type {{ servers: { component: string, role: string, pid: number }[] }} */
  const { servers } = await api.cluster.status.query();
  const regulator = servers.find(({ component, role }) => component === "traffic-regulator" && role === "primary");
  let number = 0;
  const send = (/** @type {Visitor} */ user) => honestRequest(user, slugs, number++);
  const unhurried = await keepSending(
    [...users, ...users].map((user) => () => send(user)),
    seconds / 2,
  );
  const best = Math.round(unhurried.filter(isSuccess).length / (seconds / 2));
  const startedAt = performance.now();
  const progress = () => (performance.now() - startedAt) / 1_000 / seconds;
  /** @type {[number, number]} */
  const megabytes = [0, 0];
  const sampling = setInterval(() => {
    const kilobytes = /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${regulator?.pid}/status`, "utf8"))?.[1];
    const half = progress() < 0.5 ? 0 : 1;
    megabytes[half] = Math.max(megabytes[half], Math.round(Number(kilobytes) / 1_024));
  }, 500);
  let [offered, served] = [0, 0];
  await atRate(FACTOR * best, seconds, async (index) => {
    if (progress() >= 1) return;
    offered++;
    if (isSuccess(await send(/** @type {Visitor} */ (users[index % users.length]))) && progress() < 1) served++;
  });
  clearInterval(sampling);
  return { best, offered: Math.round(offered / seconds), served: Math.round(served / seconds), megabytes };
}
