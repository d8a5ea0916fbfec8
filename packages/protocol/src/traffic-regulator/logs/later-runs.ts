/**
 * Which requests of L1 a reviewer has run, and under which ID. A held request runs under its own. The masters have closed the
 * ID of a rejected one, so its run has an ID and a key that derive from them. Its sender knows only the first ID, and
 * would repeat a request that it takes for rejected. A link therefore outlives the entry in L1, which a flood can evict.
 */
import type { RequestId } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { digestText } from "../../digests.ts";
import type { AdmittedRecord } from "../types.ts";

/** No client can choose such a key: keys are visible ASCII. */
export const RERUN_KEY_PREFIX = "\u0001rerun/";
/** Requests that a reviewer has run, and whose senders can still learn of that. @limit Quarantine */
const LATER_RUNS_MAX = 20_000;

export type RequestIdentity = Pick<AdmittedRecord, "requestId" | "clientId" | "key" | "operation" | "inputDigest">;

export interface LaterRun {
  readonly requestId: RequestId;
  readonly clientId: string;
  readonly runsAs: RequestId;
}

export class LaterRuns {
  readonly #hasher: Hasher;
  /** The rejected requests of L1, by the key that their run would have. */
  readonly #byKey = new Map<string, RequestId>();
  /** The same, each with the ID of that run once it has been needed. */
  readonly #runIds = new Map<RequestId, RequestId | undefined>();
  readonly #byRunId = new Map<RequestId, RequestId>();
  readonly #runs = new Map<RequestId, LaterRun>();
  readonly #ofClient = new Map<string, number>();

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  keyOfRun({ requestId, key }: RequestIdentity): string {
    return RERUN_KEY_PREFIX + digestText(this.#hasher, "rerun", `${requestId} ${key}`);
  }

  identityOfRun(origin: RequestIdentity, runsAs: RequestId): RequestIdentity {
    const { clientId, operation, inputDigest } = origin;
    return { requestId: runsAs, clientId, key: this.keyOfRun(origin), operation, inputDigest };
  }

  addRejected(entry: RequestIdentity): void {
    this.#byKey.set(this.keyOfRun(entry), entry.requestId);
    this.#runIds.set(entry.requestId, undefined);
  }

  removeRejected(entry: RequestIdentity): void {
    this.#byKey.delete(this.keyOfRun(entry));
    this.#byRunId.delete(this.#runIds.get(entry.requestId) as RequestId);
    this.#runIds.delete(entry.requestId);
  }

  /** The rejected request of L1 whose run would have this ID. */
  originOf(runsAs: RequestId, runIdOf: (origin: RequestId) => RequestId | undefined): RequestId | undefined {
    if (this.#byRunId.size < this.#runIds.size)
      for (const [origin, known] of this.#runIds) {
        const runId = known ?? runIdOf(origin);
        if (runId === undefined) break;
        this.#runIds.set(origin, runId);
        this.#byRunId.set(runId, origin);
      }
    return this.#byRunId.get(runsAs);
  }

  /** Links a request that enters L3 to its origin, if it is a run. */
  admitted({ requestId: runsAs, clientId, key, released }: AdmittedRecord): void {
    const requestId = released ? runsAs : this.#byKey.get(key);
    if (requestId !== undefined) this.add({ requestId, clientId, runsAs });
  }

  /** A run that leaves no trace in the logs has had no effect. */
  withdrawn(key: string): void {
    const origin = this.#byKey.get(key);
    if (origin !== undefined) this.#remove(origin);
  }

  add(run: LaterRun): void {
    this.#remove(run.requestId);
    this.#runs.set(run.requestId, run);
    this.#ofClient.set(run.clientId, (this.#ofClient.get(run.clientId) ?? 0) + 1);
    for (const requestId of this.#runs.keys()) {
      if (this.#runs.size <= LATER_RUNS_MAX) return;
      if (!this.#runIds.has(requestId)) this.#remove(requestId);
    }
  }

  #remove(requestId: RequestId): void {
    const run = this.#runs.get(requestId);
    if (!run) return;
    this.#runs.delete(requestId);
    const left = (this.#ofClient.get(run.clientId) ?? 0) - 1;
    if (left > 0) this.#ofClient.set(run.clientId, left);
    else this.#ofClient.delete(run.clientId);
  }

  of(requestId: RequestId): LaterRun | undefined {
    return this.#runs.get(requestId);
  }

  isOwner(clientId: string): boolean {
    return this.#ofClient.has(clientId);
  }

  /** A run that failed is reviewed too, and may be run in its turn. Without any run, this is the request's own ID. */
  latest(requestId: RequestId): RequestId {
    const runsAs = this.of(requestId)?.runsAs ?? requestId;
    return runsAs === requestId ? requestId : this.latest(runsAs);
  }

  /** Oldest first. */
  all(): LaterRun[] {
    return [...this.#runs.values()];
  }
}
