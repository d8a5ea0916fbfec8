/** A worker thread of unprotected-state.ts: runs handlers on the objects it is given and returns their writes. */
import { parentPort, workerData } from "node:worker_threads";
import { contractOf } from "./http-service.ts";
import { loadHandlers } from "./unprotected-execution.ts";

export interface ThreadOrder {
  readonly id: number;
  readonly operation: string;
  readonly input: unknown;
  readonly objects: ReadonlyMap<string, unknown>;
}

const bundle = workerData as string;
const execute = await loadHandlers(bundle, contractOf(bundle));
parentPort?.on("message", async ({ id, operation, input, objects }: ThreadOrder) => {
  try {
    parentPort?.postMessage({ id, ...(await execute(operation, input, objects)) });
  } catch (error) {
    parentPort?.postMessage({ id, failure: String(error) });
  }
});
