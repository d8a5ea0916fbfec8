import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Detector, type DetectorReport, FINDINGS_PER_REPORT_MAX } from "@redoubt/shared";
import { afterEach, beforeEach, expect, test } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { waitUntil } from "../testing/wait.ts";
import { DetectorFeeds } from "./detector-feeds.ts";
import { createLineReader } from "./formats.ts";

let folder: string;
let feeds: DetectorFeeds;

beforeEach(() => {
  folder = testFolder();
  feeds = new DetectorFeeds(folder, () => undefined);
});
afterEach(() => {
  feeds.close();
});

const report = (): DetectorReport | undefined => feeds.reports[0];
const isLookedAt = () => waitUntil(() => report()?.problem !== "it has not been opened yet", "the first look");
const follow = (detector: Detector, file: string) => feeds.follow([{ feedId: "1", node: "node-1", detector, file }]);
const alert = (name: string) =>
  `{"event_type":"alert","src_ip":"192.0.2.1","dest_ip":"192.0.2.2","alert":{"signature":"${name}","signature_id":1,"severity":1}}\n`;

test("findings are reported until acknowledged, even across restarts, and newer ones follow", async () => {
  const file = join(folder, "eve.json");
  writeFileSync(file, "");
  follow("suricata", file);
  await isLookedAt();
  appendFileSync(file, alert("one") + alert("one"));
  await waitUntil(() => report()?.found !== undefined, "the finding");
  const told = report()?.found;
  expect(told?.findings).toMatchObject([{ severity: "warning", count: 2 }]);
  appendFileSync(file, alert("two"));
  await waitUntil(() => report()?.lines === 3, "the next");
  feeds.close();
  feeds = new DetectorFeeds(folder, () => undefined);
  follow("suricata", file);
  expect(report()?.found).toEqual(told);
  feeds.taken("1", (told?.number ?? 0) + 1);
  expect(report()?.found, "another one was taken").toEqual(told);
  feeds.taken("1", told?.number ?? 0);
  await waitUntil(() => report()?.found !== undefined, "the next finding");
  expect(report()?.found?.findings).toMatchObject([{ text: expect.stringContaining("two"), count: 1 }]);
});

test("in a flood, a limited number of distinct findings is kept and the rest are counted", async () => {
  const file = join(folder, "eve.json");
  follow("suricata", file);
  await isLookedAt();
  writeFileSync(file, Array.from({ length: 100 }, (_, number) => alert(`rule ${number}`)).join(""));
  await waitUntil(() => report()?.found !== undefined, "the findings");
  expect(report()?.found).toMatchObject({ findings: { length: FINDINGS_PER_REPORT_MAX }, more: 80 });
  feeds.follow([]);
  expect(feeds.reports).toEqual([]);
});

test("lines that are not understood are counted, and the last one is shown without tokens", async () => {
  const file = join(folder, "aide.log");
  follow("aide", file);
  await isLookedAt();
  writeFileSync(file, `Summary:\nwhat is this\npassword ${"x".repeat(32)} here\n`);
  await waitUntil(() => report()?.lines === 3, "the lines");
  expect(report()).toMatchObject({ unreadable: 2, lastUnreadable: "password … here", found: undefined });
});

test("a file that was deleted is a problem, also after a restart, until it is back", async () => {
  const file = join(folder, "eve.json");
  writeFileSync(file, "");
  follow("suricata", file);
  await isLookedAt();
  rmSync(file);
  await waitUntil(() => report()?.problem === "the file no longer exists", "the problem");
  feeds.close();
  feeds = new DetectorFeeds(folder, () => undefined);
  follow("suricata", file);
  await isLookedAt();
  expect(report()?.problem).toBe("the file no longer exists");
  writeFileSync(file, alert("one"));
  await waitUntil(() => report()?.problem === null && report()?.lines === 1, "the new file");
});

const hasAide = spawnSync("aide", ["--version"]).status === 0;

test("AIDE itself finds a changed file", async ({ skip }) => {
  skip(!hasAide, "AIDE is not installed (apt install aide)");
  const [watched, file, config] = ["watched", "report", "aide.conf"].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  mkdirSync(watched);
  writeFileSync(join(watched, "kept"), "as it was");
  const urls = `database_in=file:${folder}/old\ndatabase_out=file:${folder}/new\nreport_url=file:${file}`;
  writeFileSync(config, `${urls}\n${watched} sha256+s\n`);
  execFileSync("aide", ["--config", config, "--init"]);
  execFileSync("mv", [`${folder}/new`, `${folder}/old`]);
  follow("aide", file);
  await isLookedAt();
  appendFileSync(join(watched, "kept"), " not");
  expect(spawnSync("aide", ["--config", config, "--check"]).status, "changed files").toBe(4);
  await waitUntil(() => report()?.found !== undefined, "the finding");
  expect(report()?.found?.findings).toEqual([
    { severity: "warning", text: `changed file ${join(watched, "kept")}`, count: 1 },
  ]);
});

const LEVELS = ["minimal", "summary", "database_attributes", "list_entries", "added_removed_entries"];

test("every form of AIDE's own report is understood", ({ skip }) => {
  skip(!hasAide, "AIDE is not installed (apt install aide)");
  const [watched, config] = [join(folder, "watched"), join(folder, "aide.conf")];
  const rules = `database_in=file:${folder}/db\ndatabase_out=file:${folder}/db\n${watched}/ p+s+sha256+ftype\n`;
  mkdirSync(watched);
  for (const name of ["edited", "gone"]) writeFileSync(join(watched, name), name);
  writeFileSync(config, rules);
  const read = (action: string) => {
    const lines = spawnSync("aide", ["--config", config, action], { encoding: "utf8" }).stdout.split("\n");
    const reader = createLineReader("aide");
    const results = lines.filter((line) => line !== "").map((line) => [line, reader(line)] as const);
    return results.flatMap(([line, result]) => (result === "unreadable" ? `? ${line}` : (result?.text ?? []))).sort();
  };
  expect(read("--init")).toEqual([]);
  expect(read("--check")).toEqual([]);
  rmSync(join(watched, "gone"));
  for (const name of ["edited", "new one"]) appendFileSync(join(watched, name), "more");
  const listed = [`changed file ${watched}/edited`, `new file ${watched}/new one`, `removed file ${watched}/gone`];
  const unlisted = ["differences found, but the report does not list the files"];
  for (const format of ["plain", "json"])
    for (const [index, level] of LEVELS.entries())
      for (const flags of [0, 1, 2, 3]) {
        const options = `report_format=${format}\nreport_level=${level}\nreport_grouped=${flags > 1}\nreport_summarize_changes=${flags % 2 === 1}\n`;
        writeFileSync(config, options + rules);
        expect(read("--check"), options).toEqual(index < 3 ? unlisted : listed);
      }
});
