/** Bundles an application folder for `app check`, `app deploy` and `dev`, and formats the problems found. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Unchecked } from "@redoubt/application/internal";
import { CommandFailure } from "../../failure.ts";
import { INSTALLATION_ROOT } from "../../installation-root.ts";

export type Problem = { readonly where: string; readonly field: string; readonly message: string };
export type Upload = { readonly hash: string; readonly content: string };
type Bundled<More = unknown> =
  | ({ readonly ok: true; readonly hash: string; readonly name: string; readonly version: number } & More)
  | { readonly ok: false; readonly problems: readonly Problem[] };

type Findings = { readonly edits: readonly Problem[]; readonly unchecked: Unchecked };

const BUNDLER = resolve(INSTALLATION_ROOT, "apps", "cluster", "dist", "bundle-command.js");

/** Bundles into a folder, with this version number instead of the contract's own. */
export const bundle = (folder: string, out: string, version: number): Promise<Bundled> =>
  runBundler(folder, { out, version });

/** A bundler that stays, and so repeats only the steps that an edit affects. It exits with this process. */
export class Bundler {
  readonly #folder: string;
  readonly #out: string;
  #child: ChildProcess | undefined;

  constructor(folder: string, out: string) {
    this.#folder = resolve(folder);
    this.#out = out;
  }

  /** One call at a time. @param version instead of the contract's own */
  bundle(version?: number): Promise<Bundled> {
    if (!this.#child?.connected) {
      this.#child = spawn(process.execPath, [BUNDLER], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
      this.#child.unref();
      this.#child.channel?.unref();
    }
    const child = this.#child;
    return new Promise((done, failed) => {
      const onEnd = (): void => failed(new CommandFailure(`${this.#folder} could not be bundled`));
      child.on("error", onEnd).on("exit", onEnd);
      child.once("message", (answer) => {
        child.off("error", onEnd).off("exit", onEnd);
        done(answer as Bundled);
      });
      child.send({ folder: this.#folder, out: this.#out, version });
    });
  }
}

/** In a process of its own, because the developer's contract is evaluated on the way. */
function runBundler<Answer>(folder: string, options: object): Promise<Answer> {
  return new Promise((done, failed) => {
    const request = JSON.stringify({ folder: resolve(folder), ...options });
    const child = spawn(process.execPath, [BUNDLER, request], { stdio: ["ignore", "pipe", "inherit"] });
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
      output += chunk;
    });
    child.once("error", failed);
    child.once("close", (code) => {
      if (code === 0) done(JSON.parse(output) as Answer);
      else failed(new CommandFailure(`${folder} could not be bundled`));
    });
  });
}

/** Bundles in a temporary folder, and returns the bundle in the form in which it is uploaded. */
export async function pack(folder: string): Promise<Bundled<Upload & Findings>> {
  const out = mkdtempSync(join(tmpdir(), "redoubt-app-"));
  try {
    return await runBundler(folder, { out, pack: true });
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
}

/** Like `pack`, but throws if the application is invalid. */
export async function packed(folder: string): Promise<Upload> {
  const made = await pack(folder);
  if (!made.ok) throw new CommandFailure(`refused:\n${made.problems.map(lineOf).join("\n")}`);
  return { hash: made.hash, content: made.content };
}

export const lineOf = ({ where, field, message }: Problem): string =>
  `${where}${field ? `, ${field}` : ""}: ${message}`;

/** For `app check`. Empty if every operation has a second check. */
export function uncheckedLines({ operations, types }: Unchecked): string[] {
  if (operations.length === 0) return [];
  const listed = (verb: string, names: readonly string[]): string[] =>
    names.length > 0 ? [`${verb} ${names.join(", ")}`] : [];
  const effects = [...new Set(operations.flatMap(({ emits = [] }) => emits))];
  return [
    "without a second check, so a flaw in their code passes every tester:",
    ...operations.map(
      ({ operation, writes, reads, emits = [] }) =>
        `  ${operation}: ${[...listed("writes", writes), ...listed("reads", reads), ...listed("emits", emits)].join("; ")}`,
    ),
    ...listed("give these types a policy (docs/develop/policies.md):", types),
    ...listed("give these effects a policy (docs/develop/policies.md):", effects),
  ];
}
