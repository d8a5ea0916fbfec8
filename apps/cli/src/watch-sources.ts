/** Watches an application's source files, however an editor saves them: in place, or by renaming a temporary file. */
import { relative, resolve, sep } from "node:path";
import { watch } from "chokidar";

/** An editor that saves several files writes them within this time. */
const SETTLE_MS = 150;
/** Hidden files, dependencies, build output, and the temporary files of sed, vim and Emacs. */
const NOT_SOURCE = /^(\..*|node_modules|dist|sed[A-Za-z0-9]{6}|4913|.*~|#.*#)$/;

export interface SourceWatch {
  readonly folder: string;
  /** The cluster's data folder, which may be inside the application's. */
  readonly data: string;
  readonly onChange: () => void;
  readonly onError: (error: Error) => void;
  readonly signal: AbortSignal;
}

/** Resolves once every later change will be seen. */
export async function watchSources({ folder, data, onChange, onError, signal }: SourceWatch): Promise<void> {
  const ignored = (path: string): boolean =>
    resolve(path) === resolve(data) ||
    relative(folder, path)
      .split(sep)
      .some((name) => NOT_SOURCE.test(name));
  const watcher = watch(folder, { ignored, ignoreInitial: true });
  let settling: NodeJS.Timeout | undefined;
  watcher.on("all", () => {
    clearTimeout(settling);
    settling = setTimeout(onChange, SETTLE_MS);
  });
  watcher.on("error", (error) => onError(error instanceof Error ? error : new Error(String(error))));
  signal.addEventListener("abort", () => {
    clearTimeout(settling);
    void watcher.close();
  });
  await new Promise<void>((ready) => watcher.once("ready", ready));
}
