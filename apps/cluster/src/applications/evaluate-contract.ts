/**
 * Evaluates a developer's contract, once, in a separate process under Node's permission model, with no environment and
 * read access only to its own bundle. The process returns the contract as JSON, or all problems found, including those
 * of the acceptance tests. execution.ts is loaded once in the same way, to find operations without a handler.
 */
import { execFile } from "node:child_process";
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ContractJson, ContractProblem } from "@redoubt/application/internal";
import { needsHandler, upgradeProblems, withLocalIndexes, withoutLocalPages } from "@redoubt/application/internal";
import type { Result } from "@redoubt/shared";
import { FIRST_SCHEMA_VERSION, fail, ok } from "@redoubt/shared";
import { APPLICATION_ENVIRONMENT } from "../env.ts";
import { nodePermissionFlags } from "../runtime/permission-flags.ts";
import { bundleWithGraph } from "./bundle-entry.ts";
import { keptStep } from "./kept-steps.ts";
import { helperFilesOf, type ImportGraph } from "./trusted-imports.ts";

const run = promisify(execFile);
/** Evaluation needs half a second of CPU time, but a busy machine can take much longer. */
const EVALUATION_LIMIT_MS = 60_000;
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

/** The application's source text, from which the check of upgrades takes sample values. */
const SOURCES = "sources.txt";

const EVALUATE_CONTRACT = `
import { readFileSync } from "node:fs";
import { checkUpgrades, compileContract, prepareAcceptance, withCounters, withPolicies, withPredicates, withStrength } from "@redoubt/application/internal";
import definition from "./contract.ts";
const contract = compileContract(definition);
let answer = contract;
if (contract.ok) {
  try {
    const routines = await import("./acceptance.ts");
    const acceptance = prepareAcceptance(contract.value, routines.default, routines["upgrades"]);
    answer = acceptance.ok ? { ok: true, value: withPolicies(withPredicates(withStrength(acceptance.value), acceptance.value.predicates), acceptance.value.policies) } : acceptance;
    if (answer.ok) answer = checkUpgrades(withCounters(answer.value, acceptance.value.policies), routines["upgrades"], readFileSync("${SOURCES}", "utf8"));
  } catch (error) {
    answer = { ok: false, error: [{ where: "acceptance.ts", field: "", message: error instanceof Error ? error.message : String(error) }] };
  }
}
process.stdout.write("\\n" + JSON.stringify(answer) + "\\n", () => process.exit(0));
`;

/** Evaluates `contract.ts` and `acceptance.ts` of an application's folder; `work` is a folder for the bundle of it. */
export async function evaluateContract(
  folder: string,
  work: string,
): Promise<Result<{ readonly contract: ContractJson; readonly graph: ImportGraph }, readonly ContractProblem[]>> {
  const entry = "evaluate-contract.ts";
  const bundled = await bundleWithGraph({ folder, entry, contents: EVALUATE_CONTRACT, rules: "contract" });
  if (!bundled.ok) return bundled;
  const { code, graph, warning } = bundled.value;
  // Every command that bundles shows this process's standard error.
  if (warning !== undefined) process.stderr.write(`warning: ${warning}\n`);
  const anew = async () =>
    evaluateBundled(code, await sourceTextOf(folder, helperFilesOf(graph, "acceptance.ts")), work);
  const evaluated = await keptStep(entry, code, anew, (result) => result.ok && !dependsOnSources(result.value));
  return evaluated.ok ? ok({ contract: withoutLocalPages(withLocalIndexes(evaluated.value)), graph }) : evaluated;
}

const dependsOnSources = ({ objects }: ContractJson): boolean =>
  Object.values(objects).some(({ version }) => version !== FIRST_SCHEMA_VERSION);

async function evaluateBundled(
  code: string,
  sources: string,
  work: string,
): Promise<Result<ContractJson, readonly ContractProblem[]>> {
  await writeFile(join(work, "evaluate-contract.mjs"), code);
  await writeFile(join(work, SOURCES), sources);
  const output = await evaluate(work, "evaluate-contract.mjs", "contract.ts");
  await rm(join(work, SOURCES));
  return output.ok ? (JSON.parse(output.value) as Result<ContractJson, readonly ContractProblem[]>) : output;
}

