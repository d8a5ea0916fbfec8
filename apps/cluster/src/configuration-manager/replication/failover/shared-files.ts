/**
 * The files that the active manager changes and its successor needs: settings with passwords, generated keys, the backup
 * schedule and the console's address. The active manager saves them in the database, and standbys copy them from there.
 */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { replaceFile } from "../../../adapters/disk/replace-file.ts";

/** Relative to the data folder. Secrets that never change reach a host through its agent. */
const PATHS: readonly string[] = [
  ...["smtp", "sms", "xmpp", "heartbeat", "effects", "single-sign-on"].map((name) => `secrets/${name}.json`),
  "secrets/webhook-key",
  "secrets/client-key",
  "secrets/backup-bucket.json",
  "backups.json",
  "run/console-url",
  "run/console-proxies",
];
/** Holds the digest of the files as they last were in the database. */
const DIGEST_FILE = "shared-files.sha256";

const digestOf = (text: string): string => createHash("sha256").update(text).digest("hex");
const textOf = (file: string): string | undefined => (existsSync(file) ? readFileSync(file, "utf8") : undefined);

export class SharedFiles {
  readonly #data: string;
  readonly #digestFile: string;

  constructor(data: string, memoryFolder: string) {
    this.#data = data;
    this.#digestFile = join(memoryFolder, DIGEST_FILE);
  }

  /** This host's files, as one text. */
  read(): string {
    return JSON.stringify(Object.fromEntries(PATHS.map((path) => [path, textOf(join(this.#data, path))])));
  }

  /** Replaces this host's files, unless the database has nothing new: edits that were made by hand meanwhile are kept. */
  apply(stored: string): void {
    const isKnown = textOf(this.#digestFile) === digestOf(stored);
    const files = JSON.parse(stored) as Record<string, string | undefined>;
    for (const path of PATHS) {
      // `run` does not outlast a restart of the host.
      if (!isKnown || path.startsWith("run/")) replace(join(this.#data, path), files[path]);
    }
    this.noteStored(stored);
  }

  noteStored(stored: string): void {
    replace(this.#digestFile, digestOf(stored));
  }
}

function replace(file: string, text: string | undefined): void {
  if (text === textOf(file)) return;
  if (text === undefined) {
    rmSync(file);
    return;
  }
  replaceFile(file, text, { mode: 0o600, folderMode: 0o700 });
}
