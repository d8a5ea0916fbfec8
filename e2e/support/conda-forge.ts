/** Programs from conda-forge, in a folder that is kept between runs. Nothing is installed on the machine. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { outputOf, startCommand } from "../harness/command.ts";

const INSTALL_MS = 15 * 60_000;

/** @returns the folder that has `bin` */
export async function installFromCondaForge(workFolder: string, packages: string): Promise<string> {
  const [folder, marker] = [join(workFolder, "env"), join(workFolder, "conda-forge.done")];
  if (existsSync(marker)) return folder;
  const script = `command -v micromamba || { echo "micromamba must be on the PATH" >&2; exit 1; }
    micromamba create -y -q --no-pyc -p "$FOLDER" --override-channels -c conda-forge ${packages}`;
  const environment = { ...(process.env as Record<string, string>), FOLDER: folder };
  await outputOf("conda-forge", startCommand(["/bin/sh", "-ec", script], { environment, limitMs: INSTALL_MS }));
  writeFileSync(marker, "");
  return folder;
}
