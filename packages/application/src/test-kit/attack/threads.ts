/**
 * Runs handlers in a thread that can be terminated, so that a mutant that hangs or pollutes global state does not
 * affect the code that judges it. It is not a sandbox: this is the developer's own code on the developer's machine, as
 * in any unit test.
 */
import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { BuildContext, Plugin } from "esbuild";
import { context } from "esbuild";
import { derivesRefusals } from "../../acceptance/derived.ts";
import type { ContractJson } from "../../contract/contract-json.ts";
import { isReserved } from "../../data/names.ts";
import { platformPackages } from "../platform-packages.ts";
import { HandlerThread } from "./handler-thread.ts";
import type { Execution, ExecutionJob } from "./jobs.ts";
import type { WorkerData } from "./worker-entry.ts";

/** The handlers of one application's folder, as they are or with one file replaced. */
export class Threads {
  readonly #folder: string;
  readonly #data: WorkerData;
  readonly #replaced = new Map<string, string>();
  #work: string | undefined;
  #build: BuildContext | undefined;
  #honest: HandlerThread | undefined;
  #count = 0;

  constructor(folder: string, contract: ContractJson, world: WorkerData["world"]) {
    this.#folder = folder;
    this.#data = { contract: { ...contract, genesis: [] }, world };
  }

  /** Runs every job; with `mutant` the file of that name has that text. Undefined: the mutant cannot be built. */
  async run(
    jobs: readonly ExecutionJob[],
    mutant?: { readonly file: string; readonly text: string },
  ): Promise<readonly Execution[] | undefined> {
    if (!mutant) {
      this.#honest ??= new HandlerThread(await this.#written(await this.#bundle(undefined)), this.#data);
      return this.#honest.run(jobs);
    }
    const code = await this.#bundle(mutant);
    if (code === undefined) return undefined;
    const file = await this.#written(code);
    const thread = new HandlerThread(file, this.#data);
    const done = await thread.run(jobs);
    await thread.close();
    await rm(file);
    return done;
  }

  async #written(code: string | undefined): Promise<string> {
    if (code === undefined) throw new Error(`${join(this.#folder, "execution.ts")} cannot be bundled`);
    this.#work ??= await mkdtemp(join(tmpdir(), "redoubt-attack-"));
    const file = join(this.#work, `${++this.#count}.mjs`);
    await writeFile(file, code);
    return file;
  }

  async close(): Promise<void> {
    await this.#honest?.close();
    await this.#build?.dispose();
    if (this.#work) await rm(this.#work, { recursive: true, force: true });
  }

  async #bundle(mutant: { readonly file: string; readonly text: string } | undefined): Promise<string | undefined> {
    this.#replaced.clear();
    if (mutant) this.#replaced.set(join(this.#folder, mutant.file), mutant.text);
    this.#build ??= await context({
      stdin: {
        contents: entryText(this.#data.contract, this.#folder),
        resolveDir: this.#folder,
        loader: "ts",
        sourcefile: "attack-entry.ts",
      },
      absWorkingDir: this.#folder,
      bundle: true,
      write: false,
      format: "esm",
      target: "node20",
      platform: "node",
      conditions: ["source", "import"],
      logLevel: "silent",
      banner: {
        js: 'import { createRequire as createRequireOfNode } from "node:module"; const require = createRequireOfNode(import.meta.url);',
      },
      plugins: [this.#sources(), platformPackages],
    });
    try {
      const built = await this.#build.rebuild();
      return built.outputFiles?.[0]?.text;
    } catch {
      return undefined;
    }
  }

  #sources(): Plugin {
    const replaced = this.#replaced;
    return {
      name: "mutated-sources",
      setup({ onLoad }) {
        onLoad({ filter: /\.[cm]?[jt]s$/ }, ({ path }) => {
          const contents = replaced.get(path);
          return contents === undefined ? undefined : { contents, loader: "ts" };
        });
      },
    };
  }
}

const entryText = ({ operations }: ContractJson, folder: string): string => {
  const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
  const entry = fileURLToPath(new URL(`worker-entry.${extension}`, import.meta.url));
  const isDerived = Object.values(operations).some((each) => derivesRefusals(each) && !isReserved(each.name));
  return `import { serve } from ${JSON.stringify(entry)};
${existsSync(join(folder, "execution.ts")) ? 'import handlers from "./execution.ts";' : "const handlers = {};"}
${isDerived ? 'import routines from "./acceptance.ts";' : "const routines = undefined;"}
serve({ handlers, routines });
`;
};
