import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { makeTestFolder, removeTestFolder } from "../test-folders.ts";
import { postgresUserIds } from "../unprivileged-user.ts";
import { installedFolders, type PostgresBuild } from "./build.ts";
import { type BuildRequest, chooseBuild, type Machine } from "./choose.ts";
import { buildFor, settleBuild } from "./record.ts";

let folder: string;
let lines: string[];
const onLog = (line: string): void => void lines.push(line);

beforeEach(async () => {
  folder = await makeTestFolder();
  lines = [];
});
afterEach(() => removeTestFolder(folder));

/** Programs that only state their version, which is all that the choice asks of them. */
function programsOf(version: string, place = `pg-${version}`): string {
  const programs = join(folder, place, "bin");
  mkdirSync(programs, { recursive: true });
  writeFileSync(join(programs, "postgres"), `#!/bin/sh\necho "postgres (PostgreSQL) ${version}"\n`, { mode: 0o755 });
  writeFileSync(join(programs, "initdb"), "");
  return programs;
}

/** Logs its arguments. A successful one installs private files, as the real one does under a strict umask. */
function micromambaThat(outcome: "installs" | "fails"): string {
  const installs = `umask 077
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/conda-meta" && cp -r ${join(folder, "pg-18.6", "bin")} "$2/bin"`;
  programsOf("18.6");
  const body = outcome === "installs" ? installs : "echo 'Could not resolve host' >&2; exit 1";
  writeFileSync(join(folder, "micromamba"), `#!/bin/sh\necho "$@" >> ${folder}/calls\n${body}\n`, { mode: 0o755 });
  return join(folder, "micromamba");
}

const calls = (): string[] =>
  existsSync(join(folder, "calls")) ? readFileSync(join(folder, "calls"), "utf8").trim().split("\n") : [];

const machineWith = (parts: Partial<Machine>): Machine => ({
  installed: [],
  micromamba: undefined,
  cache: join(folder, "cache"),
  environment: { PATH: "/usr/bin:/bin" },
  ...parts,
});

async function choose(machine: Partial<Machine>, request: Partial<BuildRequest> = {}): Promise<PostgresBuild> {
  const ids = await postgresUserIds();
  return chooseBuild({ choice: "auto", major: undefined, ids, onLog, machine: machineWith(machine), ...request });
}

describe("the choice of a build", () => {
  test("searches the PATH first, then Debian's and Homebrew's places, newest first", () => {
    const places = ["usr/lib/postgresql/9", "usr/lib/postgresql/17", "opt/homebrew/opt/postgresql@16", "on-path"];
    const [nine, seventeen, homebrew, onPath = ""] = places.map((place) => programsOf("1.0", place));
    expect(installedFolders([".", folder, onPath], folder)).toEqual([onPath, seventeen, nine, homebrew]);
  });

  test("prefers an installed build, and skips old, unreleased and incomplete ones", async () => {
    const incomplete = programsOf("17.2");
    rmSync(join(incomplete, "initdb"));
    const installed = [programsOf("13.9"), programsOf("19beta1"), incomplete, programsOf("15.4")];
    const build = await choose({ installed, micromamba: micromambaThat("installs") });
    expect(build).toEqual({ source: "installed", version: "15.4", major: 15, programs: installed[3] });
    expect(calls()).toEqual([]);
  });

  test("concurrent starts install conda-forge's once, readable for the database user", async () => {
    const micromamba = micromambaThat("installs");
    const builds = await Promise.all([1, 2, 3].map(() => choose({ micromamba })));
    expect(builds[0]).toMatchObject({ source: "conda-forge", version: "18.6" });
    expect(builds).toEqual([builds[0], builds[0], builds[0]]);
    expect(calls()).toEqual([expect.stringMatching(/--override-channels --channel conda-forge .* postgresql==18\.6$/)]);
    expect(await choose({})).toEqual(builds[0]);

    chmodSync(join(folder, "cache"), 0o777);
    await expect(choose({}, { choice: "conda-forge" })).rejects.toThrow("is writable by others");
  });

  test("a failed download falls back to the npm build, says why, and is retried later", async () => {
    const micromamba = micromambaThat("fails");
    expect(await choose({ micromamba })).toMatchObject({ source: "npm", major: 18 });
    expect(lines).toContainEqual(expect.stringMatching(/Could not resolve host; trying the npm build instead$/));
    const [marker = "", ...rest] = readdirSync(join(folder, "cache"));
    expect(rest).toEqual([]);
    await expect(choose({ micromamba }, { choice: "conda-forge" })).rejects.toThrow(`${marker} to retry now`);
    expect(calls()).toHaveLength(1);

    utimesSync(join(folder, "cache", marker), 0, 0);
    expect(await choose({ micromamba: micromambaThat("installs") })).toMatchObject({ source: "conda-forge" });
  });

  test("a machine with Node alone gets the npm build", async () => {
    expect(await choose({})).toMatchObject({ source: "npm", major: 18 });
  });

  test("a named folder is used or refused, never replaced", async () => {
    const machine = { installed: [programsOf("15.4")] };
    const programs = programsOf("16.1");
    expect(await choose(machine, { choice: join(programs, "..") })).toMatchObject({ programs });
    await expect(choose(machine, { choice: folder })).rejects.toThrow(`${folder} has no program named postgres`);
    await expect(choose(machine, { choice: programs, major: 15 })).rejects.toThrow(
      /^--postgres .*needs PostgreSQL 15.*found PostgreSQL 16\.1.*--postgres auto$/,
    );
  });
});

