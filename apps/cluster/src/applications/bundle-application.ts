/**
 * Bundles an application's folder. The contract, the handlers and the acceptance tests are bundled separately, so a
 * malicious dependency of execution.ts cannot reach the tests. The contract is evaluated once, in a sandboxed process,
 * and all later readers get JSON. An invalid application is refused with all its problems, each naming the file or
 * operation and the field.
 */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, realpath, rename, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { type ContractJson, type ContractProblem, problemLine } from "@redoubt/application/internal";
import type { Result } from "@redoubt/shared";
import { fail, ok } from "@redoubt/shared";
import { acceptanceCodeOf } from "./trusted-code/acceptance-code.ts";
import { openBundle } from "./bundle-access.ts";
import { bundleEntry, bundleWithGraph } from "./bundle-entry.ts";
import { sourcesOf } from "./bundle-sources.ts";
import { evaluateContract, evaluateExecution } from "./evaluate-contract.ts";
import { withInvariantCode } from "./invariants/invariant-code.ts";
import { keptStep } from "./kept-steps.ts";
import type { ApplicationManifest, BundleFile, LoadedApplication } from "./load-application.ts";
import { BUNDLE_FILES, bundleHash, sha256 } from "./load-application.ts";
import { servingProblems } from "./serving-problems.ts";

export type BundleProblems = readonly ContractProblem[];

/** The problems as lines for a terminal. */
export const bundleProblemText = (problems: BundleProblems): string => problems.map(problemLine).join("\n");

const SOURCE_FILES = ["contract.ts", "acceptance.ts"] as const;

/**
 * Bundles an application into `outDirectory/<hash>`; an equal bundle that is there already is used.
 * @param version instead of the one that the contract names
 */
export async function bundleApplication(
  folder: string,
  outDirectory: string,
  version?: number,
): Promise<Result<LoadedApplication, BundleProblems>> {
  const missing = SOURCE_FILES.filter((file) => !existsSync(join(folder, file)));
  if (missing.length > 0)
    return fail(
      missing.map((file) => ({ where: file, field: "", message: `there is no ${file} in ${resolve(folder)}` })),
    );
  const source = await realpath(folder);
  await mkdir(outDirectory, { recursive: true });
  const work = await mkdtemp(join(await realpath(outDirectory), ".bundling-"));
  try {
    const contract = await bundleInto(source, work, version);
    if (!contract.ok) return contract;
    return ok(await store(work, outDirectory, contract.value.contract, contract.value.files));
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

interface Bundled {
  readonly contract: ContractJson;
  readonly files: Readonly<Record<BundleFile, string>>;
}

async function bundleInto(
  source: string,
  work: string,
  version: number | undefined,
): Promise<Result<Bundled, BundleProblems>> {
  const noHandlers = existsSync(join(source, "execution.ts")) ? undefined : "export default {};";
  const [execution, acceptance, own] = await Promise.all([
    bundleWithGraph({ folder: source, entry: "execution.ts", contents: noHandlers, rules: "any", isMapped: true }),
    bundleEntry({ folder: source, entry: "acceptance.ts", rules: "acceptance", isMapped: true }),
    bundleEntry({ folder: source, entry: "acceptance.ts", rules: "acceptance", withoutPackages: true }),
  ]);
  if (!execution.ok || !acceptance.ok)
    return fail([...(execution.ok ? [] : execution.error), ...(acceptance.ok ? [] : acceptance.error)]);
  if (!own.ok) return own;
  const evaluated = await evaluateContract(source, work);
  if (!evaluated.ok) return evaluated;
  const { contract: compiled, graph } = evaluated.value;
  const contract = {
    ...withInvariantCode(compiled, acceptance.value),
    version: version ?? compiled.version,
    acceptanceCode: acceptanceCodeOf(own.value, compiled),
  };
  const unservable = await keptStep("serving", JSON.stringify(compiled), () => servingProblems(contract));
  if (unservable.length > 0) return fail(unservable);
  await writeFile(join(work, "execution.mjs"), execution.value.code);
  const complete = await evaluateExecution(work, contract);
  if (!complete.ok) return complete;
  const contents: Record<BundleFile, string> = {
    "contract.json": JSON.stringify(complete.value),
    "execution.mjs": execution.value.code,
    "acceptance.mjs": acceptance.value,
    "sources.json": await sourcesOf(source, [graph, execution.value.graph]),
  };
  for (const name of BUNDLE_FILES) await writeFile(join(work, name), contents[name]);
  const files = Object.fromEntries(BUNDLE_FILES.map((name) => [name, sha256(contents[name])]));
  return ok({ contract: complete.value, files: files as Record<BundleFile, string> });
}

async function store(
  work: string,
  outDirectory: string,
  contract: ContractJson,
  files: Bundled["files"],
): Promise<LoadedApplication> {
  const hash = bundleHash(files);
  const directory = join(await realpath(outDirectory), hash);
  if (!existsSync(join(directory, "manifest.json"))) {
    const { name, title, version } = contract;
    const manifest: ApplicationManifest = { format: 2, name, title, version, hash, files: { ...files } };
    await writeFile(join(work, "manifest.json"), `${JSON.stringify(manifest, null, 2)}\n`);
    openBundle(work, outDirectory);
    await rename(work, directory).catch((error: NodeJS.ErrnoException) => {
      // Another process made the same bundle at the same time.
      if (error.code !== "ENOTEMPTY" && error.code !== "EEXIST") throw error;
    });
  }
  return { hash, directory, contract };
}
