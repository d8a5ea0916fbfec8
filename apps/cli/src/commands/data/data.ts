/** `redoubt data`. This folder has the commands that move an application's data out of a cluster and into it. */
import type { Command } from "commander";
import { registerChanges } from "./changes.ts";
import { registerExport } from "./export.ts";
import { registerImport } from "./import/import.ts";
import { registerVerify } from "./verify.ts";

export function registerData(program: Command): void {
  const data = program.command("data").description("export, follow, import and verify the application's data");
  registerExport(data);
  registerChanges(data);
  registerImport(data);
  registerVerify(data);
}
