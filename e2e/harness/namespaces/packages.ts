/** Unpacks the Debian packages that this machine lacks. Only the test hosts see them, so nothing is installed on the machine. */
import { existsSync, mkdirSync } from "node:fs";
import { outputOf, startCommand } from "../command.ts";

/** A path that shows that the package is installed. */
const PROGRAMS = {
  iproute2: "/sbin/ip",
  haproxy: "/usr/sbin/haproxy",
  postgresql: "/usr/lib/postgresql/*/bin/initdb",
  bubblewrap: "/usr/bin/bwrap",
};

export type Package = keyof typeof PROGRAMS;

const UNPACK = `cd "$FOLDER"
  download() {
    names=$(apt-get -s install --no-install-recommends $PACKAGES | awk '$1 == "Inst" { print $2 }')
    [ -n "$names" ] && apt-get -qq -o APT::Sandbox::User=root download $names
  }
  download || { apt-get -qq update; download; }
  for file in *.deb; do dpkg -x "$file" .; rm "$file"; done
  for name in bin sbin lib; do [ ! -d $name ] || cp -a $name usr/; done`;

/** Returns the folder to lay over /usr, if a package was missing. */
export async function unpackMissing(wanted: readonly Package[], folder: string): Promise<string | undefined> {
  const missing: Package[] = [];
  for (const name of wanted) {
    const { code } = await startCommand(["/bin/sh", "-c", `ls ${PROGRAMS[name]}`]).ended;
    if (code !== 0) missing.push(name);
  }
  if (missing.length === 0) return undefined;
  if (!existsSync("/usr/bin/apt-get")) throw new Error(`The test hosts need these packages: ${missing.join(", ")}`);
  mkdirSync(`${folder}/usr`, { recursive: true });
  const environment = { ...(process.env as Record<string, string>), FOLDER: folder, PACKAGES: missing.join(" ") };
  await outputOf(`download of ${missing.join(", ")}`, startCommand(["/bin/sh", "-ec", UNPACK], { environment }));
  return `${folder}/usr`;
}
