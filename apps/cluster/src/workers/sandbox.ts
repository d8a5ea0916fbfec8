/**
 * Confines a worker process in layers (ADR 0015). Node's permission model and an empty environment always apply. Around
 * them goes bubblewrap with a seccomp filter, or else plain namespaces, plus resource limits if prlimit is installed.
 * The available layers are probed once and shown to administrators. The permission model alone does not stop a
 * native exploit.
 */
import { existsSync, realpathSync } from "node:fs";
import { workerHeapFlags } from "../engine-flags.ts";
import { APPLICATION_ENVIRONMENT } from "../env.ts";
import { nodePermissionFlags } from "../runtime/permission-flags.ts";
import { codeRangeBytes } from "./code-range.ts";
import { type ControlGroup, delegatedGroup, makeControlGroup, removeLeftovers } from "./control-groups.ts";
import { nodeDataFolders, nodeLibraries } from "./probe/node-files.ts";
import { PROBE_ARGUMENTS, probeFailure, withAppArmorHint } from "./probe/sandbox-probe.ts";
import { isFilteredArchitecture, workerFilter } from "./seccomp/filter.ts";
import { THREAD_CODE_MEGABYTES, THREADS_MAX } from "./watch/thread-limits.ts";

export interface SandboxInForce {
  readonly bubblewrap: boolean;
  /** The kernel filters system calls, and a forbidden one kills the process. */
  readonly seccomp: boolean;
  /** The process sees no network at all (bubblewrap includes it). */
  readonly networkNamespace: boolean;
  /** It sees no process but its own. */
  readonly processNamespace: boolean;
  readonly permissionModel: true;
  /** The kernel bounds memory, core dumps and files written. */
  readonly resourceLimits: boolean;
  /** A cgroup limits the worker's total memory and tasks. */
  readonly controlGroup: boolean;
  /** The kernel kills the process when its shell dies. */
  readonly endsWithShell: boolean;
  /** One sentence for administrators, with the cause if a layer is missing. */
  readonly description: string;
}

export interface SandboxedCommand {
  readonly command: string;
  readonly arguments: readonly string[];
  /** The seccomp program. Write it to `filterDescriptor` and close that; it is read before anything runs. */
  readonly input?: Uint8Array;
}

export interface SandboxedScript {
  /** The folders that the script may read, resolved; one of them holds it. */
  readonly folders: readonly string[];
  readonly script: string;
  readonly arguments: readonly string[];
  readonly memoryMegabytes: number;
  /** A CommonJS file in those folders that is loaded first, in the process and in each of its threads. */
  readonly preload?: string;
  /** It may start threads, each confined as the process is. */
  readonly threads?: boolean;
  /** The descriptor from which bubblewrap reads the seccomp program; standard input by default. */
  readonly filterDescriptor?: number;
}

export interface Sandbox {
  readonly inForce: SandboxInForce;
  /** The command line that runs a script confined. Start it `detached`: in a new session, it cannot reach a terminal. */
  command(script: SandboxedScript): SandboxedCommand;
  /** A cgroup that limits one worker, if cgroups are available. The caller must add the process to it. */
  group(memoryMegabytes: number): ControlGroup | undefined;
}

/** The programs that the sandbox uses; a missing one is skipped. */
export interface SandboxPrograms {
  readonly bubblewrap: string;
  readonly unshare: string;
  readonly setpriv: string;
  readonly prlimit: string;
}

export const SANDBOX_PROGRAMS: SandboxPrograms = {
  bubblewrap: "/usr/bin/bwrap",
  unshare: "/usr/bin/unshare",
  setpriv: "/usr/bin/setpriv",
  prlimit: "/usr/bin/prlimit",
};

/** The heap of the probe, which loads no application. */
const PROBE_MEGABYTES = 64;
/** The manager accepts no longer description. */
const DESCRIPTION_LENGTH_MAX = 500;
const BYTES_PER_MEGABYTE = 1024 * 1024;
/** A process needs about 50 MB besides its heap, plus 14 per thread. Buffers are outside every heap. */
const DATA_MEGABYTES = 256;
/** A worker's thread limit: about a dozen of Node's own, plus the application's. */
const TASKS_MAX = 64;

let detected: Sandbox | undefined;

/** The strongest confinement that works on this machine; probed once per process. */
export function detectSandbox(): Sandbox {
  detected ??= probeSandbox();
  return detected;
}

/** The confinement that applies to application processes on this machine. */
export const sandboxInForce = (): SandboxInForce => detectSandbox().inForce;

/** Tries each confinement, the strongest first. `groups`: folder below which each worker gets a cgroup; null: none. */
export function probeSandbox(programs: Partial<SandboxPrograms> = {}, groups: string | null = usableGroups()): Sandbox {
  const all = { ...SANDBOX_PROGRAMS, ...programs };
  const found = probeBubblewrap(all, groups);
  return typeof found === "string" ? probeNamespaces(all, groups, found) : found;
}

