/**
 * Limits all processes and threads of one worker together with cgroup v2: memory including page cache, no swap, a task
 * limit, and a lower CPU weight than the servers. It needs a subtree delegated to this user (`Delegate=yes` with a
 * subgroup in systemd, or a container with its own cgroup namespace); otherwise only prlimit applies. Workers get
 * sibling groups of the shell's group, because a group with controllers cannot contain processes.
 */
import {
  accessSync,
  chownSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";

export interface ControlGroupLimits {
  readonly memoryBytes: number;
  readonly tasks: number;
}

/** One worker's group. */
export interface ControlGroup {
  /** Moves a process in, with everything it starts from then on. */
  add(pid: number): void;
  /** Total CPU time of all its processes so far, in milliseconds; undefined if the kernel does not report it. */
  cpuMs(): number | undefined;
  setLowPriority(isLow: boolean): void;
  /** Call after its processes have exited. */
  remove(): void;
}

const MOUNT = /^\S+ \S+ \S+ (\S+) (\S+) .* - cgroup2 /m;
const OWN_GROUP = /^0::(.*)$/m;
const REQUIRED = ["memory", "pids"];
const OPTIONAL = ["cpu"];
/** Servers have 100. */
const CPU_WEIGHT = 50;
const LOW_CPU_WEIGHT = 1;
const NAME = /^redoubt-worker-(\d+)-\d+$/;

/** The kernel's files about this process. Tests use other paths. */
export interface ProcessFiles {
  readonly mountinfo: string;
  readonly cgroup: string;
}
const OWN_FILES: ProcessFiles = { mountinfo: "/proc/self/mountinfo", cgroup: "/proc/self/cgroup" };

/** The cgroup folder in which worker groups can be created; undefined if none is delegated. */
export function delegatedGroup(files: ProcessFiles = OWN_FILES): string | undefined {
  try {
    const [, root = "/", mount = ""] = MOUNT.exec(readFileSync(files.mountinfo, "utf8")) ?? [];
    const [, own] = OWN_GROUP.exec(readFileSync(files.cgroup, "utf8")) ?? [];
    if (mount === "" || own === undefined || own === "/" || !own.startsWith(root)) return undefined;
    const parent = dirname(join(mount, root === "/" ? own : own.slice(root.length)));
    const offered = words(join(parent, "cgroup.controllers"));
    if (!REQUIRED.every((name) => offered.includes(name))) return undefined;
    for (const file of ["", "cgroup.procs", "cgroup.subtree_control"]) accessSync(join(parent, file), constants.W_OK);
    enable(parent, offered);
    return parent;
  } catch {
    // The subtree is not delegated, or no longer is, so cgroups are unavailable.
    return undefined;
  }
}

const words = (file: string): string[] => readFileSync(file, "utf8").trim().split(/\s+/);

function enable(parent: string, offered: readonly string[]): void {
  const control = join(parent, "cgroup.subtree_control");
  const enabled = words(control);
  for (const name of [...REQUIRED, ...OPTIONAL.filter((each) => offered.includes(each))])
    if (!enabled.includes(name)) writeFileSync(control, `+${name}`, { flag: "a" });
}

let groups = 0;

/** A new group with these limits below a delegated one. Throws when the kernel refuses it. */
export function makeControlGroup(parent: string, { memoryBytes, tasks }: ControlGroupLimits): ControlGroup {
  const folder = join(parent, `redoubt-worker-${process.pid}-${++groups}`);
  mkdirSync(folder);
  const write = (file: string, value: number): void => writeFileSync(join(folder, file), String(value));
  write("memory.max", memoryBytes);
  write("pids.max", tasks);
  // The group is killed as a unit. The swap file needs swap, and the weight needs the cpu controller.
  for (const [file, value] of [
    ["memory.oom.group", 1],
    ["memory.swap.max", 0],
    ["cpu.weight", CPU_WEIGHT],
  ] as const)
    if (existsSync(join(folder, file))) write(file, value);
  return {
    add: (pid) => write("cgroup.procs", pid),
    cpuMs: () => cpuMsOf(folder),
    setLowPriority(isLow) {
      if (existsSync(join(folder, "cpu.weight"))) write("cpu.weight", isLow ? LOW_CPU_WEIGHT : CPU_WEIGHT);
    },
    remove: () => removeGroup(folder),
  };
}

/**
 * A new subtree for one server process, which joins it through `processesFile`. There {@link delegatedGroup} finds it.
 * The subtrees of the server's earlier processes are removed. Undefined if the kernel refuses.
 * @param userId the server's, if it is not this process's
 */
export function delegateToServer(
  parent: string,
  server: string,
  userId: number | undefined,
): { readonly folder: string; readonly processesFile: string } | undefined {
  const prefix = `redoubt-server-${server}.`;
  const folder = join(parent, `${prefix}${process.pid}-${++groups}`);
  try {
    for (const name of readdirSync(parent)) if (name.startsWith(prefix)) removeTree(join(parent, name));
    mkdirSync(join(folder, "server"), { recursive: true });
    if (userId !== undefined)
      for (const name of ["", "cgroup.procs", "cgroup.subtree_control"]) chownSync(join(folder, name), userId, userId);
    return { folder, processesFile: join(folder, "server", "cgroup.procs") };
  } catch {
    return undefined;
  }
}

function removeTree(folder: string): void {
  for (const entry of readdirSync(folder, { withFileTypes: true }))
    if (entry.isDirectory()) removeTree(join(folder, entry.name));
  removeGroup(folder);
}

const CPU_USED = /^usage_usec (\d+)$/m;

function cpuMsOf(folder: string): number | undefined {
  try {
    const [, used] = CPU_USED.exec(readFileSync(join(folder, "cpu.stat"), "latin1")) ?? [];
    return used === undefined ? undefined : Number(used) / 1_000;
  } catch {
    return undefined;
  }
}

/** Removes the groups of shells that have exited, except those that still contain a process. */
export function removeLeftovers(parent: string): void {
  for (const name of readdirSync(parent)) {
    const [, pid] = NAME.exec(name) ?? [];
    if (pid !== undefined && Number(pid) !== process.pid && !existsSync(`/proc/${pid}`))
      removeGroup(join(parent, name));
  }
}

function removeGroup(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {
    // A process in it has not exited yet. A later cleanup removes it.
  }
}
