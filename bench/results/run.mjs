/** `npm run bench:results`: runs the benchmarks in turn, keeps their reports in bench/results.json, and regenerates the tables of the manual. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { cpus, tmpdir, totalmem } from "node:os";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { currentCommit } from "../../tooling/test/results.mjs";
import { readFlags } from "../flags.mjs";
import { programOf } from "../systems.mjs";
import { reportIn, textOf } from "./record.mjs";
import { SUITE } from "./suite.mjs";

const FILE = join(projectRoot, "bench/results.json");
const usual = Object.keys(SUITE).filter((name) => !SUITE[name]?.isLong);

const USAGE = `npm run bench:results -- [--only a,b] [--against FOLDER] [--json]
Runs the benchmarks, writes their reports with commit and hardware to bench/results.json, and regenerates the tables in the
README and the manual. A missed target is recorded. A benchmark that fails keeps its earlier report, and the exit code is 1.
  --only     some of requests,paper,disk,rows,idle,conflicts,worker,attack (default: all but attack)
  --against  compare a fresh worker with another version: a checkout on which npm run setup has run
`;
const { flags, refuse } = readFlags("bench:results", USAGE, {
  only: { type: "string", default: usual.join() },
  against: { type: "string", default: "" },
  json: { type: "boolean", default: false },
});
const names = flags.only.split(",");
for (const name of names)
  if (!Object.hasOwn(SUITE, name)) refuse(`--only: expected some of ${Object.keys(SUITE).join(", ")}, not "${name}"`);
const other = flags.against && resolve(flags.against);
if (other && !existsSync(programOf(other))) refuse(`--against: ${other} is not a checkout of Redoubt`);

// Before the first report changes the checkout.
const commit = currentCommit();
const machine = {
  cpu: cpus()[0]?.model ?? "unknown",
  cores: cpus().length,
  memoryGiB: Math.round(totalmem() / 2 ** 30),
  node: process.version,
};

/** @type {import("node:child_process").ChildProcess | undefined} */
let running;
let isInterrupted = false;
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]))
  process.on(signal, () => {
    isInterrupted = true;
    if (signal !== "SIGINT" || !process.stdin.isTTY) running?.kill(signal);
  });

/** @param {string[]} args an npm script and its flags */
async function runScript(...args) {
  const program = [join(projectRoot, "tooling/setup/run.mjs"), ...args, "--json"];
  const child = spawn(process.execPath, program, { stdio: ["ignore", "pipe", "inherit"] });
  running = child;
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, "close")]);
  return { output, code };
}

/** @param {import("./suite.mjs").Benchmark} benchmark @param {string} out @returns {Promise<import("./record.mjs").Run>} */
async function measure({ script, flags: own, compares, image }, out) {
  const against = compares ? other : "";
  const more = [...(against ? ["--against", against] : []), ...(image ? ["--out", out] : [])];
  const startedAt = performance.now();
  const { output } = await runScript(script, ...own.split(" ").filter(Boolean), ...more);
  if (isInterrupted) throw new Error("it was interrupted");
  const report = reportIn(output);
  if (report.failed > 0 && report.missed === undefined) throw new Error(`${report.failed} of its checks failed`);
  if (image) copyFileSync(join(out, image), join(projectRoot, "docs/images", image));
  const shown = [own, against && "--against FOLDER"].filter(Boolean).join(" ");
  return {
    command: `npm run ${script}${shown && ` -- ${shown}`}`,
    commit,
    date: new Date().toISOString().slice(0, 10),
    machine,
    minutes: Math.ceil((performance.now() - startedAt) / 60_000),
    ...(against && { against: currentCommit(against) }),
    report,
  };
}

/** @param {string} name @param {import("./record.mjs").Run} run */
function keep(name, run) {
  const runs = existsSync(FILE) ? JSON.parse(readFileSync(FILE, "utf8")) : {};
  writeFileSync(`${FILE}.part`, textOf({ ...runs, [name]: run }));
  renameSync(`${FILE}.part`, FILE);
}

/** @type {string[]} */
const measured = [];
/** @type {Record<string, string>} */
const failed = {};
const out = mkdtempSync(join(tmpdir(), "redoubt-results-"));
for (const [name, benchmark] of Object.entries(SUITE).filter(([each]) => names.includes(each))) {
  if (isInterrupted) break;
  process.stderr.write(`\n== ${name}\n`);
  try {
    keep(name, await measure(benchmark, out));
    measured.push(name);
  } catch (error) {
    failed[name] = /** @type {Error} */ (error).message;
  }
}
rmSync(out, { recursive: true });
if (measured.length > 0 && (await runScript("docs")).code !== 0) failed.docs = "the tables could not be regenerated";
for (const [name, reason] of Object.entries(failed)) process.stderr.write(`bench:results: ${name}: ${reason}\n`);
const summary = `${measured.length} of ${new Set(names).size} reports were written to bench/results.json`;
process.stdout.write(`${flags.json ? JSON.stringify({ commit, measured, failed }) : summary}\n`);
process.exitCode = isInterrupted || Object.keys(failed).length > 0 ? 1 : 0;
