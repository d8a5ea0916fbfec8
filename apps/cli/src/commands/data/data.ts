/** `redoubt data`. This folder has the commands that move an application's data out of a cluster and into it. */
import type { Command } from "commander";
import { registerChanges } from "./changes.ts";
import { registerExport } from "./export.ts";
import { registerImport } from "./import/import.ts";

export function registerData(program: Command): void {
  const data = program.command("data").description("export, follow and import the application's data");
  registerExport(data);
  registerChanges(data);
  registerImport(data);
}
