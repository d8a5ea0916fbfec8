/** Runs the server program that the build bundled into `file`. Settings come from the environment. */
import type { ServerEnvironment } from "../env.ts";
import { loadBundle, mapStacks } from "./load-bundle.ts";
import { collectWhenIdle } from "./tidy.ts";

/** What each program exports. */
interface Program {
  readonly readServerEnvironment: () => ServerEnvironment;
  readonly run: (environment: ServerEnvironment) => Promise<void>;
}

export function runProgram(file: string): void {
  mapStacks(file);
  const { readServerEnvironment, run } = loadBundle(file).exports as Program;
  void run(readServerEnvironment());
  collectWhenIdle();
}
