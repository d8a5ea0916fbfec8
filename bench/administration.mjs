/** Calls the administration API of a cluster on this machine. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const TIMEOUT_MS = 30_000;

/**
 * @param {{ data: string, portBase: number }} place
 * @param {"query" | "mutate"} kind
 * @param {string} procedure
 * @param {unknown} [input]
 * @returns {Promise<any>}
 */
export async function administer({ data, portBase }, kind, procedure, input) {
  const token = readFileSync(join(data, "secrets", "admin-token"), "utf8").trim();
  const body = JSON.stringify({ json: input });
  const query = kind === "query" && input !== undefined ? `?input=${encodeURIComponent(body)}` : "";
  const response = await fetch(`http://127.0.0.1:${portBase + 2}/trpc/${procedure}${query}`, {
    // A benchmark can block this process for many seconds, and the manager closes an idle connection meanwhile.
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json", connection: "close" },
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...(kind === "mutate" ? { method: "POST", body } : {}),
  });
  const answer = /** @type {any} */ (await response.json());
  if (answer.error === undefined) return answer.result.data.json;
  throw new Error(`${procedure}: ${answer.error.json?.message ?? response.status}`);
}
