import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TrafficRegulator } from "@redoubt/protocol";
import { pino } from "pino";
import { expect, onTestFinished, test } from "vitest";
import { recordCodec } from "../runtime/record-codec.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import { CopiedLogs } from "./copied-logs.ts";

test("records that arrive while a standby shuts down reach neither its closed journal nor its core", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-copied-logs-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const stops: (() => Promise<void>)[] = [];
  const server = {
    environment: {},
    layout: { journal: () => join(folder, "journal") },
    log: pino({ level: "silent" }),
    onStop: (stop: () => Promise<void>) => stops.unshift(stop),
  } as unknown as ServerProcess;
  const replayed: unknown[] = [];
  const core = {
    step: ({ kind, records }: { kind: string; records: unknown[] }) => kind === "replay" && replayed.push(...records),
    checkpoint: () => ({ through: 0, parts: [Uint8Array.of(1)] }),
  } as unknown as TrafficRegulator;
  const logs = await CopiedLogs.begin(server, core, { epoch: 1, through: 0, parts: [] });

  logs.take([recordCodec.encode("in time")]);
  for (const stop of stops) await stop();
  logs.take([recordCodec.encode("too late")]);

  expect(replayed).toEqual(["in time"]);
  expect(logs.journal.records).toBe(1);
});
