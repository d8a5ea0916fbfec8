/** `npm run bench:worker`: the CPU time of a single-use worker, from its start to its exit. bench/README.md has the method. */
import { fork, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { nodeOf } from "../../e2e/harness/local-cluster.ts";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { readFlags } from "../flags.mjs";
import { timeRound } from "./cpu-time.mjs";

const USAGE = `npm run bench:worker -- [--against FOLDER] [--rounds 10] [--json]
Measures the CPU time of a fresh worker that runs one request.
  --against  also measure another version of Redoubt: a checkout on which npm run setup has run
  --rounds   turns of five workers for each version
`;

const { flags, refuse } = readFlags("bench:worker", USAGE, {
  against: { type: "string", default: "" },
  rounds: { type: "string", default: "10" },
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  json: { type: "boolean", default: false },
});
const partsOf = (/** @type {string} */ checkout) => resolve(checkout, "apps/cluster/dist/bench.js");
if (flags.data === "") refuse("--data: expected a folder");
if (!/^[1-9]\d{0,2}$/.test(flags.rounds)) refuse("--rounds: expected a whole number from 1 to 999");
if (flags.against !== "" && !existsSync(partsOf(flags.against)))
  refuse(`--against: ${flags.against} is not a built checkout of Redoubt`);

/** @typedef {{ round: () => Promise<number>, close?: () => Promise<unknown> }} Subject */

/** @param {string} checkout @param {string} example @returns {Promise<Subject>} */
async function openPool(checkout, example) {
  const options = { execPath: nodeOf(checkout), execArgv: [] };
  const pool = fork(join(import.meta.dirname, "pool.mjs"), [checkout, example, flags.data], options);
  pool.on("exit", (code) => code !== 0 && refuse(`the workers of ${checkout} failed`));
  await once(pool, "message");
  return {
    async round() {
      pool.send("round");
      return (await once(pool, "message"))[0];
    },
    close() {
      pool.disconnect();
      return once(pool, "exit");
    },
  };
}

/** The subjects take turns, so that a slow minute affects all. The first two rounds are left out. @param {Record<string, Subject>} subjects */
async function measure(subjects) {
  const rounds = Number(flags.rounds);
  /** @type {Record<string, number>} */
  const means = {};
  for (let round = -1; round <= rounds; round++)
    for (const [name, subject] of Object.entries(subjects)) {
      const ms = await subject.round();
      if (round > 0) means[name] = (means[name] ?? 0) + ms / rounds;
    }
  for (const { close } of Object.values(subjects)) await close?.();
  return means;
}

for (const example of ["conduit", "bank"]) {
  const means = await measure({
    emptyNodeMs: { round: () => timeRound(() => spawnSync(process.execPath, ["-e", ""], { env: {} })) },
    workerMs: await openPool(projectRoot, example),
    ...(flags.against !== "" && { otherMs: await openPool(flags.against, example) }),
  });
  const { emptyNodeMs = 0, workerMs = 0, otherMs } = means;
  const ratio = otherMs && workerMs / otherMs;
  const other = ratio ? `, ${ratio.toFixed(2)} of the other version's ${otherMs.toFixed(0)} ms` : "";
  const text = `${example}: a fresh worker takes ${workerMs.toFixed(0)} ms${other}. An empty Node.js takes ${emptyNodeMs.toFixed(0)} ms.`;
  process.stdout.write(`${flags.json ? JSON.stringify({ example, ...means, ratio }) : text}\n`);
}
