/**
 * The thread that runs acceptance tests. It has a memory limit, no environment and no I/O. A shared counter shows the
 * host which record it is testing. This file is bundled with the application (bundle-application.ts), and the tests are
 * a separate bundle that cannot import Node's modules.
 */
import { readFileSync, readlinkSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { parentPort, workerData } from "node:worker_threads";
import type { AcceptanceOutcome, AcceptanceRecord, ContractJson } from "@redoubt/application";
import { prepareAcceptance, runAcceptance } from "@redoubt/application";
import { SourcePlaces } from "./source-places.ts";

export interface AcceptanceWorkerData {
  readonly directory: string;
  /** One counter: index of the record under test in its batch. */
  readonly progress: SharedArrayBuffer;
}

/** The application is loaded. */
export interface AcceptanceReady {
  /** The thread's folder in /proc. */
  readonly thread: string | undefined;
  /** Absent in older bundles, whose threads need the input as a value. */
  readonly readsInputText?: true;
}

/** With `inputText`, the input is that JSON text. */
export type PostedRecord = AcceptanceRecord & { readonly inputText?: string };

const { directory, progress } = workerData as AcceptanceWorkerData;
const contract = JSON.parse(readFileSync(`${directory}/contract.json`, "utf8")) as ContractJson;
const routines = (await import(pathToFileURL(`${directory}/acceptance.mjs`).href)) as {
  default: unknown;
  upgrades?: unknown;
};
const application = prepareAcceptance(contract, routines.default, routines.upgrades);
if (!application.ok) throw new Error("the bundle's acceptance tests do not match its contract");
const tests = application.value;
const places = new SourcePlaces(directory);
const helpers = { framesOf: (error: Error): string => places.framesOf(error) };
const counter = new Int32Array(progress);

parentPort?.on("message", (records: readonly PostedRecord[]) => {
  const outcomes: AcceptanceOutcome[] = [];
  for (const [index, record] of records.entries()) {
    Atomics.store(counter, 0, index);
    const { inputText } = record;
    const parsed = inputText === undefined ? record : { ...record, input: JSON.parse(inputText) as unknown };
    outcomes.push(runAcceptance(tests, parsed, helpers));
  }
  parentPort?.postMessage(outcomes);
});
parentPort?.postMessage({ thread: ownThread(), readsInputText: true } satisfies AcceptanceReady);

/** The kernel's id of this thread; undefined if unavailable. */
function ownThread(): string | undefined {
  try {
    return readlinkSync("/proc/thread-self");
  } catch {
    return undefined;
  }
}