async function sourceTextOf(folder: string, helpers: readonly string[]): Promise<string> {
  const topLevel = (await readdir(folder)).filter((name) => /(?<!\.test)\.ts$/.test(name));
  const names = [...new Set([...topLevel, ...helpers])].sort();
  // A file that cannot be read is none that was bundled.
  const texts = await Promise.all(names.map((name) => readFile(join(folder, name), "utf8").catch(() => "")));
  return texts.join("\n");
}

const EVALUATE_EXECUTION = `
const { default: handlers, upgrades } = await import("./execution.mjs");
const functionsOf = (value) =>
  value === null || typeof value !== "object" ? [] : Object.keys(value).filter((name) => typeof value[name] === "function");
const steps = upgrades === null || typeof upgrades !== "object" ? {} : upgrades;
process.stdout.write("\\n" + JSON.stringify({
  handlers: functionsOf(handlers),
  upgrades: Object.fromEntries(Object.keys(steps).map((type) => [type, functionsOf(steps[type])])),
}) + "\\n", () => process.exit(0));
`;

/** Loads `execution.mjs` of a bundle, and notes in the contract which operations have a `change` in place of a handler. */
export async function evaluateExecution(
  work: string,
  contract: ContractJson,
): Promise<Result<ContractJson, readonly ContractProblem[]>> {
  await writeFile(join(work, "evaluate-execution.mjs"), EVALUATE_EXECUTION);
  const output = await evaluate(work, "evaluate-execution.mjs", "execution.ts");
  if (!output.ok) return output;
  const { handlers, upgrades } = JSON.parse(output.value) as {
    readonly handlers: readonly string[];
    readonly upgrades: Readonly<Record<string, readonly string[]>>;
  };
  const unhandled = Object.values(contract.operations).filter(
    (each) => needsHandler(each) && !handlers.includes(each.name),
  );
  const problems = unhandled
    .filter(({ name }) => !contract.strength?.[name]?.combinators.change)
    .map(({ name, derived }) => ({
      where: `operation ${name}`,
      field: "execution",
      message: `has no handler in execution.ts${derived ? ", and no change in acceptance.ts" : ""}`,
    }));
  const steps = Object.entries(upgrades).map(([type, versions]) => [
    type,
    Object.fromEntries(versions.map((version) => [version, () => undefined])),
  ]);
  // Without upgrades of its own, the worker uses those of acceptance.ts.
  if (steps.length > 0) problems.push(...upgradeProblems(contract, Object.fromEntries(steps), "execution.ts"));
  if (problems.length > 0) return fail(problems);
  return ok(unhandled.length > 0 ? { ...contract, withoutHandler: unhandled.map(({ name }) => name) } : contract);
}

async function evaluate(
  work: string,
  script: string,
  file: string,
): Promise<Result<string, readonly ContractProblem[]>> {
  const flags = nodePermissionFlags([work]);
  try {
    const options = {
      cwd: work,
      env: APPLICATION_ENVIRONMENT,
      timeout: EVALUATION_LIMIT_MS,
      maxBuffer: OUTPUT_BYTES_MAX,
    };
    const { stdout } = await run(process.execPath, [...flags, join(work, script)], options);
    // The result is the last line; anything that the application logs while loading precedes it.
    return ok(stdout.trimEnd().split("\n").at(-1) ?? "");
  } catch (error) {
    const { stderr, message, killed } = error as { stderr?: string; message: string; killed?: boolean };
    const late = killed ? `did not end within ${EVALUATION_LIMIT_MS / 1000} seconds` : undefined;
    return fail([{ where: file, field: "", message: late ?? errorLine(stderr ?? "") ?? message }]);
  } finally {
    await rm(join(work, script));
  }
}

/** The line of a stack trace that holds the error message. */
const errorLine = (stderr: string): string | undefined => stderr.split("\n").find((line) => /^\w*Error\b/.test(line));
