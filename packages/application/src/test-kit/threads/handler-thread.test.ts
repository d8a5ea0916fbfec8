import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { HandlerThread } from "./handler-thread.ts";

const PROGRAM = `import { parentPort } from "node:worker_threads";
parentPort.on("message", ({ jobs }) => {
  parentPort.postMessage({ kind: "received", heapBytes: 0 });
  for (const { operation } of jobs) {
    if (operation === "exit") process.exit(1);
    while (operation === "loop");
    parentPort.postMessage({ kind: "done" });
  }
});`;

test("hung jobs cancel the rest of their own list, but not later lists", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-thread-"));
  writeFileSync(join(folder, "thread.mjs"), PROGRAM);
  const thread = new HandlerThread(join(folder, "thread.mjs"), {} as never);
  onTestFinished(async () => {
    await thread.close();
    rmSync(folder, { recursive: true });
  });
  const run = async (...operations: string[]) =>
    (
      await thread.run(
        operations.map((operation) => ({ operation, overlay: new Map() }) as never),
        { code: "" },
      )
    ).map(({ kind }) => kind);

  expect(await run("fine", "loop", "fine", "exit", "fine")).toEqual(["done", "hung", "done", "hung", "hung"]);
  expect(await run("fine", "fine")).toEqual(["done", "done"]);
});
