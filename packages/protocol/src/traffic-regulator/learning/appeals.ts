/**
 * Runs sanctioned requests again once another application version is active. If that version passes one, the earlier
 * version was at fault, and the request's sanctions are lifted. The request itself stays in the quarantine for review.
 */
import { revokeSanctions } from "../attribution/index.ts";
import type { MalformedEntry } from "../logs/index.ts";
import { addJob } from "./probes.ts";
import type { LearningContext, Steps } from "./state.ts";

const QUEUED_MAX = 8;
/** Runs of one request that may end without a result. */
const TRIES_MAX = 3;

/** A copy of an attack is cleared together with it, and a confirmed attack only by a reviewer. */
const isAppealable = ({ review, isCleared, blamed, spared, sanction, signature, reason }: MalformedEntry): boolean =>
  review === "new" && !isCleared && blamed && (!spared || !!sanction) && signature === undefined && reason !== "rule";

/** Called when the version has changed, and after a restart. Blocked senders come first. */
export function listAppeals({ learning, logs, application }: LearningContext): void {
  learning.appeals = logs
    .allOfL1()
    .filter(
      (entry) =>
        entry.applicationVersion !== application.version && isAppealable(entry) && entry.check !== "process-gone",
    )
    .sort((one, other) => Number(!one.spared) - Number(!other.spared) || one.at - other.at)
    .map(({ requestId }) => requestId);
}

export function queueAppeals(regulator: LearningContext): void {
  const { learning, logs, application } = regulator;
  const { version } = application;
  while (learning.appeals.length > 0 && learning.jobs.filter(({ kind }) => kind === "appeal").length < QUEUED_MAX) {
    const next = learning.appeals.pop();
    const entry = next && logs.malformed(next);
    if (!entry || !isAppealable(entry)) continue;
    const { requestId, operation, check } = entry;
    const stepsOf = (): Steps => appeal(regulator, entry, version);
    addJob(regulator, { kind: "appeal", requestId, operation, check, applicationVersion: version, stepsOf });
  }
}

function* appeal(
  regulator: LearningContext,
  { requestId, clientId, inputText }: MalformedEntry,
  version: string,
): Steps {
  for (let tries = 0; tries < TRIES_MAX && regulator.application.version === version; tries++) {
    const answer = yield { principal: clientId, inputText };
    if (answer === "unknown") continue;
    const entry = regulator.logs.malformed(requestId);
    if ((answer === "passes" || answer === "refused") && entry && isAppealable(entry))
      revokeSanctions(regulator, entry, `version/${requestId}`);
    return;
  }
}
