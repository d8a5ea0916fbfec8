/** Identifies the build that a running cluster was started with, so that `up` with the same build is a no-op. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LINK_PROTOCOL } from "../adapters/link/index.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { ownBuild } from "../runtime/own-build.ts";

export const buildFile = (data: string): string => join(dataLayout(data).run, "build");
const protocolFile = (data: string): string => join(dataLayout(data).run, "protocol");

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
