/**
 * Runs application code outside the trusted processes: handlers in sandboxed worker processes, and acceptance tests in
 * a thread that can be killed.
 */
export * from "./acceptance-worker.ts";
export { OutputBudget } from "./console-output.ts";
export * from "./execution-frames.ts";
export * from "./execution-pool.ts";
export { createWorkerWithFormerTests } from "./former-tests.ts";
export * from "./sandbox.ts";
