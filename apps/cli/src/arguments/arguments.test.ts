/** What the commands receive for the arguments that people type. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { expect, test } from "vitest";
import { testFolder } from "../../../../tooling/test/test-folder.test-support.ts";
import { buildProgram } from "../program.ts";

const all = (command: Command): Command[] => [command, ...command.commands.flatMap(all)];

/** Parses without running the command; returns its name, arguments and options. */
async function parse(...args: string[]): Promise<Record<string, unknown>> {
  const program = buildProgram();
  let received = {};
  for (const command of all(program)) {
    command.configureOutput({ writeErr: () => undefined });
    if (command.commands.length > 0) continue;
    command.action(() => {
      received = { command: command.name(), args: command.args, ...command.opts() };
    });
  }
  await program.parseAsync(args, { from: "user" });
  return received;
}

test.each([
  ["--data X --json status", { command: "status" }],
  ["--json --data=X state show account/1", { command: "show", args: ["account/1"] }],
  ["state --data X --json list --last", { command: "list", last: true }],
  ["--data X --json -- block remove -x", { command: "remove", args: ["-x"] }],
  ["--data X --json app deploy shop", { wait: true }],
  ["--data X --json app deploy shop --no-wait", { wait: false }],
  ["--data X --json up --setting blockMs=6h", { setting: { blockMs: "21600000" } }],
  ["--data X --json block", { command: "list" }],
  ["--data Y --json client add --data X -- --json", { command: "add", args: ["--json"] }],
])("redoubt %s", async (line, expected) => {
  expect(await parse(...line.split(" "))).toMatchObject({ ...expected, data: "X", json: true });
});

test("a misspelt command after --data is reported as one", async () => {
  await expect(parse("--data", "X", "statsu")).rejects.toThrow("unknown command 'statsu'");
});

test.each(["audit list", "audit export", "state list"])("%s takes dates, and no ambiguous ones", async (line) => {
  const words = line.split(" ");
  expect(await parse(...words, "--since", "2026-12-25", "--until", "2026-12-25")).toMatchObject({
    since: "2026-12-25T00:00:00.000Z",
    until: "2026-12-26T00:00:00.000Z",
  });
  await expect(parse(...words, "--since", "01/02/2026Z")).rejects.toThrow("--since");
});

test.each(["utf8", "utf16le"] as const)("a file in %s may have a byte-order mark", async (encoding) => {
  const folder = testFolder();
  writeFileSync(join(folder, "head.json"), '\ufeff{"number":7}', encoding);
  expect(await parse("audit", "verify", "--head", join(folder, "head.json"))).toMatchObject({ head: { number: 7 } });
});

test.each([
  ["confirm", "confirmed"],
  ["release", "released"],
  ["reopen", "reopened"],
])("the default reason of quarantine %s says %s", async (verb, past) => {
  expect(await parse("quarantine", verb, "42bfef")).toMatchObject({ reason: `${past} from the command line` });
});

test.each([
  ["backup schedule --every 1h --folder gs://bucket/x", "--folder: expected a local path or s3://BUCKET/PATH"],
  ["backup https://ann:hush@localhost/x", "file: expected a local path or s3://BUCKET/PATH"],
  ["restore s3://ann:hush@bucket/x", "file: expected s3://BUCKET/PATH"],
  ["backup s3://bucket/x?versionId=1", "file: expected s3://BUCKET/PATH"],
  ["restore s3://bucket/x?versionId=", "file: expected s3://BUCKET/PATH"],
  ["backup verify s3:/bucket/x", "file: expected s3://BUCKET/PATH"],
  ["backup x --key-file s3://bucket/key", "--key-file: expected a local path"],
  ["restore x --data s3://bucket/x", "--data: expected a local path"],
  ["history retention set --archive s3://bucket/x", "--archive: expected a local path"],
  ["data export s3://bucket/x", "file: expected a local path"],
  ["new file:///tmp/x", "folder: expected a local path"],
])("redoubt %s does not take the URL for a path", async (line, message) => {
  const error = await parse(...line.split(" ")).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ exitCode: 2, message: expect.stringContaining(message) });
  expect(String(error)).not.toContain("hush");
});

test("a backup's folder may be in a bucket, or have a colon in its name", async () => {
  const folderOf = async (text: string) => (await parse("backup", "schedule", "--folder", text)).folder;
  expect([await folderOf("s3://bucket/x"), await folderOf("/mnt/a:/b")]).toEqual(["s3://bucket/x", "/mnt/a:/b"]);
});
