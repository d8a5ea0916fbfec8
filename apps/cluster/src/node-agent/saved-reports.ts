/** The last reports on a node's servers, saved so that the next agent knows the processes that it adopts. */
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ServerReport } from "@redoubt/shared";
import { tryWrite } from "../adapters/disk/file-systems.ts";

export class SavedReports {
  readonly #file: string;
  #saved = "";

  constructor(nodeFolder: string) {
    this.#file = join(nodeFolder, "servers.json");
  }

  save(reports: readonly ServerReport[]): void {
    const text = JSON.stringify(reports);
    if (text === this.#saved) return;
    tryWrite(() => {
      replaceFile(this.#file, text, { mode: 0o600, flush: false, folderMode: 0o777 });
      this.#saved = text;
    });
  }

  /** The file is not synced, so a power cut can leave it empty. No process survives that. */
  read(): Map<string, ServerReport> {
    if (!existsSync(this.#file)) return new Map();
    try {
      const reports = JSON.parse(readFileSync(this.#file, "utf8")) as ServerReport[];
      return new Map(reports.map((report) => [report.server, report]));
    } catch (error) {
      if (error instanceof SyntaxError) return new Map();
      throw error;
    }
  }
}
