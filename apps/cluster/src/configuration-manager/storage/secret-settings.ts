/**
 * Settings that contain a password. Each is a separate file among the secrets, readable only by its owner, and may be
 * edited by hand.
 */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import type { z } from "zod";

export class SecretSettings<Settings> {
  readonly #file: string;
  readonly #schema: z.ZodType<Settings>;

  constructor(file: string, schema: z.ZodType<Settings>) {
    this.#file = file;
    this.#schema = schema;
  }

  /** Undefined if there are no settings; an error message if they are invalid. */
  read(): Settings | string | undefined {
    if (!existsSync(this.#file)) return undefined;
    try {
      return this.check(JSON.parse(readFileSync(this.#file, "utf8")));
    } catch (error) {
      return `${this.#file}: ${error instanceof Error ? error.message : error}`;
    }
  }

  check(given: unknown): Settings | string {
    const parsed = this.#schema.safeParse(given);
    if (parsed.success) return parsed.data;
    return parsed.error.issues.map((issue) => `${issue.path.join(".")}: ${issue.message}`).join("; ");
  }

  write(settings: Settings | undefined): void {
    if (settings === undefined) {
      rmSync(this.#file, { force: true });
      return;
    }
    writeFileSync(`${this.#file}.tmp`, `${JSON.stringify(settings, undefined, 2)}\n`, { mode: 0o600, flush: true });
    renameSync(`${this.#file}.tmp`, this.#file);
  }
}
