/** Tries a mechanism with a server's real files before the server depends on it. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { bubblewrapArguments, probeSandbox, type SandboxPrograms } from "../../workers/sandbox.ts";
import { causeIn, withAppArmorHint } from "../../workers/probe/sandbox-probe.ts";
import type { Mount } from "./view.ts";
import { quoted } from "./wrappers.ts";

const TRIAL_TIMEOUT_MS = 30_000;

/** The levels of the workers' sandbox. */
const [NO_LEVEL, NAMESPACES, BUBBLEWRAP] = [0, 1, 2];

export interface Trial {
  readonly wrapper: readonly string[];
  readonly needs: readonly Mount[];
  /** The server starts workers, whose sandbox must be as strong inside the wrapper as without it. */
  readonly hasWorkers: boolean;
  readonly programs: SandboxPrograms;
}

/**
 * Returns why the server would not work inside the wrapper, or undefined if it would. Rejects if the trial itself failed,
 * so that an overloaded host never leads to a weaker mechanism.
 */
export async function problemOf({ wrapper, needs, hasWorkers, programs }: Trial): Promise<string | undefined> {
  const [command = "", ...words] = wrapper;
  if (!existsSync(command)) return `${command} is not installed`;
  const script = [
    ...needs.map(({ path, access }) => {
      const failure = quoted(`the server cannot ${access} ${path}`);
      return `test ${access === "write" ? "-w" : "-r"} ${quoted(path)} || { echo ${failure} >&2; exit 1; }`;
    }),
    `${quoted(process.execPath)} --eval 0 || exit 1`,
    ...(hasWorkers ? [workerLevelScript(programs)] : []),
  ];
  const { isPassed, output } = await run(command, [...words, "/bin/sh", "-c", script.join("\n")]);
  if (!isPassed) return withAppArmorHint(causeIn(output)) || `${command} failed`;
  if (hasWorkers && isWeaker(Number(output), programs))
    return "the workers' sandbox would be weaker inside, because the server may not create user namespaces";
  return undefined;
}

function workerLevelScript({ bubblewrap, unshare }: SandboxPrograms): string {
  const works = (...words: string[]): string =>
    `${[...words, "--", process.execPath, "--eval", "0"].map(quoted).join(" ")} >/dev/null 2>&1`;
  return [
    `if ${works(bubblewrap, ...bubblewrapArguments([]))}; then echo ${BUBBLEWRAP}`,
    `elif ${works(unshare, "--user", "--map-current-user", "--pid", "--fork", "--net")}; then echo ${NAMESPACES}`,
    `else echo ${NO_LEVEL}; fi`,
  ].join("\n");
}

function isWeaker(level: number, programs: SandboxPrograms): boolean {
  if (level === (existsSync(programs.bubblewrap) ? BUBBLEWRAP : NAMESPACES)) return false;
  const { bubblewrap, networkNamespace } = probeSandbox(programs, null).inForce;
  return level < (bubblewrap ? BUBBLEWRAP : networkNamespace ? NAMESPACES : NO_LEVEL);
}

function run(command: string, words: readonly string[]): Promise<{ isPassed: boolean; output: string }> {
  return new Promise((resolve, reject) => {
    const options = { cwd: "/", env: {}, timeout: TRIAL_TIMEOUT_MS, killSignal: "SIGKILL" } as const;
    execFile(command, words, options, (error, stdout, stderr) => {
      if (error?.code === "EACCES") resolve({ isPassed: false, output: `${command} is not executable` });
      else if (error && typeof error.code !== "number") reject(new Error(`the trial of ${command} did not finish`));
      else resolve({ isPassed: !error, output: error ? stderr : stdout });
    });
  });
}
