/**
 * Runs acceptance tests for a core, in a replica or an acceptance test server. It turns the core's `test` effect into a
 * record for the acceptance worker, and returns the verdict as an input. It also maintains the index of confidential
 * values for the leak check. A secret that is leaked in parts over several replies is reported, but does not affect a
 * verdict.
 */
import {
  type AcceptanceRecord,
  type ContractJson,
  findAmong,
  findLeak,
  findSecrets,
  isIndexObject,
  isReplyChosen,
  isSearchedFor,
  namedObjects,
  type ObjectContract,
  operationOf,
  type PartedLeak,
  ReplyWatch,
  type StoredRead,
} from "@redoubt/application/internal";
import type { AcceptanceTestEffect, AcceptanceTestedInput, DerivedInput, DeriveEffect } from "@redoubt/protocol";
import { type Batch, type Decision, isDryRunId, type PolicyReport, type Secret, type Verdict } from "@redoubt/shared";
import { type LoadedApplication, sha256 } from "../applications/load-application.ts";
import { parsedRecordOf } from "../applications/parsing/parsed-objects.ts";
import type { ServedApplications } from "../server-base/served-applications.ts";
import { type AcceptanceWorker, createWorkerWithFormerTests } from "../workers/index.ts";
import { type ConfidentialStorage, ConfidentialTexts } from "./confidential-texts.ts";
import { PolicyReports } from "./policy-reports.ts";

export interface AcceptanceTesting {
  readonly test: (effect: AcceptanceTestEffect) => void;
  /** The leak check before the test. Undefined if no version has a confidential field. */
  readonly findSecrets: ((change: AcceptanceTestEffect) => readonly Secret[]) | undefined;
  /** `done` is never called within this call. */
  readonly derive: (effect: DeriveEffect, done: (input: DerivedInput) => void) => void;
  /** Call for every batch that this server stores. It counts once it is verified. */
  readonly stored: (batch: Batch) => void;
  /** Call with the masters' decisions. */
  readonly decided: (decisions: readonly Decision[]) => void;
  readonly confidential: ConfidentialTexts;
  /** Versions whose routines are loaded. */
  readonly versions: () => readonly string[];
  /** A thread is still loading its version. */
  readonly isStarting: () => boolean;
  /** Tests started by this process. */
  readonly started: () => number;
  /** What policies have found in requests that passed, since the last call. */
  readonly takePolicyReports: () => readonly PolicyReport[];
  readonly close: () => Promise<void>;
}

/** One worker per application version: a change is tested by the routine of the version in its ticket. */
export function createAcceptanceTesting(
  applications: ServedApplications,
  onTested: (input: AcceptanceTestedInput) => void,
  onPartedLeak: (effect: AcceptanceTestEffect, leak: PartedLeak) => void = () => {},
  storage?: ConfidentialStorage,
): AcceptanceTesting {
  const merged = mergedContract(applications.all);
  const hasSecrets = Object.values(merged.objects).some((type) => type.confidential.length > 0);
  const confidential = new ConfidentialTexts(merged, storage);
  const replies = new ReplyWatch(confidential.find);
  const workers = new Map<string, AcceptanceWorker>();
  const reports = new PolicyReports();
  const workerOf = (version: string): AcceptanceWorker | undefined => {
    const known = workers.get(version);
    const application = applications.of(version);
    if (known || !application) return known;
    const worker = createWorkerWithFormerTests({
      application,
      onVerdict: (test, verdict) => onTested({ kind: "tested", test, verdict }),
      onReported: (stored, violation) => reports.addViolation(stored, violation),
      onUnreadable: (stored, type) => reports.addUnreadable(stored, type),
    });
    workers.set(version, worker);
    return worker;
  };
  let isClosed = false;
  const prepare = (): void => {
    if (isClosed) return;
    for (const version of applications.ready) workerOf(version);
    for (const [version, worker] of workers) {
      if (!applications.of(version)?.isCandidate || applications.ready.has(version)) continue;
      workers.delete(version);
      void worker.close();
    }
  };
  prepare();
  applications.onReady(prepare);
  applications.onLoaded(prepare);
  const answer = (test: string, verdict: Verdict): void =>
    void setImmediate(() => onTested({ kind: "tested", test, verdict }));
  let started = 0;
  return {
    isStarting: () => [...workers.values()].some(({ isStarting }) => isStarting),
    started: () => started,
    test(effect) {
      started += 1;
      const worker = workerOf(effect.applicationVersion);
      const contract = applications.of(effect.applicationVersion)?.contract;
      if (!worker || !contract)
        return answer(effect.test, { kind: "unable", detail: "this version of the application is not loaded" });
      const { secrets } = effect;
      // Of a change that has been cleared, only a reply that its handler chose is still watched.
      const isDone = secrets?.length === 0 && operationOf(contract, effect.operation)?.derived;
      // The thread rejects a change that is not JSON.
      const record = hasSecrets && !isDone && mayLeak(contract, effect) ? parsedRecordOf(contract, effect) : undefined;
      const find = secrets ? findAmong(secrets) : confidential.find;
      const isSearched = record !== undefined && secrets?.length !== 0;
      worker.test(
        effect.test,
        effect,
        isSearched ? (determined) => findLeak(contract, record, find, determined) : undefined,
      );
      const leak = record && !isDryRunId(effect.requestId) && watchReply(contract, replies, effect, record);
      if (leak && isSearchedFor(contract, leak.object, leak.field)) onPartedLeak(effect, leak);
    },
    findSecrets: hasSecrets ? (change) => secretsOf(applications, confidential, change) : undefined,
    derive({ name, read, versions, results, policy }, done) {
      const stored = { ...read, reads: versions, results, policy } as StoredRead;
      const worker = workerOf(read.applicationVersion);
      if (worker) worker.derive(stored, (outcome) => done({ kind: "derived", name, outcome }));
      else setImmediate(() => done({ kind: "derived", name, outcome: { kind: "declined" } }));
    },
    stored: (batch) => confidential.stored(batch),
    decided: (decisions) => confidential.decided(decisions),
    confidential,
    versions: () => [...workers.keys()],
    takePolicyReports: () => reports.take(),
    async close() {
      isClosed = true;
      await Promise.all([...workers.values()].map((worker) => worker.close()));
    },
  };
}

