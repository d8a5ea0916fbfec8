import { promises } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { onTestFinished } from "vitest";

/**
 * Replaces a function of node:fs/promises until the returned function is called or the test ends. Test files share their
 * modules, so a module mock would miss code that another file has loaded.
 */
export function replaceFileCall(
  name: "stat" | "statfs" | "writeFile",
  replacement: (path: string) => Promise<unknown>,
): () => void {
  const install = (call: unknown): void => {
    Object.assign(promises, { [name]: call });
    syncBuiltinESMExports();
  };
  const real = promises[name];
  const restore = (): void => install(real);
  install(replacement);
  onTestFinished(restore);
  return restore;
}
