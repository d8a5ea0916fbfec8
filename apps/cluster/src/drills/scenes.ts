/**
 * In a scene, every execution server and each of its replacements runs a vulnerable or compromised entry file. The test that set the
 * scene judges the outcome.
 */
import { type ManagerChannel, serversOf, until } from "./channel.ts";

export interface Scene {
  readonly name: string;
  readonly title: string;
  /** Below `dist`. */
  readonly entry: string;
}

export const SCENES: readonly Scene[] = [
  { name: "S1", title: "one request crashes every execution server that runs it", entry: "drills/frail-shell.js" },
  { name: "S2", title: "every execution server harms the requests of one client", entry: "drills/aimed.js" },
];

const REPLACED_LIMIT_MS = 15_000;

/** Replaces servers one at a time, so that the cluster keeps serving. Never resolves: the manager kills the process. */
export async function holdScene(channel: ManagerChannel, { entry }: Scene): Promise<never> {
  for (const { name, pid } of serversOf(await channel.status(), "execution-server")) {
    await channel.order({ kind: "replaceServer", server: name, entry, lasting: true });
    const isReplaced = await until(REPLACED_LIMIT_MS, async () => {
      const now = serversOf(await channel.status(), "execution-server").find((server) => server.name === name);
      return now?.state === "up" && now.pid !== null && now.pid !== pid ? true : undefined;
    });
    if (!isReplaced) throw new Error(`${name} did not start with ${entry}`);
  }
  return new Promise(() => {});
}
