import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { partsNamed, partsToRun, readFlags, runSideBySide } from "./plan.mjs";
import { currentCommit, readResults, recordResult, resultTable, statusOn, UNKNOWN_COMMIT } from "./results.mjs";
import { testFolder } from "./test-folder.test-support.ts";

let folder = "";
beforeEach(() => {
  folder = testFolder();
});

const namesOf = (parts: { name: string }[]) => parts.map(({ name }) => name);

describe("the parts that a later run repeats", () => {
  const parts = ["set-up", "good", "bad", "skipped", "old", "new"].map((name) => ({ name }));

  function recorded() {
    const file = join(folder, "sub/results.json");
    recordResult(file, { name: "set-up", passed: 1, failed: 0, seconds: 1 }, "b");
    recordResult(file, { name: "good", passed: 0, failed: 1, seconds: 2 }, "b");
    recordResult(file, { name: "good", passed: 4, failed: 0, seconds: 3 }, "b");
    recordResult(file, { name: "bad", passed: 4, failed: 1, seconds: 4 }, "b");
    recordResult(file, { name: "skipped", passed: 0, failed: 0, seconds: 0 }, "b");
    recordResult(file, { name: "old", passed: 2, failed: 0, seconds: 5 }, "a");
    return readResults(file);
  }

  it.each([
    [[], ["set-up", "good", "bad", "skipped", "old", "new"]],
    [["--resume"], ["set-up", "old", "new"]],
    [["--not-passed"], ["set-up", "bad", "skipped", "old", "new"]],
  ])("with the flags %j are %j", (args, expected) => {
    expect(namesOf(partsToRun(parts, readFlags(args).selection, recorded(), "b"))).toEqual(expected);
  });

  it("are reported with their latest result and its commit", () => {
    expect(resultTable(["good", "skipped", "old", "new"], recorded()).split("\n").slice(2)).toEqual([
      "| good | passed | 4 | 0 | 3 | b |",
      "| skipped | skipped | 0 | 0 | 0 | b |",
      "| old | passed | 2 | 0 | 5 | a |",
      "| new | not run | | | | |",
    ]);
  });

  it("cannot be read from a damaged file", () => {
    writeFileSync(join(folder, "results.json"), "{");
    expect(() => readResults(join(folder, "results.json"))).toThrow(/delete it to start again/);
  });
});

describe("the commit of a result", () => {
  it("differs for every state of the working tree", () => {
    const identity = ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"];
    const git = (...args: string[]) => execFileSync("git", [...identity, ...args], { cwd: folder, stdio: "pipe" });
    git("init");
    writeFileSync(join(folder, "tracked"), "1");
    git("add", ".");
    git("commit", "-m", "First");
    const commits = [currentCommit(folder)];
    for (const [file, text] of ["tracked 2", "tracked 3", "new 1", "new 2"].map((edit) => edit.split(" "))) {
      writeFileSync(join(folder, String(file)), String(text));
      commits.push(currentCommit(folder));
    }
    expect(commits[0]).toBe(git("rev-parse", "HEAD").toString().slice(0, 12));
    expect(new Set(commits).size).toBe(5);
    expect(currentCommit(folder)).toBe(commits.at(-1));
  });

  it("is unknown outside a checkout, where nothing counts as passed", () => {
    const file = join(folder, "results.json");
    recordResult(file, { name: "good", passed: 1, failed: 0, seconds: 1 }, currentCommit(folder));
    expect(statusOn(readResults(file).good, UNKNOWN_COMMIT)).toBe("not run");
  });
});

describe("flags", () => {
  const parts = [{ name: "set-up" }, { name: "a", aliases: ["g"] }, { name: "b" }, { name: "c", aliases: ["g"] }];

  it("select parts and groups in the given order, each once, with the set-up first", () => {
    expect(namesOf(partsNamed(parts, ["b", "g", "a", "set-up"]))).toEqual(["set-up", "b", "a", "c"]);
  });

  it("may take longer than the usual run", () => {
    expect(readFlags([]).limitMs).toBeLessThan(30 * 60_000);
    expect(readFlags(["--parts", "soak"]).limitMs).toBe(Number.POSITIVE_INFINITY);
  });

  it("are refused with the cause", () => {
    expect(() => partsNamed(parts, ["d"])).toThrow('unknown part "d"');
    expect(() => readFlags(["--minutes", "soon"])).toThrow('--minutes: expected a number above 0, got "soon"');
    expect(() => readFlags(["--resume", "--not-passed"])).toThrow("cannot be combined");
  });
});

describe("parts that share the machine", () => {
  const sharing = [
    { name: "short", minutes: 1 },
    { name: "pages", minutes: 5, lock: "output" },
    { name: "scenarios", minutes: 9, lock: "output" },
    { name: "middle", minutes: 2 },
  ];
  const parts = [{ name: "first", minutes: 1 }, ...sharing, { name: "last", minutes: 99 }];

  /** What is running after each start, if the part that started first always ends first. */
  async function overlaps(jobs: number) {
    const running: { name: string; end: () => void }[] = [];
    const seen: string[] = [];
    const run = ({ name }: { name: string }) =>
      new Promise<void>((end) => {
        running.push({ name, end });
        seen.push(namesOf(running).join("+"));
        setImmediate(() => running.shift()?.end());
      });
    await runSideBySide(parts, { jobs, sharing }, run);
    expect(running).toEqual([]);
    return seen;
  }

  it("run two at a time, the longest first, but never two with one lock or beside another kind of part", async () => {
    expect(await overlaps(2)).toEqual([
      "first",
      "scenarios",
      "scenarios+middle",
      "middle+pages",
      "pages+short",
      "last",
    ]);
  });

  it("run in the given order with one job, which is the default for named parts", async () => {
    expect(await overlaps(readFlags(["--parts", "a,b"]).jobs)).toEqual(namesOf(parts));
    expect(() => readFlags(["--jobs", "0"])).toThrow('--jobs: expected a whole number above 0, got "0"');
  });
});