describe("a data folder", () => {
  const parent = (): string => join(folder, "postgres");
  const record = (): unknown => JSON.parse(readFileSync(join(parent(), "build.json"), "utf8"));

  function createdBy(major: number, place = join(parent(), "manager")): void {
    mkdirSync(join(place, "cluster"), { recursive: true });
    writeFileSync(join(place, "cluster", "PG_VERSION"), `${major}\n`);
  }

  test("without a record gets a build of its own major version, also for a new instance", async () => {
    createdBy(16, join(folder, "substitute"));
    mkdirSync(join(parent(), "auth"), { recursive: true });
    writeFileSync(join(parent(), "auth", "location"), `${join(folder, "substitute")}\n`);
    const machine = machineWith({ installed: [programsOf("17.1"), programsOf("16.3")] });
    expect(await settleBuild(parent(), undefined, { onLog, machine })).toMatchObject({ version: "16.3" });
    expect(record()).toMatchObject({ choice: "auto", major: 16 });
    expect(await buildFor(join(parent(), "master-4"), { onLog, machine })).toMatchObject({ version: "16.3" });
  });

  test("is refused with the remedy when no build has its major version", async () => {
    createdBy(16);
    const machine = machineWith({ installed: [programsOf("17.1")] });
    await expect(settleBuild(parent(), undefined, { onLog, machine })).rejects.toThrow(
      /needs PostgreSQL 16.*found PostgreSQL 17\.1.*micromamba is not on the PATH.*apt install postgresql-16/,
    );
  });

  test("keeps the operator's choice until another is given", async () => {
    const machine = machineWith({ installed: [programsOf("16.3")] });
    await settleBuild(parent(), programsOf("16.1"), { onLog, machine });
    createdBy(16);
    expect(await settleBuild(parent(), undefined, { onLog, machine })).toMatchObject({ version: "16.1" });
    expect(await settleBuild(parent(), "auto", { onLog, machine })).toMatchObject({ version: "16.3" });
  });

  test("whose programs were removed while it runs restarts on another build of that version", async () => {
    const machine = machineWith({ installed: ["16.1", "17.1", "16.3"].map((version) => programsOf(version)) });
    await settleBuild(parent(), undefined, { onLog, machine });
    createdBy(16);
    rmSync(join(folder, "pg-16.1"), { recursive: true });
    expect(await buildFor(join(parent(), "manager"), { onLog, machine })).toMatchObject({ version: "16.3" });
    expect(record()).toMatchObject({ version: "16.3" });
  });
});
