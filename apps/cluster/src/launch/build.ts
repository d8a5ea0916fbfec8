/** Identifies the build that a running cluster was started with, so that `up` with the same build is a no-op. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { dataLayout, SERVER_ENTRY } from "../runtime/data-layout.ts";

const buildFile = (data: string): string => join(dataLayout(data).run, "build");

/** Depends on the programs' contents, not on their location. */
function ownBuild(): string {
  const folder = dirname(join(import.meta.dirname, "..", SERVER_ENTRY));
  const hash = createHash("sha256");
  for (const name of readdirSync(folder).sort())
    if (name.endsWith(".cjs")) hash.update(name).update(readFileSync(join(folder, name)));
  return hash.digest("hex");
}

export const recordBuild = (data: string): void => writeFileSync(buildFile(data), ownBuild());

/** False if the cluster was started by a version that did not record its build. */
export const runsThisBuild = (data: string): boolean =>
  existsSync(buildFile(data)) && readFileSync(buildFile(data), "utf8") === ownBuild();
