/**
 * The namespaces that hold the whole test cluster: user, network, mounts and processes. Its root is an unprivileged user
 * of the machine, and there is no route out of it. When its first process ends, the kernel removes everything inside.
 */
import { spawn } from "node:child_process";
import { chownSync, existsSync, mkdirSync, readFileSync, readlinkSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type CommandOptions, outputOf, type Running, startCommand } from "../command.ts";
import { until } from "../wait.ts";
import { TOOLS, WORK_FOLDER } from "./tools.ts";

/** The cluster's files. */
export const RUN = join(WORK_FOLDER, "run");
const PID_FILE = join(WORK_FOLDER, "sandbox.pid");
const ROOT_ID = 200_000;
/** The second range is that of separated servers. */
const ID_MAP = `0 ${ROOT_ID} 65536\n2010000000 2210000000 130000000\n`;
const LIMIT_MS = 120_000;
export const NEW_NAMESPACES = "unshare --net --mount --pid --uts --ipc --fork --mount-proc --kill-child";

/** Of the first process; undefined if there is no sandbox. */
export function sandboxPid(): number | undefined {
  const pid = existsSync(PID_FILE) ? Number(readFileSync(PID_FILE, "utf8")) : 0;
  return statSync(`/proc/${pid}`, { throwIfNoEntry: false })?.uid === ROOT_ID ? pid : undefined;
}

/** @param isKept it outlasts the test's process */
export async function openSandbox(isKept: boolean): Promise<void> {
  await closeSandbox();
  mkdirSync(RUN);
  chownSync(RUN, ROOT_ID, ROOT_ID);
  const mapped = spawn("unshare", ["--user", "cat"], { env: TOOLS });
  await until("a user namespace", LIMIT_MS, async () =>
    readlinkSync(`/proc/${mapped.pid}/ns/user`) === readlinkSync("/proc/self/ns/user") ? undefined : true,
  );
  for (const map of ["uid_map", "gid_map"]) writeFileSync(`/proc/${mapped.pid}/${map}`, ID_MAP);
  // `cat` ends when the test's process does, however that ends.
  const first = ["catatonit", ...(isKept ? ["-P"] : ["--", "cat"])];
  const words = ["--user", "--target", String(mapped.pid), ...NEW_NAMESPACES.split(" "), ...first];
  const holder = spawn("nsenter", words, { env: TOOLS, cwd: "/", detached: true, stdio: ["pipe", "ignore", "ignore"] });
  holder.unref();
  const pid = await until("the sandbox", LIMIT_MS, () =>
    outputOf("pgrep", startCommand(["pgrep", "-x", "-P", String(holder.pid), "catatonit"], { environment: TOOLS })),
  );
  writeFileSync(PID_FILE, pid);
  mapped.stdin.end();
}

export async function closeSandbox(): Promise<void> {
  const pid = sandboxPid();
  if (pid !== undefined) process.kill(pid, "SIGKILL");
  await until("the end of the sandbox", LIMIT_MS, async () => sandboxPid() === undefined);
  for (const path of [RUN, PID_FILE]) rmSync(path, { recursive: true, force: true });
}

export function startInside(words: readonly string[], options: CommandOptions = {}): Running {
  const kinds = ["--user", "--net", "--mount", "--pid", "--uts", "--ipc"];
  const environment = { ...TOOLS, HOME: RUN, KUBECONFIG: join(RUN, "kubeconfig"), ...options.environment };
  const enter = ["nsenter", "--target", String(sandboxPid()), ...kinds, `--wdns=${RUN}`, "--"];
  return startCommand([...enter, ...words], { ...options, environment });
}

export const inside = (words: readonly string[], options?: CommandOptions): Promise<string> =>
  outputOf(words.join(" ").slice(0, 200), startInside(words, options));

/** In the script, `daemon NAME COMMAND...` starts a program in the background, with its output in NAME.log. */
export const script = (text: string): string[] => [
  "sh",
  "-ec",
  `daemon() { log=$1; shift; setsid "$@" </dev/null >>"$log.log" 2>&1 & }\n${text}`,
];

/** Writes a file below the cluster's folder. Other values than strings are written as JSON, which is also YAML. */
export function writeInside(path: string, content: unknown): void {
  writeFileSync(join(RUN, path), typeof content === "string" ? content : JSON.stringify(content));
  chownSync(join(RUN, path), ROOT_ID, ROOT_ID);
}
