/** Node flags that let a script read one folder and nothing else: no other file, no child process, and optionally threads. */
export function nodePermissionFlags(directory: string, threads = false): string[] {
  const major = Number(process.versions.node.split(".")[0]);
  const permission = major >= 23 ? "--permission" : "--experimental-permission";
  return [permission, `--allow-fs-read=${directory}/*`, ...(threads ? ["--allow-worker"] : []), "--no-warnings"];
}
