/** Reads the manual from the installation when it is asked for, so that editing it needs no new build of the console. */
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";

const MANUAL_FILE = /^(?:docs(?:\/[a-z0-9-]{1,80}){0,3}\/(?:README|[a-z0-9-]{1,80})\.(?:md|svg)|bench\/README\.md)$/;

export const isManualFile = (path: string): boolean => MANUAL_FILE.test(path);

/** The server runs in apps/console/.next/standalone/apps/console. */
const installationRoot = (): string => resolve(/* turbopackIgnore: true */ process.cwd(), "../../../../../..");

/** Null if the path is not that of a file of the manual. */
export async function readManualFile(path: string, root: string = installationRoot()): Promise<string | null> {
  if (!isManualFile(path)) return null;
  try {
    return await readFile(/* turbopackIgnore: true */ resolve(/* turbopackIgnore: true */ root, path), "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}
