/** Attacks an application by its folder, as `redoubt app attack` does: the three files are bundled and loaded as the infrastructure would. */
import { existsSync } from "node:fs";
import { mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Platform } from "esbuild";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { AnyScenarios } from "../cases/scenarios.ts";
import type { AttackReport } from "../cases/types.ts";
import { platformPackages } from "../threads/platform-packages.ts";
import { attack, type AttackOptions } from "./attack.ts";

/** The scenarios are those of `scenarios.ts`, where the folder has one. Rejects when a file is missing or does not compile. */
export async function attackFolder(folder: string, options: Omit<AttackOptions, "folder"> = {}): Promise<AttackReport> {
  const source = await realpath(folder);
  const work = await mkdtemp(join(tmpdir(), "redoubt-application-"));
  try {
    const [contract, acceptance] = await Promise.all([
      load(source, "contract", work),
      load(source, "acceptance", work),
    ]);
    const files = {
      contract: contract.default as ContractDefinition,
      execution: undefined,
      acceptance: acceptance.default,
      acceptanceUpgrades: acceptance.upgrades,
    };
    const scenarios = options.scenarios ?? (await loadScenarios(source, work));
    return await attack(files, { ...options, scenarios, folder: source });
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

async function loadScenarios(folder: string, work: string): Promise<AnyScenarios> {
  if (!existsSync(join(folder, "scenarios.ts"))) return {};
  const { default: scenarios } = await load(folder, "scenarios", work, "node");
  const isObject = typeof scenarios === "object" && scenarios !== null;
  if (isObject && Object.values(scenarios).every((each) => typeof each === "function"))
    return scenarios as AnyScenarios;
  throw new Error("scenarios.ts: the default export must be an object with one function for each scenario");
}

async function load(
  folder: string,
  name: string,
  work: string,
  platform: Platform = "neutral",
): Promise<Readonly<Record<string, unknown>>> {
  const outfile = join(work, `${name}.mjs`);
  await build({
    entryPoints: [join(folder, `${name}.ts`)],
    outfile,
    bundle: true,
    format: "esm",
    target: "node26",
    platform,
    conditions: ["source", "import"],
    logLevel: "silent",
    plugins: [platformPackages],
  });
  return import(pathToFileURL(outfile).href);
}
