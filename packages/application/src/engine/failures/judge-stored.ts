/** Runs the acceptance test of a change that is given as stored text. */
import { failureIn } from "@redoubt/shared";
import { runAcceptance } from "../acceptance/run-acceptance.ts";
import type { AcceptanceHelpers } from "../acceptance/tested-change.ts";
import type { AcceptanceApplication } from "../records/application.ts";
import type { ParseObject } from "../records/parsed-objects.ts";
import type { AcceptanceOutcome } from "../records/record.ts";
import { recordOfStored, type StoredRecord } from "../records/stored-record.ts";
import { judgeFailure } from "./judge-failure.ts";

export const NOT_JSON = { pass: false, check: "malformed", detail: "reply or state is not JSON" } as const;

/** @param cached returns frozen values. A routine that throws on them, as by sorting an array in place, runs again on copies. */
export function judgeStored(
  application: AcceptanceApplication,
  stored: StoredRecord,
  cached: ParseObject,
  helpers?: AcceptanceHelpers,
): AcceptanceOutcome {
  const failure = failureIn(stored.reply);
  if (failure) return judgeFailure(application, stored, failure, { parse: cached, helpers });
  const judge = (parse?: ParseObject): AcceptanceOutcome => {
    const record = recordOfStored(application.contract, stored, parse);
    return record ? runAcceptance(application, record, helpers) : NOT_JSON;
  };
  const outcome = judge(cached);
  return !outcome.pass && outcome.check === "acceptance-error" ? judge() : outcome;
}
