/** What an author sees of a handler in a real, confined worker: its console output and the source lines of its errors. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { createLogger } from "../adapters/logging/index.ts";
import { ApplicationOutput } from "../execution-server/application-output.ts";
import { OUTPUT_LENGTH_MAX, OUTPUTS_PER_SECOND_MAX, OutputBudget } from "./console-output.ts";
import type { WorkerOutput } from "./execution-frames.ts";
import { createExecutionPool, type ExecutionPool } from "./execution-pool.ts";
import { Bundles } from "./testing.ts";

/** Its first line is line 1 of execution.ts. */
const HANDLER = `(console.log("loading"), async (transaction: any, { code }: { code: string }) => {
  interface Removed {
    readonly byTheCompiler: true;
  }
  const nameOf = (thing: any): string => thing.name;
  if (code === "throw") return nameOf(await transaction.get("thing/a"));
  if (code === "log") console.log("%s has", "ada", { credits: 3 }), console.error(new Error("noted"));
  if (code === "many") for (let at = 0; at < 2049; at++) transaction.set("thing/" + at, 1);
  if (code === "hang") for (console.log("before the loop"); ; );
  return null;
})`;

const bundles = new Bundles();
const outputs: WorkerOutput[] = [];
let pool: ExecutionPool;
let onEnd: (ending: string) => void = () => {};

beforeAll(async () => {
  pool = createExecutionPool({
    application: await bundles.probe({ handler: HANDLER }),
    workers: 1,
    handlers: {
      onRead: (execution, object) => pool.provide(execution, object, null),
      onFinished: () => onEnd("finished"),
      onFailed: (_execution, reason, detail) => onEnd(`${reason}: ${detail}`),
      onOutput: (output) => outputs.push(output),
    },
  });
}, 60_000);
afterAll(async () => {
  await pool.close();
  bundles.remove();
});

const run = (code: string, deadlineMs = 10_000): Promise<string> =>
  new Promise((resolve) => {
    onEnd = resolve;
    const context = { principal: "alice", now: 0, seed: "5eed", requestId: code };
    pool.start({ execution: code, operation: "probe", input: { name: "a", code }, context, provided: {}, deadlineMs });
  });
const outputsOf = (code: string | null): WorkerOutput[] => outputs.filter(({ requestId }) => requestId === code);

test("an error names the source file and line of each frame", { timeout: 30_000 }, async () => {
  expect(await run("throw")).toMatch(
    /^thrown: TypeError: .*'name'\)\n {2}at nameOf \(execution\.ts:5:\d+\)\n {2}at .*execution\.ts:6:\d+\)?$/,
  );
});

test("console output arrives formatted, with its request, also from while the application is loaded", async () => {
  expect(await run("log")).toBe("finished");
  expect(outputsOf("log")).toMatchObject([
    { operation: "probe", number: 1, text: "ada has { credits: 3 }" },
    { operation: "probe", number: 2, text: expect.stringMatching(/^Error: noted\n.*execution\.ts:7:/) },
  ]);
  expect(outputsOf(null)[0]).toMatchObject({ operation: null, text: "loading" });
});

test("too many objects are a limit, not an error of the handler", async () => {
  expect(await run("many")).toBe("oversize: more than 2048 objects read or written");
});

test("what a handler logged before it hung is not lost", { timeout: 30_000 }, async () => {
  expect(await run("hang", 200)).toMatch(/^(timeout|cpu):/);
  expect(outputsOf("hang")).toMatchObject([{ text: "before the loop" }]);
});

test("a flood is cut off with a notice, and the next second starts afresh", () => {
  const budget = new OutputBudget();
  const passed = Array.from({ length: 1_000 }, () => budget.take("line", 999)).filter((text) => text !== undefined);
  expect(passed).toHaveLength(OUTPUTS_PER_SECOND_MAX + 1);
  expect(passed.at(-1)).toContain("dropped");
  expect(budget.take("x".repeat(100_000), 1_999)).toHaveLength(OUTPUT_LENGTH_MAX);
});

test("output stays one field of one log entry, without terminal escapes", () => {
  const lines: string[] = [];
  const log = createLogger({ name: "test", level: "info", stream: { write: (line) => void lines.push(line) } });
  const text = '\u001b[2J"}\n{"level":"fatal"}';
  new ApplicationOutput(log).write({ operation: "probe", requestId: "r", number: 1, text });
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { level: "info", msg: "application output", text: '‹U+001B›[2J"}\n{"level":"fatal"}' },
  ]);
});
