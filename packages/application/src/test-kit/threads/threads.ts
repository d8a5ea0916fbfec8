/**
 * Runs handlers in a thread that can be terminated, so that a mutant that hangs or pollutes global state does not
 * affect the code that judges it. It is not a sandbox: this is the developer's own code on the developer's machine, as
 * in any unit test.
 */
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { build, type BuildContext, type BuildFailure, type BuildOptions, context, type Plugin } from "esbuild";
import { derivesRefusals } from "../../engine/acceptance/derived.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { isReserved } from "../../model/names/names.ts";
import type { Execution, ExecutionJob } from "../cases/jobs.ts";
import { PROBES } from "../instrumentation/probes.ts";
import { HandlerThread } from "./handler-thread.ts";
import { platformPackages } from "./platform-packages.ts";
import type { Variant, WorkerData } from "./worker-entry.ts";

export type Entry = "execution.ts" | "acceptance.ts";

/** The handlers of one application's folder, as they are or with files replaced. */
export class Threads {
  readonly #folder: string;
  readonly #data: WorkerData;
  readonly #replaced = new Map<string, string>();
  readonly #builds = new Map<Entry, BuildContext>();
  #work: string | undefined;
  #started: { readonly thread: HandlerThread; readonly honest: Variant } | undefined;

  constructor(folder: string, contract: ContractJson, world: WorkerData["world"]) {
    this.#folder = folder;
    this.#data = { contract: { ...contract, genesis: [] }, world };
  }

  /** Runs every job, by default with the handlers as they are. */
  async run(jobs: readonly ExecutionJob[], variant?: Variant): Promise<readonly Execution[]> {
    this.#started ??= await this.#start();
    return this.#started.thread.run(jobs, variant ?? this.#started.honest);
  }

  /** The entry's code if the files of these names had these texts; undefined if they do not compile. */
  async build(entry: Entry, files: Readonly<Record<string, string>>): Promise<string | undefined> {
    try {
      return await this.#bundle(entry, files);
    } catch (error) {
      if ((error as Partial<BuildFailure>).errors?.length) return undefined;
      throw error;
    }
  }

  async close(): Promise<void> {
    await this.#started?.thread.close();
    for (const each of this.#builds.values()) await each.dispose();
    if (this.#work) await rm(this.#work, { recursive: true, force: true });
  }

  async #start(): Promise<{ thread: HandlerThread; honest: Variant }> {
    const code = await this.#bundle("execution.ts", {});
    this.#work = await mkdtemp(join(tmpdir(), "redoubt-attack-"));
    const outfile = join(this.#work, "thread.mjs");
    const stdin = { contents: entryText(this.#data.contract), resolveDir: this.#folder };
    await build({ ...optionsFor(this.#folder), stdin, outfile, plugins: [platformPackages] });
    return { thread: new HandlerThread(outfile, this.#data), honest: { code } };
  }

  async #bundle(name: Entry, files: Readonly<Record<string, string>>): Promise<string> {
    this.#replaced.clear();
    for (const [file, text] of Object.entries(files)) this.#replaced.set(join(this.#folder, file), text);
    const entry = join(this.#folder, name);
    if (!existsSync(entry)) return "export default {};";
    const builder =
      this.#builds.get(name) ??
      (await context({
        ...optionsFor(this.#folder),
        entryPoints: [entry],
        write: false,
        define: { "import.meta.url": JSON.stringify(pathToFileURL(entry).href) },
        plugins: [sharedPackages, this.#sources(), platformPackages],
      }));
    this.#builds.set(name, builder);
    return (await builder.rebuild()).outputFiles?.[0]?.text ?? "";
  }

  #sources(): Plugin {
    const replaced = this.#replaced;
    return {
      name: "mutated-sources",
      setup({ onLoad }) {
        onLoad({ filter: /\.ts$/ }, ({ path }) => {
          const contents = replaced.get(path);
          return contents === undefined ? undefined : { contents, loader: "ts" };
        });
      },
    };
  }
}

const optionsFor = (folder: string): BuildOptions => ({
  absWorkingDir: folder,
  bundle: true,
  format: "esm",
  target: "node26",
  platform: "node",
  conditions: ["source", "import"],
  logLevel: "silent",
  banner: {
    js: `import { createRequire as createRequireOfNode } from "node:module"; const require = createRequireOfNode(${JSON.stringify(join(folder, "execution.ts"))});`,
  },
});

/** The thread loads these packages once. Each is many times as large as the handlers. */
const sharedPackages: Plugin = {
  name: "shared-packages",
  setup({ onResolve, onLoad }) {
    const namespace = "shared";
    onResolve({ filter: /^(@?redoubt\/application|zod)$/ }, ({ path }) => ({ path: basename(path), namespace }));
    onLoad({ filter: /./, namespace }, ({ path }) => ({ contents: `module.exports = ${PROBES}.packages.${path};` }));
  },
};

const entryText = ({ operations }: ContractJson): string => {
  const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
  const entry = fileURLToPath(new URL(`worker-entry.${extension}`, import.meta.url));
  const isDerived = Object.values(operations).some((each) => derivesRefusals(each) && !isReserved(each.name));
  return `import { serve } from ${JSON.stringify(entry)};
import * as application from "redoubt/application";
import * as zod from "zod";
${isDerived ? 'import routines from "./acceptance.ts";' : "const routines = undefined;"}
serve(routines, { application, zod });
`;
};
