import fs, { openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Writable } from "node:stream";
import { describe, expect, it, vi } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { createLogger } from "./index.ts";
import { linesTo } from "./logger.ts";

function collect() {
  const lines: Record<string, unknown>[] = [];
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      lines.push(JSON.parse(chunk.toString()) as Record<string, unknown>);
      done();
    },
  });
  return { lines, stream };
}

describe("createLogger", () => {
  it("writes one line of JSON with level, time, process and fields, at once", () => {
    const { lines, stream } = collect();
    const log = createLogger({
      name: "state-replica-1",
      level: "info",
      fields: { component: "state-replica" },
      stream,
    });
    log.warn({ peer: "state-replica-2" }, "link closed");
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatchObject({
      level: "warn",
      name: "state-replica-1",
      component: "state-replica",
      pid: process.pid,
      peer: "state-replica-2",
      msg: "link closed",
    });
    expect(String(lines[0]?.time)).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/);
  });

  it("continues while the disk is full, and writes the pending lines when there is space", () => {
    const folder = testFolder();
    const file = openSync(join(folder, "log"), "a");
    const full = vi.spyOn(fs, "writeSync").mockImplementation(() => {
      throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
    });
    try {
      const log = createLogger({ name: "x", level: "info", stream: linesTo(file) });
      for (let line = 0; line < 2_000; line++) log.info({ line }, "while the disk is full");
      full.mockRestore();
      log.info("there is room");
      const lines = readFileSync(join(folder, "log"), "utf8").trimEnd().split("\n");
      expect(JSON.parse(lines[0] ?? "")).toMatchObject({ line: 0 });
      expect(JSON.parse(lines.at(-1) ?? "")).toMatchObject({ msg: "there is room" });
      expect(lines.length).toBeLessThan(1_000);
    } finally {
      full.mockRestore();
      fs.closeSync(file);
    }
  });

  it("leaves out what is below its level", () => {
    const { lines, stream } = collect();
    const log = createLogger({ name: "x", level: "warn", stream });
    log.info("not written");
    log.debug("not written");
    log.error("written");
    expect(lines.map(({ msg }) => msg)).toEqual(["written"]);
  });

  it("redacts secrets by field name", () => {
    const { lines, stream } = collect();
    const log = createLogger({ name: "x", level: "info", stream });
    log.info({ key: "k1", request: { authorization: "Bearer k2", path: "/v1" } }, "request");
    expect(lines[0]).toMatchObject({ key: "(secret)", request: { authorization: "(secret)", path: "/v1" } });
    expect(JSON.stringify(lines)).not.toMatch(/k1|k2/);
  });

  it("writes a repeated line once, and its repeat count after a minute", () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "performance", "Date"] });
    try {
      const { lines, stream } = collect();
      const log = createLogger({ name: "x", level: "info", stream });
      const refuse = (peer: string): void => log.warn({ peer, reason: "its certificate has ended" }, "link violation");
      for (let second = 0; second < 150; second++) {
        refuse("node-1");
        if (second === 10) refuse("node-2");
        vi.advanceTimersByTime(1_000);
      }
      expect(lines.map(({ peer, repeated }) => [peer, repeated])).toEqual([
        ["node-1", undefined],
        ["node-2", undefined],
        ["node-1", 59],
        ["node-1", 60],
      ]);
      expect(lines[2]).toMatchObject({ level: "warn", msg: "link violation", reason: "its certificate has ended" });
    } finally {
      vi.useRealTimers();
    }
  });
});
