import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

interface ReplaceOptions {
  readonly mode?: number;
  /** False skips the sync, for a file that may be lost in a power cut. */
  readonly flush?: boolean;
  /** If set, missing folders are created with this mode, less the umask. */
  readonly folderMode?: number;
  /** Several processes may write the file at once, so each needs its own temporary file. */
  readonly isShared?: boolean;
  /** Sets the temporary file's owner or exact mode before it takes the file's place. */
  readonly prepare?: (draft: string) => void;
}

/** Writes a temporary file and renames it, so that a reader finds the old content or the new, never a part. */
export function replaceFile(file: string, content: string | Uint8Array, options: ReplaceOptions = {}): void {
  const { mode = 0o666, flush = true, folderMode, isShared, prepare } = options;
  if (folderMode !== undefined) mkdirSync(dirname(file), { recursive: true, mode: folderMode });
  const draft = isShared ? `${file}.${process.pid}.tmp` : `${file}.tmp`;
  try {
    writeFileSync(draft, content, { mode, flush });
    prepare?.(draft);
    renameSync(draft, file);
  } catch (error) {
    try {
      rmSync(draft, { force: true });
    } catch {
      // The first error is the one to report.
    }
    throw error;
  }
}
