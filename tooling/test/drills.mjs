/**
 * `npm run drills -- [names] [--requests <n>]`: starts its own cluster, runs all drills (or the named ones)
 * in one run and checks each report. The service drills (C…) get clusters that serve their examples.
 * The last line is JSON with the counts.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { LoadGenerator } from "@redoubt/bench/measure";
import { LocalCluster } from "../../e2e/harness/local-cluster.ts";
import { summarize } from "./drill-summary.mjs";

const drillLimitMs = 30 * 60_000;
const EXAMPLES = new Map(Object.entries({ C11: "billing", C12: "billing", C13: "billing", C14: "accounts" }));
/** @param {string} name */
const exampleOf = (name) => (/^c/i.test(name) ? (EXAMPLES.get(name.toUpperCase()) ?? "conduit") : "bank");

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

/** Starts the billing example's provider, and sets its secrets. @param {import("../../e2e/harness/local-cluster.ts").LocalCluster} cluster */
async function connectProvider(cluster) {
  const program = fileURLToPath(new URL("../../examples/billing/provider/run.mjs", import.meta.url));
  const provider = spawn(process.execPath, [program, "0", cluster.caller.url], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [providerUrl = ""] = /http:\S+/.exec(String(await once(provider.stdout, "data"))) ?? [];
  const file = join(cluster.data, "secrets", "given");
  for (const [secret = "", ...words] of [
    ["Bearer mock-api-key", "call", "charge", providerUrl, "--credential-file"],
    ["whsec_mock-signing-secret", "secret", "payments", "--secret-file"],
  ]) {
    writeFileSync(file, secret, { mode: 0o600 });
    await cluster.redoubt("effect", ...words, file);
  }
  rmSync(file);
  return provider;
}

/** @typedef {import("./drill-summary.mjs").DrillReport} DrillReport */

/**
 * Runs drills on a cluster of their own.
 * @param {{ data: string, portBase: number, flags: string[], names: string, requests: number, hasProvider: boolean }} run
 * @returns {Promise<{ drills: DrillReport[], seconds: number, reason: string | undefined }>}
 */
async function runOnCluster({ data, portBase, flags, names, requests, hasProvider }) {
  const cluster = new LocalCluster({ data, portBase });
  /** @type {import("node:child_process").ChildProcess | undefined} */
  let provider;
  try {
    await cluster.start([...flags, "--degree", "execution-server=4"]);
    if (hasProvider) provider = await connectProvider(cluster);
    if (requests > 0) await transfer(cluster.caller, requests);
    const startedAt = performance.now();
    const { child, ended } = cluster.spawn(["test", "drill", names, "--json"], { limitMs: drillLimitMs });
    child.stderr?.pipe(process.stderr);
    const { code, stdout } = await ended;
    const reason = code === null ? "the drills did not finish" : undefined;
    const last = JSON.parse(stdout.trimEnd().split("\n").at(-1) || "null");
    const drills = /** @type {DrillReport[]} */ (last?.drills ?? (last?.drill === undefined ? [] : [last]));
    const seconds = Math.round((performance.now() - startedAt) / 1_000);
    return { drills, seconds, reason: reason ?? (drills.length === 0 ? "no drill reported" : undefined) };
  } catch (error) {
    return { drills: [], seconds: 0, reason: /** @type {Error} */ (error).message };
  } finally {
    provider?.kill();
    await cluster.stop();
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
    },
  });
  const requests = Number(values.requests);
  const isValid = Number.isSafeInteger(requests) && requests >= 0;
  const runs = [];
  for (const example of isValid ? ["bank", "conduit", "billing", "accounts"] : []) {
    const isService = example !== "bank";
    const folder = fileURLToPath(new URL(`../../examples/${example}`, import.meta.url));
    const named = positionals.filter((name) => exampleOf(name) === example);
    if (positionals.length > 0 && named.length === 0) continue;
    runs.push(
      await runOnCluster({
        data: isService ? join(values.data ?? "", example) : (values.data ?? ""),
        portBase: Number(values["port-base"]),
        flags: isService ? ["--app", folder, "--drills"] : [],
        names: named.join(",") || "all",
        requests: isService ? 0 : requests,
        hasProvider: example === "billing",
      }),
    );
  }
  const drills = runs.flatMap((run) => run.drills);
  const seconds = runs.reduce((sum, run) => sum + run.seconds, 0);
  const problem = isValid ? runs.find(({ reason }) => reason)?.reason : "--requests: a whole number from 0 expected";
  for (const { drill, verdict, by, reason } of drills)
    process.stderr.write(`drill ${drill}: ${verdict} (${reason ?? by ?? "–"})\n`);
  const { failed, ...counts } = summarize(drills);
  const passed = drills.length - failed;
  process.stdout.write(`${JSON.stringify({ passed, failed, ...counts, seconds, ...(problem ? { problem } : {}) })}\n`);
  process.exitCode = failed === 0 && problem === undefined ? 0 : 1;
}

await main();
