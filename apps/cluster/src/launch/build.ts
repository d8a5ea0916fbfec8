/** Identifies the build that a running cluster was started with, so that `up` with the same build is a no-op. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { LINK_PROTOCOL } from "../adapters/link/index.ts";
import { dataLayout, SERVER_ENTRY } from "../runtime/data-layout.ts";

export const buildFile = (data: string): string => join(dataLayout(data).run, "build");
const protocolFile = (data: string): string => join(dataLayout(data).run, "protocol");

/** Depends on the programs' contents, not on their location. */
function ownBuild(): string {
  const folder = dirname(join(import.meta.dirname, "..", SERVER_ENTRY));
  const hash = createHash("sha256");
  for (const name of readdirSync(folder).sort())
    if (name.endsWith(".cjs")) hash.update(name).update(readFileSync(join(folder, name)));
  return hash.digest("hex");
}

export function recordBuild(data: string): void {
  writeFileSync(protocolFile(data), LINK_PROTOCOL);
  writeFileSync(buildFile(data), ownBuild());
}

/** False if the running servers cannot talk to servers of this build. */
export const speaksThisProtocol = (data: string): boolean =>
  existsSync(protocolFile(data)) && readFileSync(protocolFile(data), "utf8") === LINK_PROTOCOL;

/** False if the cluster was started by a version that did not record its build. */
export const runsThisBuild = (data: string): boolean =>
  existsSync(buildFile(data)) && readFileSync(buildFile(data), "utf8") === ownBuild();
