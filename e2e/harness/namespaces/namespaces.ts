/**
 * One boot of a test host: new network, process, mount, IPC and host name namespaces. Their first process ends when the
 * test's process does, however that ends, and the kernel then removes the processes, mounts and interfaces.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { PATH } from "../command.ts";

const KINDS = ["--net", "--mount", "--ipc", "--uts", "--pid"];

/** Why this machine cannot have test hosts, or undefined if it can. */
export function whyNoNamespaces(): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "test hosts need root on Linux";
  const trial = spawnSync("unshare", [...KINDS, "--fork", "--mount-proc", "nsenter", "--version"], { env: { PATH } });
  return trial.status === 0 ? undefined : "test hosts need unshare, nsenter and the right to create namespaces";
}

export interface Layout {
  readonly hostName: string;
  /** An empty folder, on which the new root is built. */
  readonly stage: string;
  /** A folder to lay over /usr. */
  readonly overlay: string | undefined;
  readonly readOnly: readonly string[];
  /** The only folder that is writable and outlasts a boot. It has the same path inside and outside. */
  readonly disk: string;
}

/** A shell reaps orphans while it waits, which the first process must do. */
const BOOT = `read -r pid rest < /proc/self/stat
  umask 022
  mount -n -t tmpfs -o mode=755 root "$STAGE"; cd "$STAGE"
  mkdir -p .old usr etc dev proc sys run root var; mkdir -m 1777 tmp var/tmp
  if [ -n "$OVERLAY" ]; then mount -n -t overlay -o "ro,lowerdir=$OVERLAY:/usr" overlay usr
  else mount -n --rbind -o ro /usr usr; fi
  for name in bin sbin lib lib64; do
    if [ -L /$name ]; then cp -P /$name .; elif [ -d /$name ]; then mkdir $name; mount -n --rbind -o ro /$name $name; fi
  done
  for path in /etc "$@"; do mkdir -p ".$path"; mount -n --rbind -o ro "$path" ".$path"; done
  mkdir -p ".$DISK"; mount -n --bind "$DISK" ".$DISK"
  mount -n --rbind /dev dev; mount -n -t tmpfs shm dev/shm
  mount -n -t proc proc proc; mount -n -t sysfs -o ro sys sys
  echo "$NAME" > proc/sys/kernel/hostname
  pivot_root . .old; cd /; umount -n -l /.old; rmdir /.old
  echo $pid
  exec 3<&0; cat <&3 >/dev/null & wait $!`;

export class Namespaces {
  /** Of the first process, as the test sees it. */
  readonly pid: number;
  readonly #keeper: ChildProcess;
  readonly #exited: Promise<unknown>;

  private constructor(pid: number, keeper: ChildProcess, exited: Promise<unknown>) {
    this.pid = pid;
    this.#keeper = keeper;
    this.#exited = exited;
  }

  static async open({ hostName, stage, overlay = "", readOnly, disk }: Layout): Promise<Namespaces> {
    const node = dirname(dirname(realpathSync(process.execPath)));
    const folders = [...(/^\/(usr(\/|$)|$)/.test(node) ? [] : [node]), ...readOnly].filter((path) => existsSync(path));
    const keeper = spawn("unshare", [...KINDS, "--fork", "--kill-child", "/bin/sh", "-ec", BOOT, "init", ...folders], {
      env: { PATH, NAME: hostName, STAGE: stage, OVERLAY: overlay, DISK: disk },
      detached: true,
      stdio: ["pipe", "pipe", "inherit"],
    });
    const exited = once(keeper, "exit");
    const failed = exited.then(() => Promise.reject(new Error(`${hostName} did not boot`)));
    const [pid] = await Promise.race([once(createInterface(keeper.stdout), "line"), failed]);
    return new Namespaces(Number(pid), keeper, exited);
  }

  /** The words that run a command inside. */
  get enter(): string[] {
    return ["nsenter", "--target", String(this.pid), ...KINDS, "--"];
  }

  /** The same, but the command keeps the test's process IDs, and the host does not see it. */
  get enterNetwork(): string[] {
    return ["nsenter", "--target", String(this.pid), "--net", "--mount", "--"];
  }

  /** The kernel kills every process inside with SIGKILL. */
  async close(): Promise<void> {
    this.#keeper.stdin?.destroy();
    await this.#exited;
  }
}
