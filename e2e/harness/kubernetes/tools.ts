/** Downloads Kubernetes and its tools from conda-forge and Debian into one folder. Nothing is installed on the machine. */
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { outputOf, PATH, startCommand } from "../command.ts";

/** Kept between runs. Every user must be able to enter it. */
export const WORK_FOLDER = process.env.E2E_KUBERNETES_FOLDER || "/var/tmp/redoubt-kubernetes";

const CONDA = [
  ...["server", "node", "client"].map((part) => `kubernetes-${part}=1.34.3`),
  ...["kubernetes-helm=4.2.0", "etcd=3.4.16", "runc=1.4.1", "cni-plugins", "coredns"],
];
const UNPACKED = "containerd catatonit nftables buildah debootstrap haproxy";
const WANTED = `${UNPACKED} iproute2 procps openssl postgresql`;
const LIMIT_MS = 20 * 60_000;

export const TOOLS = {
  PATH: [
    ...["bin", "env/bin", "deb/usr/bin", "deb/usr/sbin", "deb/bin", "deb/sbin"].map((path) => join(WORK_FOLDER, path)),
    PATH,
  ].join(":"),
  LD_LIBRARY_PATH: ["usr/lib", "lib"].map((path) => join(WORK_FOLDER, "deb", path, "x86_64-linux-gnu")).join(":"),
};

/** Runs a script on the machine, with its network and proxy settings. */
export function onMachine(what: string, script: string, variables: Record<string, string> = {}): Promise<string> {
  const environment = { ...(process.env as Record<string, string>), ...TOOLS, FOLDER: WORK_FOLDER, ...variables };
  environment.PATH = `${TOOLS.PATH}:${process.env.PATH}`;
  return outputOf(what, startCommand(["/bin/sh", "-ec", script], { environment, limitMs: LIMIT_MS }));
}

/** Runs the script unless one of this name has succeeded before. */
export async function once(name: string, script: string, variables: Record<string, string> = {}): Promise<void> {
  const marker = join(WORK_FOLDER, `${name}.done`);
  if (existsSync(marker)) return;
  await onMachine(name, script, variables);
  writeFileSync(marker, "");
}

export async function installTools(): Promise<void> {
  if (process.getuid?.() !== 0 || process.arch !== "x64" || !existsSync("/usr/bin/apt-get"))
    throw new Error("The test's Kubernetes needs root on Debian 12 for x64");
  mkdirSync(join(WORK_FOLDER, "bin"), { recursive: true, mode: 0o755 });
  // The test's own Node.js may be in a private home folder.
  if (!existsSync(join(WORK_FOLDER, "bin", "node"))) copyFileSync(process.execPath, join(WORK_FOLDER, "bin", "node"));
  await once(
    "conda-forge",
    `command -v micromamba || { echo "micromamba must be on the PATH" >&2; exit 1; }
     micromamba create -y -q -p "$FOLDER/env" --override-channels -c conda-forge ${CONDA.join(" ")}`,
  );
  await once(
    "debian",
    `apt-get -qq update; mkdir -p "$FOLDER/debs"; cd "$FOLDER/debs"
     missing=$(apt-get -s install --no-upgrade --no-install-recommends ${WANTED} | awk '$1 == "Inst" { print $2 }')
     apt-get -qq -o APT::Sandbox::User=root download $(printf '%s\\n' ${UNPACKED} $missing | sort -u)
     for file in *.deb; do dpkg -x "$file" "$FOLDER/deb"; rm "$file"; done`,
  );
}
