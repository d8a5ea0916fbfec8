/**
 * `npm run package`: writes `redoubt-<version>.tgz`, which `npm install` can install anywhere. On request, its last
 * line is JSON.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { npmCommand, runToEnd } from "../setup/child.mjs";
import { projectRoot } from "../setup/workspaces.mjs";
import { assemble } from "./assemble.mjs";

const { values } = parseArgs({ options: { to: { type: "string", default: "." }, json: { type: "boolean" } } });

/** The installed package's manifest, without anything about the build. */
function manifest() {
  const {
    private: _,
    workspaces,
    scripts,
    devDependencies,
    packageManager,
    ...kept
  } = JSON.parse(readFileSync(join(projectRoot, "package.json"), "utf8"));
  return kept;
}

/**
 * @param {string} folder
 * @param {string} to
 * @returns {Promise<string>} the package's path
 */
async function pack(folder, to) {
  await assemble(projectRoot, join(folder, "dist"));
  const { bin, ...rest } = manifest();
  const copied = rest.files.filter((/** @type {string} */ name) => name !== "dist");
  for (const file of ["README.md", "LICENSE", ...copied, ...Object.values(bin)]) {
    cpSync(join(projectRoot, file), join(folder, file), { recursive: true });
  }
  writeFileSync(join(folder, "package.json"), `${JSON.stringify({ ...rest, bin }, null, 2)}\n`);
  const [npm, leading] = npmCommand();
  const args = [...leading, "pack", "--ignore-scripts", "--silent", "--pack-destination", to];
  const { code, output } = await runToEnd(npm, args, { cwd: folder, show: false });
  if (code !== 0) throw new Error(`npm pack exited with code ${code}: ${output}`);
  return join(to, output.trim().split("\n").at(-1) ?? "");
}

const scratch = mkdtempSync(join(tmpdir(), "redoubt-package-"));
try {
  const file = await pack(scratch, resolve(projectRoot, values.to));
  const megabytes = Math.round(statSync(file).size / 1e6);
  const line = values.json ? JSON.stringify({ file }) : `${relative(process.cwd(), file)}: ${megabytes} MB`;
  process.stdout.write(`${line}\n`);
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
