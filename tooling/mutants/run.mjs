/**
 * `npm run mutants`: mutation testing. Each protocol rule is broken once in the sources, and the simulator must detect
 * it. First the original sources must pass in every world that any mutant names; then each mutant runs in its worlds
 * until a checker finds a violation. Two processes run at a time, with 180 s per mutant. The last line is JSON:
 * {mutants, caught, missed}.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { readScriptFlags } from "../setup/script-flags.mjs";
import { scripts } from "../setup/scripts.mjs";
import { projectRoot } from "../setup/workspaces.mjs";
import { bundleSimulator } from "./bundle.mjs";
import { applyPatch, readMutants } from "./patches.mjs";
import { verdictOf } from "./verdict.mjs";

/** @typedef {import("./patches.mjs").Mutant} Mutant */
/** @typedef {import("./patches.mjs").Scenario} Scenario */
/** @typedef {import("./verdict.mjs").Outcome} Outcome */

const script = /** @type {import("../setup/scripts.mjs").Script} */ (scripts.mutants);
const usage = readScriptFlags("mutants", script, process.argv.slice(2));
if (usage) {
  if ("help" in usage) process.stdout.write(usage.help);
  else process.stderr.write(`${usage.wrong} (add --help for usage)\n`);
  process.exit("help" in usage ? 0 : 2);
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: "string", default: "180" },
    "no-control": { type: "boolean", default: false },
    json: { type: "boolean" },
  },
});
const mutantMs = 1_000 * Number(values.seconds);
const controlMs = 600_000;
const parallel = 2;

/**
 * @param {string} bundle
 * @param {Scenario} scenario
 * @param {number} timeoutMs
 * @returns {Promise<Outcome>}
 */
function runScenario(bundle, { world, from, through }, timeoutMs) {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [bundle, world, String(from), String(through)], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    let errors = "";
    const timer = setTimeout(() => child.kill("SIGKILL"), timeoutMs);
    child.stdout.on("data", (data) => {
      output += data;
    });
    child.stderr.on("data", (data) => {
      errors += data;
    });
    child.on("close", (code, signal) => {
      clearTimeout(timer);
      if (code === 0) resolve(/** @type {Outcome} */ (JSON.parse(output)));
      else if (signal === "SIGKILL") resolve({ seeds: 0 });
      else reject(new Error(`${world}: the simulator exited with ${code ?? signal}\n${errors}`));
    });
  });
}

/**
 * Runs the jobs in order, so many at a time.
 * @template Job
 * @param {readonly Job[]} jobs
 * @param {(job: Job) => Promise<void>} run
 */
async function eachOf(jobs, run) {
  const queue = [...jobs];
  const work = async () => {
    for (let job = queue.shift(); job !== undefined; job = queue.shift()) await run(job);
  };
  await Promise.all(Array.from({ length: parallel }, work));
}

/**
 * Every seed of every world that a mutant wants, once.
 * @param {readonly Mutant[]} mutants
 * @returns {Scenario[]}
 */
function controlScenarios(mutants) {
  /** @type {Scenario[]} */
  const merged = [];
  const wanted = mutants.flatMap(({ scenarios }) => scenarios).sort((one, other) => one.from - other.from);
  for (const { world, from, through } of wanted) {
    const at = merged.findIndex((known) => known.world === world && from <= known.through + 1);
    const known = merged[at];
    if (known) merged[at] = { ...known, through: Math.max(through, known.through) };
    else merged.push({ world, from, through });
  }
  return merged;
}

/**
 * @param {Mutant} mutant
 * @param {string} scratch
 * @returns {Promise<Outcome | undefined>} what gave it away; undefined when nothing did
 */
async function catchMutant(mutant, scratch) {
  const bundle = join(scratch, `${mutant.name}.mjs`);
  await bundleSimulator(projectRoot, applyPatch(projectRoot, mutant), bundle);
  const deadline = performance.now() + mutantMs;
  for (const scenario of mutant.scenarios) {
    const outcome = await runScenario(bundle, scenario, Math.max(1, deadline - performance.now()));
    if (outcome.invariant !== undefined) return outcome;
  }
  return undefined;
}

/** @param {string} line */
const print = (line) => process.stderr.write(`${line}\n`);

/** @param {number} since */
const secondsSince = (since) => ((performance.now() - since) / 1000).toFixed(1);

/**
 * @param {readonly Mutant[]} mutants
 * @param {string} scratch
 * @returns {Promise<string[]>} worlds in which the right sources fail
 */
async function control(mutants, scratch) {
  const bundle = join(scratch, "unpatched.mjs");
  await bundleSimulator(projectRoot, new Map(), bundle);
  /** @type {string[]} */
  const failed = [];
  await eachOf(controlScenarios(mutants), async (scenario) => {
    const startedAt = performance.now();
    const { seeds, seed, invariant, detail } = await runScenario(bundle, scenario, controlMs);
    const isWhole = seeds === scenario.through - scenario.from + 1 && invariant === undefined;
    if (!isWhole) failed.push(scenario.world);
    const problem = invariant === undefined ? "timed out" : `seed ${seed}: ${invariant}: ${detail}`;
    const verdict = isWhole ? "passes" : `FAILS: ${problem}`;
    print(
      `unpatched in ${scenario.world} ${scenario.from}-${scenario.through}: ${verdict} (${secondsSince(startedAt)} s)`,
    );
  });
  return failed;
}

/**
 * @param {readonly string[]} names empty for all
 * @param {boolean} withControl
 */
async function main(names, withControl) {
  const all = readMutants(join(projectRoot, "tooling/mutants/patches"));
  const unknown = names.filter((name) => !all.some((mutant) => mutant.name === name));
  if (unknown.length > 0 || !(mutantMs > 0)) {
    const wrong = unknown.length > 0 ? `unknown mutant ${unknown.join(", ")}` : "--seconds: a number above 0 expected";
    process.stderr.write(`npm run mutants: ${wrong}\n`);
    process.stdout.write(`${JSON.stringify({ error: wrong })}\n`);
    return 2;
  }
  const mutants = names.length === 0 ? all : all.filter(({ name }) => names.includes(name));
  const scratch = mkdtempSync(join(tmpdir(), "redoubt-mutants-"));
  const startedAt = performance.now();
  try {
    const failed = withControl ? await control(mutants, scratch) : [];
    if (failed.length > 0)
      throw new Error(`the unmodified sources fail in ${failed.join(", ")}, so mutants cannot be tested`);
    /** @type {string[]} */
    const missed = [];
    await eachOf(mutants, async (mutant) => {
      const since = performance.now();
      const outcome = await catchMutant(mutant, scratch);
      const { isCaught, text } = verdictOf(outcome);
      if (!isCaught) missed.push(mutant.name);
      print(`${mutant.name} (${mutant.title}): ${text} (${secondsSince(since)} s)`);
    });
    const seconds = Number(secondsSince(startedAt));
    const report = { mutants: mutants.length, caught: mutants.length - missed.length, missed: missed.sort(), seconds };
    process.stdout.write(`${JSON.stringify(report)}\n`);
    return missed.length === 0 ? 0 : 1;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

try {
  process.exitCode = await main(positionals, !values["no-control"]);
} catch (error) {
  const { message } = /** @type {Error} */ (error);
  process.stderr.write(`npm run mutants: ${message}\n`);
  process.stdout.write(`${JSON.stringify({ error: message })}\n`);
  process.exitCode = 1;
}
