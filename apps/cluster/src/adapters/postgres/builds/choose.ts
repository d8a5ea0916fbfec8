/**
 * Chooses the PostgreSQL build that runs a data folder: an installed one, else conda-forge's, else the npm build. A folder
 * that has data only ever gets a build of its own major version.
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { isAbsolute, join } from "node:path";
import { readPostgresEnvironment } from "../../../env.ts";
import { prepareNativeFiles } from "../native-files.ts";
import type { UserIds } from "../unprivileged-user.ts";
import { describeBuild, installedFolders, type PostgresBuild, probeBuild } from "./build.ts";
import { type CondaOptions, condaPrograms, condaVersion } from "./conda-forge.ts";

/** What a machine offers. */
export interface Machine extends Pick<CondaOptions, "cache" | "micromamba" | "environment"> {
  /** Folders of installed programs, in order of preference. */
  readonly installed: readonly string[];
}

export interface BuildRequest {
  /** `auto`, `conda-forge`, `npm`, or the absolute path of a folder with the programs. */
  readonly choice: string;
  /** Undefined for a new data folder. */
  readonly major: number | undefined;
  readonly ids: UserIds;
  readonly onLog: (line: string) => void;
  readonly signal?: AbortSignal | undefined;
  readonly machine?: Machine | undefined;
}

function thisMachine(): Machine {
  const { path, cacheHome, forInstaller } = readPostgresEnvironment();
  // Root runs PostgreSQL as another user, who cannot enter root's home.
  const caches = process.getuid?.() === 0 ? "/var/cache" : (cacheHome ?? join(homedir(), ".cache"));
  const programs = path.filter((folder) => isAbsolute(folder)).map((folder) => join(folder, "micromamba"));
  return {
    installed: installedFolders(path),
    micromamba: programs.find((program) => existsSync(program)),
    cache: join(caches, "redoubt"),
    environment: forInstaller,
  };
}

/** Resolves with the folder of a build's programs, or rejects with the reason why there is none. */
type Candidate = () => Promise<string>;

function candidatesOf({ choice, major, ids, onLog, signal, machine = thisMachine() }: BuildRequest): Candidate[] {
  const npm: Candidate = async () => join(await prepareNativeFiles(ids, onLog), "bin");
  const conda: Candidate = async () => {
    const version = condaVersion(major);
    if (version === undefined) throw new Error(`this version of Redoubt cannot install PostgreSQL ${major}`);
    const programs = await condaPrograms(version, { ...machine, onLog, signal }).catch((error: Error) => {
      signal?.throwIfAborted();
      const failure = `PostgreSQL ${version} could not be installed from conda-forge: ${error.message}`;
      if (choice === "auto") onLog(`${failure}; trying the npm build instead`);
      throw new Error(failure, { cause: error });
    });
    if (programs === undefined) throw new Error("micromamba is not on the PATH");
    return programs;
  };
  if (choice === "auto") return [...machine.installed.map((folder) => async () => folder), conda, npm];
  if (choice === "conda-forge") return [conda];
  if (choice === "npm") return [npm];
  return [async () => (existsSync(join(choice, "bin", "postgres")) ? join(choice, "bin") : choice)];
}

/** @throws Error that lists what was tried and names the remedy */
export async function chooseBuild(request: BuildRequest): Promise<PostgresBuild> {
  const { choice, major, ids, signal } = request;
  const reasons = new Set<string>();
  for (const candidate of candidatesOf(request)) {
    try {
      const build = await probeBuild(await candidate(), ids);
      if (major === undefined || build.major === major) return build;
      reasons.add(`found ${describeBuild(build)}`);
    } catch (error) {
      signal?.throwIfAborted();
      reasons.add(error instanceof Error ? error.message : String(error));
    }
  }
  const need =
    major === undefined
      ? "no usable PostgreSQL was found"
      : `this data folder needs PostgreSQL ${major}, which created its databases`;
  const debianPackage = major === undefined ? "postgresql" : `postgresql-${major}`;
  const remedy =
    choice === "auto"
      ? `Install it (apt install ${debianPackage}), put micromamba on the PATH, or name the folder of its programs with --postgres`
      : "Name another build with --postgres, or use --postgres auto";
  const flag = choice === "auto" ? "" : `--postgres ${choice}: `;
  throw new Error(`${flag}${need} (${[...reasons].join("; ")}). ${remedy}`);
}
