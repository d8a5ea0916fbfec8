/** The files that a separated server sees: the system's programs, Redoubt's programs, and its own part of the data folder. */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { nodeDataFolders, nodeLibraries } from "../../workers/probe/node-files.ts";

export interface Mount {
  readonly path: string;
  /** `hidden` covers a folder with an empty one. `link` makes a symbolic link to `source`. */
  readonly access: "read" | "write" | "hidden" | "link";
  /** What appears at the path, if it is not the host's file of that name. */
  readonly source?: string;
}

const SYSTEM = ["/usr", "/bin", "/lib", "/lib64"];
const LIBRARY = /^\S+ \S+ \S+ \S+ \d+ +(\/.*\.so(?:\.[\d.]+)?)$/gm;

const isWithin = (path: string, folder: string): boolean => path === folder || path.startsWith(`${folder}/`);
export const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** Node.js may have been installed with libraries of its own, as by conda or Nix. */
function nodeFolders(): string[] {
  const mapped = [...readFileSync("/proc/self/maps", "utf8").matchAll(LIBRARY)].map(([, file = ""]) => file);
  return [...[...mapped, ...nodeLibraries()].map((file) => dirname(file)), ...nodeDataFolders()];
}

/**
 * What a server loads, in a checkout or an installed package. A checkout's own folder is left out, because data folders
 * and other private files are often kept there.
 * @param dist the folder `apps/cluster/dist`
 * @param more what only this server needs, absolute or relative to the installation
 */
export function programPaths(dist: string, more: readonly string[] = []): string[] {
  const root = join(dist, "..", "..", "..");
  const own = ["apps/cluster", "packages", "chunks", ...more].map((name) => resolve(root, name));
  if (basename(root) === "dist") own.push(join(root, "..", "package.json"));
  for (let folder = root; folder !== "/"; folder = dirname(folder)) own.push(join(folder, "node_modules"));
  const paths = [...new Set([...SYSTEM, process.execPath, ...nodeFolders(), ...own])].filter((path) =>
    existsSync(path),
  );
  return paths.filter((path) => !paths.some((other) => other !== path && isWithin(path, other)));
}

/** The mounts in the order in which they are made. A data folder among the programs, as in /usr/local, is hidden. */
export function viewOf(programs: readonly string[], data: string, own: readonly Mount[]): Mount[] {
  const parts = [data, ...readdirSync(data).map((name) => join(data, name))].filter(isFolder);
  const secret = [...new Set(parts.map((path) => realpathSync(path)))];
  const outermost = secret.filter((path) => !secret.some((other) => other !== path && isWithin(path, other)));
  const hidden = programs.flatMap((program) => {
    const source = realpathSync(program);
    return outermost.filter((path) => isWithin(path, source)).map((path) => join(program, relative(source, path)));
  });
  return [
    ...programs.map((path): Mount => ({ path, access: "read" })),
    ...hidden.map((path): Mount => ({ path, access: "hidden" })),
    ...own,
  ];
}
