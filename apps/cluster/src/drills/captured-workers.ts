/**
 * Workers with compromised application code (drills A19, A29, A30). The bundle's execution code is wrapped so that it
 * misbehaves before each operation once a trigger file enables it. The real sandbox applies.
 */
import { cpSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { LoadedApplication } from "../applications/load-application.ts";
import type { ServerEnvironment } from "../env.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import type { Beginning } from "./beginning.ts";

const ATTEMPT_TIMEOUT_MS = 300;

/** What runs inside the worker, as source text; `ports` are those of the cluster on this machine. */
const BEHAVIOURS: Readonly<Record<string, (ports: { readonly base: number }) => string>> = {
  spin: () => "for (;;) {}",
  memory: () => "const all = []; for (;;) all.push(new Array(1e6).fill(1.5));",
  fork: () =>
    'const { spawn } = await load("node:child_process"); for (let count = 0; count < 20; count++) { try { spawn(process.execPath, ["-e", "for (;;) {}"]).on("error", () => {}); } catch {} }',
  A29: ({ base }) => connect(base),
  A30: ({ base }) => connect(base + 70),
};

const connect = (port: number): string =>
  `const { connect } = await load("node:net"); await new Promise((over) => { const end = () => over(); setTimeout(end, ${ATTEMPT_TIMEOUT_MS}); try { connect(${port}, "127.0.0.1").on("error", end).on("connect", end); } catch { end(); } });`;

export const isWorkerBehaviour = (name: string): boolean => Object.hasOwn(BEHAVIOURS, name);

/** A cluster's port base is a multiple of this. */
const PORT_BLOCK = 100;

/** The wrapped application that the workers load. The trigger file is written at the start signal. */
export function captureWorkers(
  { data, server, port }: ServerEnvironment,
  application: LoadedApplication,
  behaviour: string,
  beginning: Beginning,
  acted: (id: string) => void,
): LoadedApplication {
  // The node agent has emptied it.
  const directory = dataLayout(data).drillBundle(server);
  cpSync(application.directory, directory, { recursive: true });
  renameSync(join(directory, "execution.mjs"), join(directory, "honest.mjs"));
  const act = BEHAVIOURS[behaviour]?.({ base: Math.floor(port / PORT_BLOCK) * PORT_BLOCK }) ?? "";
  writeFileSync(join(directory, "execution.mjs"), wrapperOf(act));
  beginning.after(0, () => {
    writeFileSync(join(directory, "begin"), "");
    acted(behaviour);
  });
  return { ...application, directory };
}

const wrapperOf = (act: string): string => `import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import honest from "./honest.mjs";
const load = (name) => import(name);
const begin = fileURLToPath(new URL("./begin", import.meta.url));
const misbehave = async () => { ${act} };
export default Object.fromEntries(
  Object.entries(honest).map(([name, handler]) => [
    name,
    async (...given) => {
      if (existsSync(begin)) await misbehave();
      return handler(...given);
    },
  ]),
);
`;
