import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { DATA_FORMAT, PRODUCT_VERSION } from "@redoubt/shared";
import type { Command } from "commander";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { testFolder } from "../../../tooling/test/test-folder.test-support.ts";
import { buildProgram } from "./program.ts";

let folder: string;
beforeEach(() => {
  folder = testFolder();
});

interface Ran {
  readonly error: unknown;
  readonly errors: string;
  readonly output: string;
}

async function run(...args: string[]): Promise<Ran> {
  const program = buildProgram();
  let errors = "";
  let output = "";
  const capture = (command: Command): void => {
    command.configureOutput({
      writeErr: (text) => {
        errors += text;
      },
      writeOut: (text) => {
        output += text;
      },
    });
    for (const child of command.commands) capture(child);
  };
  capture(program);
  try {
    await program.parseAsync(args, { from: "user" });
    return { error: undefined, errors, output };
  } catch (error) {
    return { error, errors, output };
  }
}

function leaves(command: Command, path: string[] = []): string[][] {
  const own = command.commands.filter((child) => child.name() !== "help");
  return own.length === 0 ? [path] : own.flatMap((child) => leaves(child, [...path, child.name()]));
}

describe("every command", () => {
  test.each(leaves(buildProgram()).map((path) => [path.join(" "), path]))("%s has help", async (name, path) => {
    const { output } = await run(...path, "--help");
    expect(output).toContain(`Usage: redoubt ${name}`);
    expect(output.split("\n").filter((line) => line.trim() !== "").length).toBeGreaterThan(3);
  });
});

test("the help groups the commands, and `help` may stand anywhere", async () => {
  const { output } = await run("--help");
  expect(output).toMatch(/\nCluster:\n {2}node /);
  expect(output).not.toMatch(/^(Commands:| {2}(nodes|hosts) )/m);
  for (const line of ["help block remove", "block help remove", "block remove --help"])
    expect((await run(...line.split(" "))).output).toContain("Usage: redoubt block remove");
});

describe("invalid usage is reported with the valid alternatives", () => {
  test.each([
    [["up", "--profil", "basic"], "unknown option '--profil'", "(Did you mean --profile?)"],
    [["statsu"], "unknown command 'statsu'", "(Did you mean status?)"],
    [["block", "blok", "x"], "unknown command 'blok'", "remove"],
    [["status", "--data", ""], "--data", "a folder expected"],
    [["up", "--port-base", "many"], "--port-base", "a whole number from 0 expected"],
    [["up", "--degree", "5"], "--degree", "component=N expected"],
    [["degree", "apply", "servers"], "component", "one of traffic-regulator"],
    [["degree", "apply", "state-replica", "--faults", "-1"], "--faults", "a whole number from 0 expected"],
    [["request", "list", "L2", "--limit", "all"], "--limit", "a whole number from 1 expected"],
    [["request", "list", "L4"], "log", "Allowed choices are L1, L2, L3"],
    [["test", "drill", "Z9"], "name", "one or more of A1, A2, A3"],
    [["test", "simulate", "--seeds", "0"], "--seeds", "a whole number from 1 expected"],
    [["state", "show"], "missing required argument", "object"],
    [["state", "show", "account/1", "--limit", "201"], "--limit", "a whole number from 1 to 200 expected"],
    [["state", "list", "--since", "yesterday"], "--since", "a time with its zone"],
    [["state", "list", "--until", "2026-03-01T12:00"], "--until", "a time with its zone"],
    [["state", "placement", "--all"], "unknown option '--all'", "--help"],
    [["state", "master", "lsit"], "unknown command 'lsit'", "(Did you mean list?)"],
    [["client", "add"], "missing required argument", "name"],
    [["request", "show", "all"], "requestId", "64 hex digits, or the first 6 or more"],
    [["quarantine", "release", "12"], "requestId", "64 hex digits, or the first 6 or more"],
    [["state", "list", "--request", "newest"], "--request", "64 hex digits, or the first 6 or more"],
  ])("%j", async (args, wrong, right) => {
    const { error, errors } = await run(...args);
    expect(error).toMatchObject({ name: "CommanderError" });
    expect((error as { exitCode: number }).exitCode).not.toBe(0);
    expect(errors).toContain(wrong);
    expect(errors).toContain(right);
  });

  test.each([
    [["state", "list", "account/", "--server", "execution-server-1"], "a prefix and --after list objects"],
    [["state", "list", "--before", "1.2.3"], "--before requires"],
    [["alert", "subscription", "add", "slack", "https://127.0.0.1/services/T/B/X"], "pass it with --address-file"],
    [["alert", "subscription", "add", "webhook", "https://ada:secret@127.0.0.1/"], "pass it with --address-file"],
    [["alert", "subscription", "add", "email"], "specify an address"],
    [["alert", "subscription", "add", "slack", "--address-file", "/dev/null"], "--address-file: the file is empty"],
    [["alert", "subscription", "edit", "1"], "specify an address, --address-file, --severity"],
    [
      ["alert", "channel", "email", "localhost", "--from", "a@b", "--password-file", "x"],
      "--password-file requires --user",
    ],
    [
      ["alert", "channel", "xmpp", "a@localhost", "--password-file", "secret"],
      "--password-file: cannot be read (ENOENT)",
    ],
    [["alert", "channel", "sms", "https://ada:secret@127.0.0.1/", "--body-file", "x"], "pass it with --url-file"],
    [["alert", "heartbeat", "set"], "exactly one of a URL and --url-file"],
    [["alert", "silence", "add", "--reason", "test"], "exactly one of a subject and --all"],
    [["alert", "silence", "add", "node-1", "--all", "--reason", "test"], "exactly one of a subject and --all"],
    [["degree", "plan", "execution-server"], "exactly one of --faults N and --count N"],
    [
      ["degree", "apply", "execution-server", "--faults", "1", "--count", "3"],
      "exactly one of --faults N and --count N",
    ],
  ])("%j", async (args, wrong) => {
    const { error } = await run(...args, "--data", folder);
    expect(error).toMatchObject({ exitCode: 2 });
    expect((error as Error).message).toContain(wrong);
  });

  test("an invalid environment", async () => {
    vi.stubEnv("REDOUBT_ADMIN_EMAIL", "nobody");
    const failure = await run("status").catch((error: unknown) => error);
    vi.unstubAllEnvs();
    expect(failure).toMatchObject({ exitCode: 2, message: "REDOUBT_ADMIN_EMAIL must be an e-mail address" });
  });

  test("a stopped cluster is not reported as missing", async () => {
    writeFileSync(join(folder, "cluster.json"), "{}");
    const { error } = await run("status", "--data", folder);
    expect(error).toMatchObject({ exitCode: 1 });
    expect((error as Error).message).toContain("is not running; start it with: redoubt up --data");
  });

  test("a folder no cluster has run on, with how to start one", async () => {
    const { error } = await run("status", "--data", folder);
    expect(error).toMatchObject({ exitCode: 1 });
    expect((error as Error).message).toContain("redoubt up --data");
  });
});

test("--version prints the version alone on standard output, and the data format on standard error", async () => {
  const written = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, "write").mockReturnValue(true));
  const { error } = await run("--version");
  const texts = written.map(({ mock }) => mock.calls.map(([text]) => text).join(""));
  for (const spy of written) spy.mockRestore();
  expect(error).toMatchObject({ exitCode: 0 });
  expect(texts).toEqual([`${PRODUCT_VERSION}\n`, `data format ${DATA_FORMAT}\n`]);
});
