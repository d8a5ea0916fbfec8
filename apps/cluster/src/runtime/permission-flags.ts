/** Node flags that let a script read these folders and nothing else: no other file, no child process, and optionally threads. */
export function nodePermissionFlags(folders: readonly string[], threads = false): string[] {
  const readable = folders.map((folder) => `--allow-fs-read=${folder}/*`);
  return ["--permission", ...readable, ...(threads ? ["--allow-worker"] : []), "--no-warnings"];
}
