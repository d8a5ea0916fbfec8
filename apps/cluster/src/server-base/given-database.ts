/** The database of a separated server. Its node agent supervises the database, and names it in a file. */
import { existsSync, readFileSync, unwatchFile, watchFile } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { tryOr } from "../adapters/try-or.ts";
import { dataLayout } from "../runtime/data-layout.ts";

const START_POLL_MS = 25;
const CHANGE_POLL_MS = 250;

export class GivenDatabase {
  readonly #file: string;
  readonly #onChange: (() => void) | undefined;

  /** @param onChange called when the database has gone down or has been restarted */
  constructor(givenFiles: string, onChange?: () => void) {
    this.#file = dataLayout(givenFiles).givenDatabase;
    this.#onChange = onChange;
  }

  /** Resolves when the database is first ready. */
  async start(): Promise<void> {
    while (!existsSync(this.#file)) await pause(START_POLL_MS);
    unwatchFile(this.#file);
    if (!this.#onChange) return;
    const read = (): string | undefined => tryOr(() => readFileSync(this.#file, "utf8"), undefined);
    let known = read();
    watchFile(this.#file, { interval: CHANGE_POLL_MS, persistent: false }, () => {
      // A new agent writes the file again, although the database is the same.
      const current = read();
      if (current !== known) this.#onChange?.();
      known = current;
    });
  }

  url(): string {
    return (JSON.parse(readFileSync(this.#file, "utf8")) as { url: string }).url;
  }

  /** The database itself is the agent's to stop. */
  async stop(_options?: { leaveRunning: boolean }): Promise<void> {
    unwatchFile(this.#file);
  }
}
