/**
 * The thread that runs acceptance tests. It has a memory limit, no environment and no I/O. A shared counter shows the
 * host which record it is testing. This file is bundled with the application (bundle-application.ts), and the tests are
 * a separate bundle that cannot import Node's modules.
 */
import { hash } from "node:crypto";
import { readFileSync, readlinkSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { parentPort, workerData } from "node:worker_threads";
import type { AcceptanceOutcome, AcceptanceRecord, ContractJson, ReadOutcome } from "@redoubt/application/internal";
import {
  deriveRead,
  judgeStored,
  maskedDetail,
  ParsedObjects,
  prepareAcceptance,
  runAcceptance,
  useNativeSha256,
} from "@redoubt/application/internal";
import { SourcePlaces } from "./source-places.ts";
import { type PostedTest, type PostedTests, storedRecordOf } from "./test-messages/posted-tests.ts";
import { ReceivedVersions } from "./test-messages/thread-versions.ts";

export interface AcceptanceWorkerData {
  readonly directory: string;
  /** One counter: index of the record under test in its batch. */
  readonly progress: SharedArrayBuffer;
}

/** The application is loaded. */
export interface AcceptanceReady {
  /** The thread's folder in /proc. */
  readonly thread: string | undefined;
  /** It takes {@link PostedTests}. Threads of older bundles take an array of parsed records. */
  readonly keepsVersions?: true;
  /** Set by some of those older threads: a record may have its input as JSON, in `inputText`. */
  readonly readsInputText?: true;
}

useNativeSha256((text) => hash("sha256", text, "hex"));
const { directory, progress } = workerData as AcceptanceWorkerData;
const contract = JSON.parse(readFileSync(`${directory}/contract.json`, "utf8")) as ContractJson;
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

function runEach<Job>(jobs: readonly Job[], run: (job: Job) => AcceptanceOutcome): AcceptanceOutcome[] {
  return jobs.map((job, index) => {
    Atomics.store(counter, 0, index);
    return run(job);
  });
}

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

// During a rolling upgrade, a host of an older release sends parsed records.
parentPort?.on("message", (message: PostedTests | readonly AcceptanceRecord[]) =>
  parentPort?.postMessage(
    "tests" in message
      ? received.with(message.versions, () => runEach(message.tests, judge))
      : runEach(message, (record) => runAcceptance(application, record, helpers)),
  ),
);
parentPort?.postMessage({ thread: ownThread(), keepsVersions: true } satisfies AcceptanceReady);

/** The kernel's id of this thread; undefined if unavailable. */
function ownThread(): string | undefined {
  try {
    return readlinkSync("/proc/thread-self");
  } catch {
    return undefined;
  }
}
