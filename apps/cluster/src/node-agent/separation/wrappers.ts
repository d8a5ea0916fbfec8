/** The command lines that separate a server. Each is followed by the command that it runs. */
import { realpathSync } from "node:fs";
import { dirname } from "node:path";
import type { SandboxPrograms } from "../../workers/sandbox.ts";
import { isFolder, type Mount } from "./view.ts";

/** What the workers' bubblewrap passes on to them. */
const DEVICES = ["null", "zero", "full", "random", "urandom", "tty"].map((name) => `/dev/${name}`);

export const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** fstab(5) writes white space and backslashes in octal. */
const fstabField = (path: string): string =>
  path.replace(/[ \t\n\r\\]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`);

export const asUser = ({ setpriv }: SandboxPrograms, userId: number, groups: readonly number[]): string[] => [
  setpriv,
  `--reuid=${userId}`,
  `--regid=${userId}`,
  `--groups=${groups.join(",")}`,
  "--no-new-privs",
  "--",
];

/**
 * For root: a mount namespace whose root holds only the view. Folders on the way to a mount are new and open, so that it
 * does not matter whether the server's user could enter the real ones. Only util-linux is needed.
 * @param stage an existing folder with no part of the view in it. It is covered only inside the new namespace.
 */
export function inPrivateRoot({ unshare }: SandboxPrograms, view: readonly Mount[], stage: string): string[] {
  const root = realpathSync(stage);
  const links = view.filter(({ access }) => access === "link");
  const mounts = [
    ...view.filter(({ access }) => access !== "link"),
    ...["/proc", ...DEVICES].map((path): Mount => ({ path, access: "write" })),
  ];
  const files = mounts.filter(({ path, source = path }) => !isFolder(source)).map(({ path }) => path);
  const parents = new Set([...files, ...links.map(({ path }) => path)].map((path) => dirname(path)));
  const table = mounts.map(({ path, access, source = path }) => {
    const target = fstabField(root + path);
    if (access === "hidden") return `hidden ${target} tmpfs mode=755,size=64k\n`;
    const options = ["rbind", ...(access === "read" ? ["ro"] : []), ...(isFolder(source) ? ["X-mount.mkdir"] : [])];
    return `${fstabField(realpathSync(source))} ${target} none ${options.join(",")}\n`;
  });
  const script = [
    "set -e; umask 022; PATH=/usr/sbin:/usr/bin:/sbin:/bin",
    `mount -n -t tmpfs -o mode=755,size=1m view ${quoted(root)}`,
    `cd ${quoted(root)}`,
    // The workers' bubblewrap builds their root on /tmp. The server cannot write there.
    `mkdir -p .host tmp ${[...parents].map((folder) => quoted(`.${folder}`)).join(" ")}`,
    ...links.map(({ path, source = path }) => `ln -s ${quoted(source)} ${quoted(`.${path}`)}`),
    ...files.map((file) => `: > ${quoted(`.${file}`)}`),
    `printf %s ${quoted(table.join(""))} > .fstab`,
    "mount -n --all --fstab .fstab",
    "pivot_root . .host",
    "cd /",
    "umount -n -c -l /.host",
    'exec "$@"',
  ];
  return [unshare, "--mount", "--ipc", "--", "/bin/sh", "-c", script.join("\n"), "sh"];
}

/** The command becomes the first process of a PID namespace. The network is the host's. */
export function inBubblewrap({ bubblewrap }: SandboxPrograms, view: readonly Mount[]): string[] {
  const mounts = view.flatMap(({ path, access, source = path }) => {
    if (access === "hidden") return ["--tmpfs", path];
    if (access === "link") return ["--symlink", source, path];
    return [access === "read" ? "--ro-bind" : "--bind", realpathSync(source), path];
  });
  const created = ["/", "/dev", ...view.filter(({ access }) => access === "hidden").map(({ path }) => path)];
  return [
    bubblewrap,
    ...["--unshare-user", "--unshare-pid", "--unshare-ipc", "--as-pid-1", "--cap-drop", "ALL"],
    ...["--proc", "/proc", "--dev", "/dev", "--dir", "/tmp"],
    ...mounts,
    ...created.flatMap((path) => ["--remount-ro", path]),
    ...["--chdir", "/", "--"],
  ];
}

/** Without the cgroup, the server's workers still have their per-process limits. */
export const inControlGroup = (processesFile: string): string[] => [
  "/bin/sh",
  "-c",
  'echo $$ > "$0"; exec "$@"',
  processesFile,
];
