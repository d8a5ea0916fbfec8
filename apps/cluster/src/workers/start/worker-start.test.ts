import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { LoadedApplication } from "../../applications/load-application.ts";
import { startExecutionWorker } from "../execution-worker.ts";
import { detectSandbox } from "../sandbox.ts";
import { Bundles } from "../testing.ts";
import { EXECUTION_WORKER, WORKERS_FOLDER } from "./worker-programs.ts";

const bundles = new Bundles();
let application: LoadedApplication;
beforeAll(async () => {
  application = await bundles.probe({ handler: '(_, { code }) => new Function("require", "return " + code)(require)' });
}, 60_000);
afterAll(() => bundles.remove());

/** The value of an expression in a fresh worker. */
function evaluate(code: string, of: LoadedApplication = application): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const worker = startExecutionWorker({
      application: of,
      sandbox: detectSandbox(),
      memoryMegabytes: 64,
      outputBytesMax: 10_000,
      onGone: (_, detail) => reject(new Error(detail)),
      onFrame(frame) {
        if (frame.kind === "finished") resolve(worker.end().then(() => frame.output.reply.body));
        if (frame.kind === "failed") resolve(worker.end().then(() => frame.detail));
      },
    });
    const context = { principal: "alice", now: 1, seed: "5eed", requestId: "request" };
    const input = { name: "a", code };
    worker.needed(false);
    worker.send({ kind: "start", execution: "one", operation: "probe", input, context, provided: [] });
  });
}

test("a worker's code has zod's core, but builds no schema of Redoubt's", () => {
  const code = readFileSync(join(WORKERS_FOLDER, EXECUTION_WORKER), "utf8");
  expect([code.includes("$ZodType"), code.includes('"ZodType')]).toEqual([true, false]);
});

test("later workers start from the code cache, and inherit nothing from earlier ones", async () => {
  const code = `[process[Symbol.for("redoubt.isFromCache")] === true, (Math.planted = (Math.planted ?? 0) + 1)]`;
  expect(await evaluate(code)).toEqual([false, 1]);
  await expect.poll(() => evaluate(code), { timeout: 50_000 }).toEqual([true, 1]);
  expect(await evaluate(code)).toEqual([true, 1]);
}, 60_000);

test("the heap limit holds for the process and its threads, although V8's flag was cleared", async () => {
  const limit = "require('node:v8').getHeapStatistics().heap_size_limit / 2 ** 20";
  const [own, ofThread] = (await evaluate(`new Promise((resolve) =>
    new (require("node:worker_threads").Worker)("require('node:worker_threads').parentPort.postMessage(${limit})", { eval: true })
      .on("message", (other) => resolve([${limit}, other])))`)) as [number, number];
  // The young generation adds up to 192 MB.
  expect(Math.max(own, ofThread)).toBeLessThanOrEqual(64 + 192);
});

test("an application with a top-level await runs once, and in the same surroundings with and without the cache", async () => {
  const seen = `[process[Symbol.for("redoubt.isFromCache")] === true, globalThis.loads, typeof process.mainModule, typeof import.meta.url]`;
  const waiting = await bundles.probe({
    handler: `((globalThis.loads = (globalThis.loads ?? 0) + 1), await import("node:path"), () => ${seen})`,
  });
  expect(await evaluate("", waiting)).toEqual([false, 1, "undefined", "string"]);
  await expect.poll(() => evaluate("", waiting), { timeout: 100_000 }).toEqual([true, 1, "undefined", "string"]);
}, 150_000);