/** The reply of a derived operation is computed by trusted code, so only a handler's writes can leak. */
const mayLeak = (contract: ContractJson, { operation, writes }: AcceptanceTestEffect): boolean =>
  !operationOf(contract, operation)?.derived || (writes.length > 0 && !contract.withoutHandler?.includes(operation));

/** A change that is not JSON has none, and fails its test. Index pages are not searched, and are costly to parse. */
function secretsOf(
  applications: ServedApplications,
  { find }: ConfidentialTexts,
  change: AcceptanceTestEffect,
): Secret[] {
  const contract = applications.of(change.applicationVersion)?.contract;
  if (!contract || !mayLeak(contract, change)) return [];
  const isOwn = ({ object }: { readonly object: string }): boolean => !isIndexObject(object);
  const record = parsedRecordOf(contract, {
    ...change,
    reads: change.reads.filter(isOwn),
    writes: change.writes.filter(isOwn),
  });
  return record ? findSecrets(contract, record, find) : [];
}

/**
 * Merges the confidential fields of all deployed versions present at startup. For a field that only a later version declares,
 * existing values are indexed, and its writes checked, from the next start on.
 */
export function mergedContract(applications: readonly LoadedApplication[]): ContractJson {
  const [first] = applications;
  if (!first) throw new Error("the cluster's initial application version is not loaded");
  const objects: Record<string, ObjectContract> = {};
  for (const { contract } of applications.filter(({ isCandidate }) => !isCandidate))
    for (const [type, object] of Object.entries(contract.objects)) {
      const fields = new Map(
        [...(objects[type]?.confidential ?? []), ...object.confidential].map((each) => [each.field, each]),
      );
      objects[type] = { ...object, confidential: [...fields.values()] };
    }
  return { ...first.contract, objects };
}

/**
 * Identifies the inputs of the confidential index. If they change, a replica replays its whole journal to rebuild it. `former` is
 * how release 0.1.0 named the same inputs; it changed with every new type.
 */
export function confidentialDigests(applications: readonly LoadedApplication[]): { current: string; former: string } {
  const fields = Object.values(mergedContract(applications).objects).map(
    ({ type, confidential }) => [type, confidential.map(({ field }) => field).sort()] as const,
  );
  const watched = fields.filter(([, names]) => names.length > 0);
  return { current: sha256(JSON.stringify(watched)), former: sha256(JSON.stringify(fields)) };
}

function watchReply(
  contract: ContractJson,
  replies: ReplyWatch,
  { executionServer: server }: AcceptanceTestEffect,
  record: AcceptanceRecord,
): PartedLeak | undefined {
  if (!isReplyChosen(contract, record)) return undefined;
  const { operation, input, reads, writes, reply } = record;
  const named = (): string[] => namedObjects(contract, record).map(({ object }) => object);
  const known = [input, ...reads.map(({ value }) => value), ...writes.map(({ before }) => before)];
  return replies.seen({ server, operation, body: reply.body, named, known });
}