/** The delegated cgroup subtree, if a group can be created in it. */
function usableGroups(): string | null {
  const groups = delegatedGroup();
  if (groups === undefined) return null;
  removeLeftovers(groups);
  const trial = groupIn(groups, 0);
  trial?.remove();
  return trial ? groups : null;
}

function groupIn(groups: string | null, memoryMegabytes: number): ControlGroup | undefined {
  if (groups === null) return undefined;
  try {
    return makeControlGroup(groups, { memoryBytes: memoryBytes(memoryMegabytes), tasks: TASKS_MAX });
  } catch {
    // No longer available. The other layers still apply.
    return undefined;
  }
}

/** Wraps a command line in a sandbox. `limits` go innermost, so that they are counted inside the namespace. */
interface Wrapping {
  readonly outer: readonly string[];
  readonly input?: Uint8Array;
}

/** Returns the cause if no worker runs in bubblewrap. */
function probeBubblewrap({ bubblewrap, prlimit }: SandboxPrograms, groups: string | null): Sandbox | string {
  if (!existsSync(bubblewrap)) return `${bubblewrap} is not installed`;
  const filters = isFilteredArchitecture(process.arch) ? [workerFilter(process.arch), undefined] : [undefined];
  const limitChoices = existsSync(prlimit) ? [true, false] : [false];
  const candidates = filters.flatMap((input) => limitChoices.map((hasLimits) => ({ input, hasLimits })));
  let cause: string | undefined;
  for (const { input, hasLimits } of candidates) {
    const wrapping = (readable: readonly string[], filterDescriptor = 0): Wrapping => ({
      outer: [
        ...[bubblewrap, ...bubblewrapArguments([...readable, ...(hasLimits ? [prlimit] : [])])],
        ...(input ? ["--seccomp", String(filterDescriptor)] : []),
        "--",
      ],
      ...(input && { input }),
    });
    const limits = ({ memoryMegabytes }: Pick<SandboxedScript, "memoryMegabytes">): string[] =>
      hasLimits ? limitWords(prlimit, memoryMegabytes, true) : [];
    const failure = failureOf(wrapping([]), limits({ memoryMegabytes: PROBE_MEGABYTES }));
    if (failure !== undefined) {
      cause = failure;
      continue;
    }
    const inForce = {
      bubblewrap: true,
      seccomp: input !== undefined,
      networkNamespace: true,
      processNamespace: true,
      resourceLimits: hasLimits,
      endsWithShell: true,
      permissionModel: true,
      controlGroup: groups !== null,
    } as const;
    return sandboxOf(inForce, (script) => wrapping(script.folders, script.filterDescriptor), limits, groups, cause);
  }
  return withAppArmorHint(cause ?? "");
}

/** The fallback without bubblewrap: network and PID namespaces and no capabilities, as far as this user is allowed. */
function probeNamespaces(
  { unshare, setpriv, prlimit }: SandboxPrograms,
  groups: string | null,
  cause: string,
): Sandbox {
  const death = [setpriv, "--pdeathsig", "KILL"];
  const strip = [...death, "--no-new-privs", "--inh-caps=-all", "--bounding-set=-all", "--"];
  const still = [...death, "--no-new-privs", "--"];
  const own = ["--pid", "--ipc", "--uts", "--fork", "--kill-child=KILL"];
  const user = ["--user", "--map-current-user"];
  const namespaces = [[...own, "--net"], [...user, ...own, "--net"], ["--net"], [...user, "--net"], []];
  const ways = namespaces.flatMap((flags) => {
    const enter = flags.length > 0 ? [unshare, ...flags, "--"] : [];
    const tied = flags.includes("--fork") ? [...death, "--", ...enter] : enter;
    return [
      { outer: [...tied, ...strip], flags },
      { outer: [...tied, ...still], flags },
      { outer: enter, flags },
    ];
  });
  const way = ways.find((each) => failureOf(each) === undefined);
  const flags = way?.flags ?? [];
  const outer = way?.outer ?? [];
  const hasLimits = failureOf({ outer }, limitWords(prlimit, PROBE_MEGABYTES)) === undefined;
  const inForce = {
    bubblewrap: false,
    seccomp: false,
    networkNamespace: flags.includes("--net"),
    processNamespace: flags.includes("--pid"),
    resourceLimits: hasLimits,
    endsWithShell: outer.includes("--pdeathsig"),
    permissionModel: true,
    controlGroup: groups !== null,
  } as const;
  const limits = (script: SandboxedScript) => (hasLimits ? limitWords(prlimit, script.memoryMegabytes) : []);
  return sandboxOf(inForce, () => ({ outer }), limits, groups, cause);
}

