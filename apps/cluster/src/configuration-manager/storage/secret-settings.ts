/**
 * Settings that contain a password. Each is a separate file among the secrets, readable only by its owner, and may be
 * edited by hand.
 */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { z } from "zod";
import { replaceFile } from "../../adapters/disk/replace-file.ts";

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
      // The parser's message quotes the file's text.
      if (error instanceof SyntaxError) return `${this.#file}: it is not valid JSON`;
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
    replaceFile(this.#file, `${JSON.stringify(settings, undefined, 2)}\n`, { mode: 0o600 });
  }
}

/** Reads a cluster secret from its file, generating it on first use. */
export function secretOf(file: string): string {
  if (!existsSync(file)) writeFileSync(file, randomBytes(32).toString("base64url"), { mode: 0o600, flush: true });
  return readFileSync(file, "utf8").trim();
}
