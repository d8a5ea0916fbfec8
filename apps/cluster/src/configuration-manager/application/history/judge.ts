/** Runs one version's acceptance tests on changes that another version may have made. */
import { hasInvariants, hasPolicies, operationOf } from "@redoubt/application/internal";
import type { Verdict } from "@redoubt/shared";
import type { LoadedApplication } from "../../../applications/load-application.ts";
import { type AcceptanceWorker, createAcceptanceWorker } from "../../../workers/index.ts";
import type { HistoryChange } from "./stream-types.ts";

const TESTS_PER_MESSAGE = 1_024;

export type Judgement =
  { readonly kind: "pass" } | { readonly kind: "fail" | "unjudged"; readonly check: string; readonly detail: string };

export interface Judge {
  /** One judgement for each change. Never rejects. */
  judge(changes: readonly HistoryChange[]): Promise<Judgement[]>;
  /** Open calls are not answered. */
  close(): Promise<void>;
}

/** Failures that show only that the contracts differ, or that the test lacks data. A repair must not remove such changes. */
const INCONCLUSIVE: Readonly<Record<string, RegExp>> = {
  operation: /^/,
  "missing-evidence": /^/,
  "acceptance-error": /^/,
  "refusal-unknown": /^/,
  "reply-status": /^/,
  "reply-schema": /^/,
  index: /^/,
  completeness: /^\S+ must read /,
  "access-template": /^\S+ read |^field /,
  "object-schema": / is written in schema \d+, not \d+$/,
};

export function judgementOf(verdict: Verdict): Judgement {
  if (verdict.kind === "pass") return verdict;
  if (verdict.kind === "unable") return { kind: "unjudged", check: "acceptance-error", detail: verdict.detail };
  const isInconclusive =
    Object.hasOwn(INCONCLUSIVE, verdict.check) && INCONCLUSIVE[verdict.check]?.test(verdict.detail);
  return isInconclusive ? { ...verdict, kind: "unjudged" } : verdict;
}

export function createJudge(application: LoadedApplication): Judge {
  const waiting = new Map<string, (judgement: Judgement) => void>();
  const worker: AcceptanceWorker = createAcceptanceWorker({
    application,
    batchMax: TESTS_PER_MESSAGE,
    onVerdict: (id, verdict) => {
      waiting.get(id)?.(judgementOf(verdict));
      waiting.delete(id);
    },
  });
  const judgesAnyWrite = hasInvariants(application.contract) || hasPolicies(application.contract);
  const judgeOne = (change: HistoryChange, done: (judgement: Judgement) => void): void => {
    const { position, operation, applicationVersion, input, principal, now, seed, reads, writes, reply } = change;
    if (!judgesAnyWrite && !operationOf(application.contract, operation)) {
      done({ kind: "unjudged", check: "operation", detail: `this version has no operation ${operation}` });
      return;
    }
    waiting.set(position, done);
    const stored = { operation, applicationVersion, input, principal, now, seed, reads, writes, reply, isPast: true };
    worker.test(position, stored);
  };
  return {
    judge: (changes) =>
      new Promise((resolve) => {
        const judgements = new Array<Judgement>(changes.length);
        let open = changes.length;
        if (open === 0) resolve(judgements);
        for (const [index, change] of changes.entries())
          judgeOne(change, (judgement) => {
            judgements[index] = judgement;
            if (--open === 0) resolve(judgements);
          });
      }),
    close: () => worker.close(),
  };
}