function sandboxOf(
  inForce: Omit<SandboxInForce, "description">,
  wrap: (script: SandboxedScript) => Wrapping,
  limits: (script: SandboxedScript) => readonly string[],
  groups: string | null,
  cause: string | undefined,
): Sandbox {
  return {
    group: (memoryMegabytes) => groupIn(groups, memoryMegabytes),
    inForce: { ...inForce, description: describe(inForce, cause) },
    command(script) {
      const { outer, input } = wrap(script);
      const [command = process.execPath, ...words] = [
        ...outer,
        ...limits(script),
        process.execPath,
        ...nodeArguments(script),
      ];
      return { command, arguments: words, ...(input && { input }) };
    },
  };
}

function describe(inForce: Omit<SandboxInForce, "description">, cause: string | undefined): string {
  const { bubblewrap, seccomp, networkNamespace, processNamespace, resourceLimits } = inForce;
  const layers = [
    ...(bubblewrap ? ["bubblewrap (no network, no files but the application's, no other process)"] : []),
    ...(bubblewrap && seccomp ? ["a seccomp filter"] : []),
    ...(!bubblewrap && networkNamespace ? ["an empty network namespace"] : []),
    ...(!bubblewrap && processNamespace ? ["a process namespace"] : []),
    "Node's permission model",
    ...(resourceLimits ? ["limits of the kernel"] : []),
    ...(inForce.controlGroup ? ["a control group"] : []),
  ];
  const missing = [
    ...(bubblewrap ? [] : ["bubblewrap is not available"]),
    ...(bubblewrap && !seccomp ? ["system calls are not filtered"] : []),
    ...(bubblewrap && !resourceLimits ? ["the kernel does not limit memory"] : []),
    ...(networkNamespace ? [] : ["network access is not blocked by the kernel"]),
    ...(processNamespace ? [] : ["signals to other processes of the same user are not blocked by the kernel"]),
  ];
  const parts = [layers.join(", "), ...missing];
  return `${parts.join("; ")}${cause === undefined ? "" : ` (cause: ${cause})`}`.slice(0, DESCRIPTION_LENGTH_MAX);
}

/** Unshares all namespaces, and exposes only the given files and Node.js. */
export function bubblewrapArguments(readable: readonly string[]): string[] {
  const libraries = ["/usr/lib", "/usr/lib64", "/lib", "/lib64", "/etc/ld.so.cache"];
  const ownLibraries = nodeLibraries().filter((path) => !libraries.some((folder) => path.startsWith(`${folder}/`)));
  const files = new Set([process.execPath, ...ownLibraries, ...nodeDataFolders(), ...readable]);
  return [
    ...["--unshare-all", "--die-with-parent", "--as-pid-1", "--cap-drop", "ALL", "--clearenv"],
    ...["--uid", "65534", "--gid", "65534", "--hostname", "worker"],
    ...Object.entries(APPLICATION_ENVIRONMENT).flatMap(([name, value]) => ["--setenv", name, value]),
    ...libraries.flatMap((path) => ["--ro-bind-try", path, path]),
    ...["--proc", "/proc", "--dev", "/dev"],
    ...[...files].flatMap((path) => ["--ro-bind", realpathSync(path), path]),
    // Node.js lets a thread read everything below the working directory.
    ...["--dir", "/empty", "--chdir", "/empty"],
    // Existing mounts keep their mode; folders created as mount points become read-only.
    ...["--remount-ro", "/"],
  ];
}

/** The total memory limit of a worker with this heap size, including its threads' heaps and its buffers. */
const memoryBytes = (memoryMegabytes: number): number => (2 * memoryMegabytes + DATA_MEGABYTES) * BYTES_PER_MEGABYTE;

/** The kernel's data limit also counts the ranges that the process and its threads map for compiled code, even if they are unused. */
const dataBytes = (memoryMegabytes: number): number =>
  memoryBytes(memoryMegabytes) + codeRangeBytes() + THREADS_MAX * THREAD_CODE_MEGABYTES * BYTES_PER_MEGABYTE;

/** `isOwnUser`: the worker's tasks are counted separately from this user's other tasks. */
function limitWords(prlimit: string, memoryMegabytes: number, isOwnUser = false): string[] {
  return [
    prlimit,
    ...["--core=0", "--fsize=0", `--data=${dataBytes(memoryMegabytes)}`],
    ...(isOwnUser ? [`--nproc=${TASKS_MAX}`] : []),
    "--",
  ];
}

function nodeArguments(script: SandboxedScript): string[] {
  const { folders, preload, threads, memoryMegabytes } = script;
  return [
    ...nodePermissionFlags(folders, threads),
    ...workerHeapFlags(memoryMegabytes),
    ...(preload === undefined ? [] : ["--require", preload]),
    script.script,
    ...script.arguments,
  ];
}

/** Starts Node.js as a worker is started. `node --version` would succeed without the built-in modules. */
function failureOf({ outer, input }: Wrapping, limits: readonly string[] = []): string | undefined {
  const flags = [...nodePermissionFlags(["/nonexistent"], true), `--max-old-space-size=${PROBE_MEGABYTES}`];
  return probeFailure([...outer, ...limits, process.execPath, ...flags, ...PROBE_ARGUMENTS], input);
}
