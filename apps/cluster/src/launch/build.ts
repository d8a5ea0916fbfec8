/** Identifies the build that a running cluster was started with, so that `up` with the same build is a no-op. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LINK_PROTOCOL } from "../adapters/link/index.ts";
import { tryOr } from "../adapters/try-or.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { ownBuild } from "../runtime/own-build.ts";

export const buildFile = (data: string): string => join(dataLayout(data).run, "build");
const protocolFile = (data: string): string => join(dataLayout(data).run, "protocol");

export function recordBuild(data: string): void {
  writeFileSync(protocolFile(data), LINK_PROTOCOL);
  writeFileSync(buildFile(data), ownBuild());
}

/** Whether the folder's processes, running or stopped, cannot talk to those of this build. */
export const ranOtherRevision = (data: string): boolean =>
  existsSync(dataLayout(data).run) && tryOr(() => readFileSync(protocolFile(data), "utf8"), "") !== LINK_PROTOCOL;

export const runsThisBuild = (data: string): boolean =>
  existsSync(buildFile(data)) && readFileSync(buildFile(data), "utf8") === ownBuild();
