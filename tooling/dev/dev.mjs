/**
 * `npm run dev`: a temporary cluster with the bank and a client that sends small transfers until Ctrl-C, for working on
 * the console with live traffic. No data is kept.
 */
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { LocalCluster } from "../../e2e/harness/local-cluster.ts";

const pauseMs = 200;
const customers = 1000;

/** @returns {number} a customer's number */
function anyCustomer() {
  return 1 + Math.floor(Math.random() * customers);
}

/**
 * @param {{ url: string, key: string }} client
 * @param {AbortSignal} signal
 */
async function sendOne(client, signal) {
  const from = anyCustomer();
  const response = await fetch(new URL("/v1/operations/transfer", client.url), {
    method: "POST",
    headers: { authorization: `Bearer ${client.key}`, "content-type": "application/json" },
    body: JSON.stringify({ from, to: (from % customers) + 1, amount: 1 + Math.floor(Math.random() * 100) }),
    signal,
  });
  await response.text();
  return response.status;
}

const { values } = parseArgs({
  options: { data: { type: "string" }, "port-base": { type: "string" }, json: { type: "boolean" } },
});
const cluster = new LocalCluster({ data: values.data ?? "", portBase: Number(values["port-base"]) });
const stop = new AbortController();
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) process.on(signal, () => stop.abort());

/** @type {Record<string, number>} answers by status */
const answers = {};
/** @type {string | undefined} */
let problem;
try {
  process.stderr.write("starting a cluster\n");
  stop.signal.addEventListener("abort", () => cluster.interrupt());
  const { started } = await cluster.start();
  process.stderr.write(`console ${started.console.url} (${started.console.email}, ${started.console.password})\n`);
  process.stderr.write("a demo client is sending transfers; press Ctrl-C to stop\n");
  while (!stop.signal.aborted) {
    const status = await sendOne(started.client, stop.signal).catch(() => "no answer");
    answers[status] = (answers[status] ?? 0) + 1;
    await pause(pauseMs, undefined, { signal: stop.signal }).catch(() => undefined);
  }
} catch (error) {
  if (!stop.signal.aborted) problem = /** @type {Error} */ (error).message;
} finally {
  await cluster.stop();
}
if (problem !== undefined) {
  process.stderr.write(`npm run dev: ${problem}\n`);
  process.exitCode = 1;
}
if (values.json) process.stdout.write(`${JSON.stringify({ answers, ...(problem ? { error: problem } : {}) })}\n`);
