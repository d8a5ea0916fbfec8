/**
 * A report of the types of each entry point of the package. API Extractor makes it from the declarations that the build
 * has emitted.
 */
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CompilerState, Extractor, ExtractorConfig, ExtractorLogLevel } from "@microsoft/api-extractor";
import { projectRoot } from "../../setup/workspaces.mjs";

const REPORTS = "api";
const DRAFTS = join(projectRoot, ".turbo/api");

/** @type {{ exports: Record<string, { types?: string }> }} */
const { exports } = JSON.parse(readFileSync(join(projectRoot, "package.json"), "utf8"));

/** The package has the built workspaces under `dist`. */
const entries = Object.entries(exports).flatMap(([name, { types }]) =>
  types ? { name: name.slice("./".length), file: join(projectRoot, types.slice("./dist/".length)) } : [],
);

/** @param {{ name: string, file: string }} entry */
const settingsOf = ({ name, file }) =>
  ExtractorConfig.prepare({
    configObjectFullPath: undefined,
    packageJsonFullPath: join(projectRoot, "package.json"),
    configObject: {
      projectFolder: projectRoot,
      mainEntryPointFilePath: file,
      bundledPackages: ["@redoubt/*"],
      newlineKind: "lf",
      compiler: {
        overrideTsconfig: {
          compilerOptions: { strict: true, skipLibCheck: true, module: "nodenext", target: "es2025", types: ["node"] },
          files: entries.map((each) => each.file),
        },
      },
      // A type that is not exported is still public if an exported one uses it.
      apiReport: {
        enabled: true,
        includeForgottenExports: true,
        reportFileName: name,
        reportFolder: DRAFTS,
        reportTempFolder: DRAFTS,
      },
      messages: { compilerMessageReporting: { default: { logLevel: ExtractorLogLevel.Error } } },
    },
  });

/** @returns {{ path: string, text: string }[]} */
function reports() {
  mkdirSync(DRAFTS, { recursive: true });
  /** @type {CompilerState | undefined} */
  let compilerState;
  return entries.map((entry) => {
    const settings = settingsOf(entry);
    compilerState ??= CompilerState.create(settings);
    const { succeeded } = Extractor.invoke(settings, {
      compilerState,
      localBuild: true,
      messageCallback(message) {
        message.handled = message.logLevel !== ExtractorLogLevel.Error;
      },
    });
    if (!succeeded) throw new Error(`cannot extract the types of redoubt/${entry.name} (see above)`);
    const name = `${entry.name}.api.md`;
    // A new doc comment is no change of a type.
    const text = readFileSync(join(DRAFTS, name), "utf8").replace(
      /^ *\/\/ (@public|\(undocumented\))(?!.*@deprecated).*\n/gm,
      "",
    );
    return { path: `${REPORTS}/${name}`, text };
  });
}

/** @param {{ path: string, text: string }} report */
const isStale = ({ path, text }) =>
  !existsSync(join(projectRoot, path)) || readFileSync(join(projectRoot, path), "utf8") !== text;

/** @returns {{ path: string, text: string }[]} the reports that are missing or stale, with the text that they should have */
export const staleReports = () => reports().filter(isStale);
