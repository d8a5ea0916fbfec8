/**
 * An earlier release may have answered a change that is still pending at the upgrade, and a power cut can erase the regulator's
 * record of that. Today's checks may reject such a change, which must not be lost. So the test program that its release put
 * into the bundle has the last word on it (ADR 0058). No ticket of this release can lead here.
 */
import { NOT_JSON } from "@redoubt/application/internal";
import type { Verdict } from "@redoubt/shared";
import { storedTestProgram } from "../applications/load-application.ts";
import {
  type AcceptanceWorker,
  type AcceptanceWorkerOptions,
  createAcceptanceWorker,
  type FindLeak,
  type Tested,
} from "./acceptance-worker.ts";

/** Such changes are decided in the first seconds after an upgrade. */
const IDLE_MS = 120_000;

export function createWorkerWithFormerTests(options: AcceptanceWorkerOptions): AcceptanceWorker {
  const former = new Map<string, { readonly stored: Tested; readonly findLeak: FindLeak | undefined }>();
  let storedWorker: AcceptanceWorker | undefined;
  let owed = 0;
  let idle: NodeJS.Timeout | undefined;
  const closeStored = (): Promise<void> | undefined => {
    clearTimeout(idle);
    const closing = storedWorker?.close();
    storedWorker = undefined;
    return closing;
  };
  const onStoredVerdict = (id: string, verdict: Verdict): void => {
    if (--owed === 0) idle = setTimeout(closeStored, IDLE_MS).unref();
    options.onVerdict(id, verdict);
  };
  const openStored = (): AcceptanceWorker | undefined => {
    const storedProgram = storedTestProgram(options.application.directory);
    if (storedProgram === undefined) return undefined;
    return createAcceptanceWorker({ ...options, storedProgram, onVerdict: onStoredVerdict });
  };
  const onVerdict = (id: string, verdict: Verdict): void => {
    const test = former.get(id);
    former.delete(id);
    const isRejected = test && verdict.kind === "fail" && verdict.check !== NOT_JSON.check;
    if (isRejected) storedWorker ??= openStored();
    if (isRejected && storedWorker) {
      clearTimeout(idle);
      owed++;
      storedWorker.test(id, test.stored, test.findLeak);
    } else options.onVerdict(id, verdict);
  };
  const worker = createAcceptanceWorker({ ...options, onVerdict });
  return {
    test(id, stored, findLeak) {
      if (stored.isFormer) former.set(id, { stored, findLeak });
      worker.test(id, stored, findLeak);
    },
    derive: (read, done) => worker.derive(read, done),
    get isStarting() {
      return worker.isStarting;
    },
    async close() {
      await Promise.all([worker.close(), closeStored()]);
    },
  };
}
