import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { CallMessage, CallReplyMessage } from "@redoubt/shared";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { z } from "zod";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { serveFiles } from "../../../node-agent/served-files.ts";
import { CALL_BYTES_MAX, Calls, OPEN_CALLS_MAX } from "../../../runtime/calls/calls.ts";
import { PIECE_BYTES } from "../../../runtime/calls/file-operations.ts";
import { defineOperation } from "../../../runtime/calls/operation.ts";
import { decodeMessage, encodeMessage } from "../../../runtime/wire.ts";
import { Agents } from "./agents.ts";

type Message = CallMessage | CallReplyMessage;

const scratch = useScratch();
let agents: Agents;
let agent: Calls;
/** Messages for which this holds are kept in `held` instead of being delivered. */
let isHeld: (message: Message) => boolean;
let held: Message[];

function carry(message: Message, deliver: (message: Message) => void): void {
  const decoded = decodeMessage(Buffer.from(encodeMessage(message)), "node-agent", "configuration-manager");
  if (!decoded.ok) throw new Error(decoded.reason);
  if (isHeld(message)) held.push(message);
  else deliver(decoded.message as Message);
}

beforeEach(() => {
  isHeld = () => false;
  held = [];
  agents = new Agents({
    send: (_to, sent) => carry(sent, (got) => agent.take("manager", got)),
    clockOffsetMs: () => 0,
  });
  agent = new Calls({ send: (_to, sent) => carry(sent, (got) => agents.take("host-b", got)) });
  serveFiles(agent, scratch.path);
});
afterEach(() => {
  vi.useRealTimers();
});

describe("a call to an agent", () => {
  const count = defineOperation("count", z.null(), z.number());
  let runs: number;
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"] });
    runs = 0;
    agent.answer(count, () => ++runs);
  });

  test("runs once although its reply was lost", async () => {
    isHeld = ({ kind }) => kind === "callReply" && held.length < 2;
    const answer = agents.ask("host-b", count, null);
    await vi.advanceTimersByTimeAsync(2_500);
    expect([await answer, runs, held.length]).toEqual([1, 1, 2]);
  });

  test("does not run when it arrives after the caller has given up", async () => {
    isHeld = () => true;
    const answer = agents.ask("host-b", count, null, { timeoutMs: 3_000 }).catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(6_000);
    expect(await answer).toMatchObject({ reason: "timeout", message: "host-b did not answer in 3 s" });
    for (const message of [...held]) agent.take("manager", message);
    expect(runs).toBe(0);
  });

  test("ignores a reply from another node", async () => {
    isHeld = ({ kind }) => kind === "callReply";
    const answer = agents.ask("host-b", count, null, { timeoutMs: 500 }).catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(0);
    agents.take("host-c", held[0] as Message);
    await vi.advanceTimersByTimeAsync(500);
    expect(await answer).toMatchObject({ reason: "timeout" });
  });

  test("is bounded in size and in number", async () => {
    const echo = defineOperation("echo", z.string(), z.string());
    await expect(agents.ask("host-b", echo, "x".repeat(CALL_BYTES_MAX))).rejects.toThrow("exceed a call's");
    isHeld = () => true;
    for (let open = 0; open < OPEN_CALLS_MAX; open++) agents.ask("host-b", count, null).catch(() => undefined);
    await expect(agents.ask("host-b", count, null)).rejects.toMatchObject({ reason: "busy" });
  });

  test("fails with the cause if the operation is unknown or the reply is invalid", async () => {
    await expect(agents.ask("host-b", defineOperation("other", z.null(), z.null()), null)).rejects.toThrow(
      "host-b: its version of Redoubt has no operation other",
    );
    await expect(agents.ask("host-b", defineOperation("count", z.null(), z.string()), null)).rejects.toThrow(
      "the reply to count is invalid",
    );
  });
});

describe("files", () => {
  test.each([0, PIECE_BYTES, 2 * PIECE_BYTES + 5])("of %i bytes go to a node and back", async (size) => {
    const content = randomBytes(size);
    const [source, copy] = [join(scratch.path, "source"), join(scratch.path, "copy")];
    writeFileSync(source, content);
    await agents.upload("host-b", source, "transfers/a/b");
    expect(await agents.list("host-b", "transfers")).toEqual([{ path: "a/b", bytes: size }]);
    expect(await agents.download("host-b", "transfers/a/b", copy, { bytesMax: size })).toMatchObject({ bytes: size });
    expect(readFileSync(copy).equals(content)).toBe(true);
    await agents.remove("host-b", "transfers/a");
    expect(await agents.list("host-b", "transfers/a")).toEqual([]);
  });

  test("that are too large or outside the served folders are refused, and leave nothing behind", async () => {
    for (const folder of ["secrets", "logs"]) mkdirSync(join(scratch.path, folder));
    const [secret, copy] = [join(scratch.path, "secrets", "key"), join(scratch.path, "copy")];
    writeFileSync(secret, "secret");
    writeFileSync(join(scratch.path, "logs", "long"), "x".repeat(11));
    symlinkSync(join(scratch.path, "secrets"), join(scratch.path, "logs", "link"));
    const download = (path: string) => agents.download("host-b", path, copy, { bytesMax: 10 });
    for (const path of ["secrets/key", "logs/../secrets/key", "logs/link/key", secret])
      await expect(download(path)).rejects.toThrow("is outside");
    await expect(download("logs/long")).rejects.toThrow("more than the limit of 10");
    await expect(agents.upload("host-b", secret, "logs/new")).rejects.toThrow("is outside transfers/");
    await expect(agents.remove("host-b", "secrets")).rejects.toThrow("is outside");
    expect([existsSync(copy), existsSync(`${copy}.part`)]).toEqual([false, false]);
  });
});
