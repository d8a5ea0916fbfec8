/**
 * `npm run drills -- [names] [--requests <n>] [--write]`: starts its own cluster, runs all drills (or the named ones)
 * in one run and checks each report. The service drills (C…) get a second cluster, which serves examples/conduit.
 * `--write` generates docs/security/drills.md from the results. The last line is JSON with the counts.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { LoadGenerator } from "@redoubt/bench/measure";
import { drillsPage, summarize } from "../docs/drills-page.mjs";
import { redoubt, startCluster } from "../setup/redoubt.mjs";
import { lastJson } from "./count.mjs";

const startLimitMs = 5 * 60_000;
const drillLimitMs = 30 * 60_000;
const stopLimitMs = 60_000;
const conduit = fileURLToPath(new URL("../../examples/conduit", import.meta.url));
const page = new URL("../../docs/security/drills.md", import.meta.url);

/** @param {{ url: string, key: string }} client @param {number} requests */
async function transfer({ url, key }, requests) {
  const generator = new LoadGenerator();
  try {
    const options = { customers: 1_000, requests };
    const { wrong } = await generator.run({ url, key, callers: 100, seconds: 0, workload: "transfer", options });
    if (wrong.length > 0) throw new Error(`transfers before the drills: ${wrong.join("; ")}`);
  } finally {
    generator.stop();
  }
}

/** @typedef {import("../docs/drills-page.mjs").DrillReport} DrillReport */

/**
 * Runs drills on a cluster of their own.
 * @param {{ data: string, flags: string[], names: string, requests: number }} run
 * @returns {Promise<{ drills: DrillReport[], seconds: number, reason: string | undefined }>}
 */
async function runOnCluster({ data, flags, names, requests }) {
  try {
    const { client } = await startCluster(["--data", data, ...flags, "--degree", "execution-server=4"], startLimitMs);
    if (requests > 0) await transfer(client, requests);
    const startedAt = performance.now();
    const { output, reason } = await redoubt(["drill", names, "--data", data], drillLimitMs);
    const last = lastJson(output);
    const drills = /** @type {DrillReport[]} */ (last?.drills ?? (last?.drill === undefined ? [] : [last]));
    const seconds = Math.round((performance.now() - startedAt) / 1_000);
    return { drills, seconds, reason: reason ?? (drills.length === 0 ? "no drill reported" : undefined) };
  } catch (error) {
    return { drills: [], seconds: 0, reason: /** @type {Error} */ (error).message };
  } finally {
    await redoubt(["down", "--data", data], stopLimitMs);
  }
}

async function main() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      data: { type: "string" },
      "port-base": { type: "string" },
      json: { type: "boolean" },
      requests: { type: "string", default: "0" },
      write: { type: "boolean" },
    },
  });
  const requests = Number(values.requests);
  const isValid = Number.isSafeInteger(requests) && requests >= 0;
  const ports = ["--port-base", values["port-base"] ?? ""];
  const runs = [];
  for (const isService of isValid ? [false, true] : []) {
    const named = positionals.filter((name) => /^c/i.test(name) === isService);
    if (positionals.length > 0 && named.length === 0) continue;
    runs.push(
      await runOnCluster({
        data: isService ? join(values.data ?? "", "conduit") : (values.data ?? ""),
        flags: isService ? [...ports, "--app", conduit, "--production"] : ports,
        names: named.join(",") || "all",
        requests: isService ? 0 : requests,
      }),
    );
  }
  const drills = runs.flatMap((run) => run.drills);
  const seconds = runs.reduce((sum, run) => sum + run.seconds, 0);
  const problem = isValid ? runs.find(({ reason }) => reason)?.reason : "--requests: a whole number from 0 expected";
  for (const { drill, verdict, by, reason } of drills)
    process.stderr.write(`drill ${drill}: ${verdict} (${reason ?? by ?? "–"})\n`);
  if (values.write && drills.length > 0) writeFileSync(page, drillsPage(drills));
  const { failed, ...counts } = summarize(drills);
  const passed = drills.length - failed;
  process.stdout.write(`${JSON.stringify({ passed, failed, ...counts, seconds, ...(problem ? { problem } : {}) })}\n`);
  process.exitCode = failed === 0 && problem === undefined ? 0 : 1;
}

await main();
