import { tmpdir } from "node:os";
import type { ServerReport } from "@redoubt/shared";
import { expect, test } from "vitest";
import { ProcessorReader } from "../adapters/supervisor/index.ts";
import { FiguresReader } from "./figures.ts";

test("a periodic reading reports the resource usage of the host and its servers", () => {
  const reader = new FiguresReader(tmpdir(), new ProcessorReader());
  for (const lateMs of [0, 30, 2]) reader.beat(lateMs);
  const running = { server: "state-replica-1", pid: process.pid } as ServerReport;
  const ended = { server: "state-replica-2", pid: null } as ServerReport;
  const figures = reader.readIfDue(1_030, [running, ended]);
  expect(figures?.lagMs).toBe(30);
  expect(figures?.servers.map(({ server }) => server)).toEqual(["state-replica-1"]);
  const amounts = [figures?.busyMs, figures?.idleMs, figures?.diskUsedBytes, figures?.servers[0]?.usedMs];
  for (const amount of amounts) expect(amount).toBeGreaterThan(0);
  // Any Node.js process uses more memory than this.
  expect(figures?.servers[0]?.memoryBytes).toBeGreaterThan(2 ** 24);
  expect(reader.readIfDue(21_000, [running])).toBeUndefined();
  expect(reader.readIfDue(21_030, [running])?.lagMs).toBe(0);
});
