export * from "./acceptance-worker.ts";
export { OutputBudget } from "./console-output.ts";
export * from "./execution-frames.ts";
export * from "./execution-pool.ts";
export * from "./sandbox.ts";
