/**
 * An application's objects in memory, and its handlers. Without threads, handlers run inline, which is fastest for
 * short ones; CPU-bound handlers get one thread per core.
 */
import { Worker } from "node:worker_threads";
import { type ContractJson, evaluateAccess } from "@redoubt/application/internal";
import { type Execute, type Executed, loadHandlers } from "./unprotected-execution.ts";

export async function openState(
  bundle: string,
  contract: ContractJson,
  threads: number,
): Promise<(operation: string, input: unknown) => Promise<Executed>> {
  const state = new Map<string, unknown>(contract.genesis.map(({ object, value }) => [object, value]));
  const execute =
    threads > 0 ? inTurn(contract, state, inThreads(bundle, threads)) : await loadHandlers(bundle, contract);
  return async (operation, input) => {
    const executed = await execute(operation, input, state);
    for (const [object, value] of executed.writes) state.set(object, value);
    return executed;
  };
}

/** Each request to the thread with the fewest. */
function inThreads(bundle: string, count: number): Execute {
  const waiting = new Map<number, { resolve(executed: Executed): void; reject(error: Error): void }>();
  const workers = Array.from({ length: count }, () => {
    const worker = new Worker(new URL(import.meta.resolve("./unprotected-thread.js")), { workerData: bundle });
    const entry = { worker, underWay: 0 };
    worker.on("message", ({ id, failure, ...executed }: Executed & { id: number; failure?: string }) => {
      entry.underWay--;
      if (failure === undefined) waiting.get(id)?.resolve(executed);
      else waiting.get(id)?.reject(new Error(failure));
      waiting.delete(id);
    });
    return entry;
  });
  let last = 0;
  return (operation, input, objects) =>
    new Promise((resolve, reject) => {
      const free = workers.reduce((least, entry) => (entry.underWay < least.underWay ? entry : least));
      free.underWay++;
      const id = ++last;
      waiting.set(id, { resolve, reject });
      free.worker.postMessage({ id, operation, input, objects });
    });
}

/** Requests that touch the same object follow each other; each gets the objects it names. */
function inTurn(contract: ContractJson, state: Map<string, unknown>, execute: Execute): Execute {
  const tails = new Map<string, Promise<unknown>>();
  return (operation, input) => {
    const access = evaluateAccess(contract, operation, input);
    const names = access.ok ? access.value.map(({ object }) => object) : [];
    const executed = Promise.all(names.map((name) => tails.get(name))).then(async () => {
      const done = await execute(operation, input, new Map(names.map((name) => [name, state.get(name)])));
      for (const [object, value] of done.writes) state.set(object, value);
      return done;
    });
    const tail = executed.catch(() => undefined);
    for (const name of names) tails.set(name, tail);
    return executed;
  };
}
