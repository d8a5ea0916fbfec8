/** Runs the programs behind npm scripts, which end with a line of JSON. */
import { expect } from "vitest";
import { scratchFlags } from "../../tooling/setup/scratch.mjs";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { outputOf, startCommand } from "./command.ts";
import type { Json } from "./http.ts";
import { check, scratch } from "./suite.ts";

/** The program must succeed. Its progress is shown as it comes. */
export async function reportOf(...args: string[]): Promise<Json> {
  const options = { environment: process.env, cwd: projectRoot, limitMs: 0, detached: false };
  const running = startCommand([process.execPath, ...args, "--json"], options);
  for (const stream of [running.child.stdout, running.child.stderr]) stream?.pipe(process.stderr);
  return JSON.parse((await outputOf(args.join(" "), running)).split("\n").at(-1) ?? "");
}

/** For a program that starts its own clusters, and counts the targets that it has met and missed. */
export const checkTargets = (name: string, ...args: string[]) =>
  check(name, async () => {
    const { passed, failed } = await reportOf(...args, ...scratchFlags(scratch));
    expect(failed).toBe(0);
    expect(passed).toBeGreaterThan(0);
  });
