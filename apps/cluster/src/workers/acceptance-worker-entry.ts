/**
 * The thread that runs acceptance tests. It has a memory limit, no environment and no I/O. A shared counter shows the
 * host which record it is testing. The tests come from the application's bundle, and cannot import Node's modules.
 */
import { hash } from "node:crypto";
import { readlinkSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { parentPort, workerData } from "node:worker_threads";
import type { AcceptanceOutcome, ContractJson, ReadOutcome } from "@redoubt/application/internal";
import {
  deriveRead,
  judgeStored,
  maskedDetail,
  ParsedObjects,
  prepareAcceptance,
  useNativeSha256,
} from "@redoubt/application/internal";
import { collectGarbage } from "../adapters/collect-garbage.ts";
import { SourcePlaces } from "./source-places.ts";
import { type PostedTest, type PostedTests, storedRecordOf } from "./test-messages/posted-tests.ts";
import { ReceivedVersions } from "./test-messages/thread-versions.ts";

export interface AcceptanceWorkerData {
  readonly directory: string;
  readonly contract: ContractJson;
  /** One counter: index of the record under test in its batch. */
  readonly progress: SharedArrayBuffer;
}

/** The application is loaded. */
export interface AcceptanceReady {
  /** The thread's folder in /proc. */
  readonly thread: string | undefined;
}

/** V8 collects only on allocation, so a thread would keep the heap of its busiest moment. */
const COLLECT_WHEN_IDLE_MS = 30_000;
/** Less growth is not worth a collection. */
const GROWN_BYTES = 16 * 1024 * 1024;

useNativeSha256((text) => hash("sha256", text, "hex"));
const { directory, contract, progress } = workerData as AcceptanceWorkerData;
const routines = (await import(pathToFileURL(`${directory}/acceptance.mjs`).href)) as {
  default: unknown;
  upgrades?: unknown;
};
const prepared = prepareAcceptance(contract, routines.default, routines.upgrades);
if (!prepared.ok) throw new Error("the bundle's acceptance tests do not match its contract");
const application = prepared.value;
const places = new SourcePlaces(directory);
const helpers = { framesOf: (error: Error): string => places.framesOf(error) };
const counter = new Int32Array(progress);

const received = new ReceivedVersions();
const parsed = new ParsedObjects();

function judge(posted: PostedTest): AcceptanceOutcome | ReadOutcome {
  const stored = storedRecordOf(posted, received);
  const { results, policy, quotesValues, listsDetermined } = posted;
  const determined: string[] = [];
  const onDetermined = listsDetermined ? (objects: readonly string[]) => determined.push(...objects) : undefined;
  const outcome = results
    ? deriveRead(application, { ...stored, results, policy }, parsed.parse, helpers)
    : judgeStored(application, stored, parsed.parse, { framesOf: helpers.framesOf, quotesValues, onDetermined });
  if (!outcome.pass) return { ...outcome, detail: maskedDetail(contract, stored, outcome) };
  return determined.length > 0 ? { ...outcome, determined } : outcome;
}

function judgeEach(tests: readonly PostedTest[]): AcceptanceOutcome[] {
  return tests.map((test, index) => {
    Atomics.store(counter, 0, index);
    return judge(test);
  });
}

let tidyBytes = process.memoryUsage().heapTotal;
const idle = setTimeout(async () => {
  if (process.memoryUsage().heapTotal < tidyBytes + GROWN_BYTES) return;
  await collectGarbage();
  tidyBytes = process.memoryUsage().heapTotal;
}, COLLECT_WHEN_IDLE_MS);

parentPort?.on("message", ({ versions, tests }: PostedTests) => {
  parentPort?.postMessage(received.with(versions, () => judgeEach(tests)));
  idle.refresh();
});
parentPort?.postMessage({ thread: ownThread() } satisfies AcceptanceReady);

/** The kernel's id of this thread; undefined if unavailable. */
function ownThread(): string | undefined {
  try {
    return readlinkSync("/proc/thread-self");
  } catch {
    return undefined;
  }
}
