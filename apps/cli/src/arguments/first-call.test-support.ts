/** Runs a command line up to its first effect, without a cluster. It works with the program of any release. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";

/** They start processes or write files before any call, so they are only parsed. */
const LOCAL =
  /^(new|dev|up|down|join|restore|database|drill|simulate|bench|completion|backup (create|verify|\/)|app (attack|check|deploy|candidate)|data (import|export))| --app /;

const all = (command: Command): Command[] => [command, ...command.commands.flatMap(all)];

/** Makes it look like a data folder. Command lines name it `/FOLDER`. */
export function prepareFolder(folder: string): void {
  for (const name of ["run", "secrets"]) mkdirSync(join(folder, name), { recursive: true });
  const administration = [{ server: "manager", url: "http://manager.invalid", primary: true }];
  writeFileSync(join(folder, "run/endpoints.json"), JSON.stringify({ administration }));
  writeFileSync(join(folder, "secrets/admin-token"), "token");
  writeFileSync(join(folder, "file"), "{}");
}

/** The procedure and its input, or for a local command its name and what it was given. Rejects if it gets to neither. */
export async function firstCall(program: Command, line: string, folder: string): Promise<unknown> {
  let first: unknown;
  for (const command of all(program)) {
    command.configureOutput({ writeErr: () => undefined });
    if (!LOCAL.test(line) || command.commands.length > 0) continue;
    command.action(() => {
      const given = Object.entries(command.opts()).filter(([name]) => command.getOptionValueSource(name) === "cli");
      first = [command.name(), command.processedArgs, Object.fromEntries(given)];
    });
  }
  const { fetch } = globalThis;
  globalThis.fetch = async (address, init) => {
    const { pathname, searchParams } = new URL(String(address));
    first ??= [pathname.replace("/trpc/", ""), JSON.parse(String(init?.body ?? searchParams.get("input")))[0].json];
    return Response.json([{ error: { json: { message: "recorded", code: -32003, data: { code: "FORBIDDEN" } } } }]);
  };
  try {
    await program.parseAsync(line.replaceAll("/FOLDER", folder).split(" "), { from: "user" });
  } catch (error) {
    if (first === undefined) throw error;
  } finally {
    globalThis.fetch = fetch;
  }
  return JSON.parse(JSON.stringify(first).replaceAll(folder, "/FOLDER"));
}
