/** `redoubt app`. This folder has the commands for writing, checking and deploying an application. */
import type { Command } from "commander";
import { registerAppAttack } from "./app-attack.ts";
import { registerAppCancel } from "./app-builds.ts";
import { registerAppCandidate } from "./app-candidate.ts";
import { registerAppVersions } from "./app-versions.ts";

export function registerApp(program: Command): void {
  const app = program.command("app").description("check, test, deploy and roll back applications");
  registerAppAttack(app);
  registerAppVersions(app);
  registerAppCancel(app);
  registerAppCandidate(app);
}
