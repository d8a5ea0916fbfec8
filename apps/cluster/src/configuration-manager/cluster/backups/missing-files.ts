/** Notices when the file of a good backup is gone, and when it is back. */
import { isUrl } from "@redoubt/shared";
import { openObjectStorage } from "../../../adapters/s3/index.ts";
import type { FinishedRun } from "../../../archive/backup-records.ts";
import { bucketStore, localStore } from "../../../archive/backup-store.ts";
import { siteOf, storedAccess } from "../../../archive/bucket-access.ts";

const LOCAL_PERIOD_MS = 5_000;
/** Providers charge for each request. */
const BUCKET_PERIOD_MS = 60_000;
const BUCKET_ANSWER_MS = 20_000;

/** Undefined if this manager cannot tell: the file is on another host or S3 server, or its storage does not answer. */
export async function isPresent(data: string, run: FinishedRun): Promise<boolean | undefined> {
  const { file, site } = run;
  try {
    if (!isUrl(file)) return site && site !== siteOf(data) ? undefined : await localStore.holds(run);
    const access = storedAccess(data);
    if (access === undefined || site !== siteOf(data, access)) return undefined;
    return await bucketStore(openObjectStorage(access, AbortSignal.timeout(BUCKET_ANSWER_MS))).holds(run);
  } catch {
    return undefined;
  }
}

export class MissingFiles {
  readonly #data: string;
  readonly #candidates: () => readonly FinishedRun[];
  readonly #isPruning: () => boolean;
  #ids: ReadonlySet<string> = new Set();
  #checking: Promise<void> | undefined;
  #dueAt = 0;

  /**
   * @param candidates the good backups, newest first
   * @param isPruning true while a backup may have deleted older ones without having been recorded itself
   */
  constructor(data: string, candidates: () => readonly FinishedRun[], isPruning: () => boolean) {
    this.#data = data;
    this.#candidates = candidates;
    this.#isPruning = isPruning;
  }

  /** Of the runs that are newer than the newest one whose file is still there. */
  get ids(): ReadonlySet<string> {
    return this.#ids;
  }

  checkIfDue(): void {
    if (performance.now() >= this.#dueAt) void this.check();
  }

  /** One check runs at a time, so a hung mount occupies only one thread. Never rejects. */
  check(): Promise<void> {
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #check(): Promise<void> {
    const ids = new Set<string>();
    let periodMs = LOCAL_PERIOD_MS;
    for (const run of this.#candidates()) {
      if (isUrl(run.file)) periodMs = BUCKET_PERIOD_MS;
      if ((await isPresent(this.#data, run)) ?? !this.#ids.has(run.id)) break;
      ids.add(run.id);
    }
    if (!this.#isPruning()) this.#ids = ids;
    this.#dueAt = performance.now() + periodMs;
  }
}
