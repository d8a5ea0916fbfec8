/**
 * Handles an attempt that has timed out. A failure of replicas or masters never counts against the execution server.
 */
import { weakQuorum } from "../../../quorum.ts";
import {
  failAttempt,
  isStarved,
  judgeDeadline,
  judgeLate,
  type Lateness,
  type LateWork,
  loseAttempt,
  noteMisbehaviour,
  noteStarved,
} from "../../attribution/index.ts";
import {
  HEARD_WITHIN_MS,
  isHeard,
  isQuorumReachable,
  isWitness,
  probe,
  requestEpochChange,
} from "../../leases/index.ts";
import type { Attempt, PendingRequest } from "../../logs/index.ts";
import type { LifecycleContext } from "../state.ts";

const DEADLINE_EXTENSION_MS = 500;
/** How long to wait for a requested CPU reading before judging again. */
const CPU_PROBE_MS = 20;
/** An attempt that is late through nobody's fault is judged again after half its elapsed time, within these bounds. */
const POSTPONED_MIN_MS = 250;
const POSTPONED_MAX_MS = 5_000;
/** A change neither released nor aborted after this long is settled by a new epoch (docs/internals/protocol.md §4). */
const STUCK_CHANGE_MS = 5_000;
const PROBE_AGAIN_MS = 100;
/** An execution server resends a change for 30 s, and fetches for longer. An older attempt may have been dropped. */
const RESENT_MS = 30_000;

export function onDeadline(regulator: LifecycleContext, request: PendingRequest, attempt: Attempt): void {
  const faultsTolerated = Math.floor((attempt.homeMembers.length - 1) / 2);
  const isReachable = isQuorumReachable(regulator, attempt.homeMembers, weakQuorum(faultsTolerated));
  const judgement = judgeDeadline({
    faultsTolerated,
    homeMembers: attempt.homeMembers,
    votes: attempt.votes,
    isHeard: (member) => isWitness(regulator, member, attempt),
    mastersHeard: regulator.leases.link.isHeard(regulator.step.now, HEARD_WITHIN_MS),
  });
  if (judgement !== "delivered") {
    attempt.wasUndelivered = true;
    probe(regulator, attempt.homeMembers);
    if (attempt.sawOutage && isReachable) {
      afterOutage(regulator, request, attempt);
      return;
    }
    attempt.outageEndedAt = undefined;
  }
  const isServers = judgement === "held" || judgement === "incomplete";
  const lateness = isServers ? judgeLate(regulator, attempt, workOf(regulator, attempt)) : undefined;
  if (isServers && (lateness === undefined || lateness === "starved")) {
    attempt.deadlineAt = regulator.step.now + (lateness ? postpone(regulator, request, attempt) : CPU_PROBE_MS);
    return;
  }
  switch (judgement) {
    case "held":
      failAttempt(regulator, request, {
        detector: "deadline",
        check: "deadline",
        detail: `no change within ${Math.round(attempt.limitMs)} ms, and its process ${DID[lateness ?? "stood-still"]}`,
        reads: [],
      });
      return;
    case "incomplete":
      notePartialMulticast(regulator, request, attempt);
      failAttempt(regulator, request, {
        detector: "checksum-vote",
        check: "incomplete-change",
        detail: "too few replicas received the change",
        reads: [],
      });
      return;
    case "delivered":
      // A change that was late may only just have arrived.
      attempt.deliveredAt ??= attempt.wasUndelivered ? regulator.step.now : attempt.startedAt;
      attempt.deadlineAt = regulator.step.now + request.deadlineMs;
      if (regulator.step.now - attempt.deliveredAt >= STUCK_CHANGE_MS)
        requestEpochChange(
          regulator,
          regulator.leases.placement.domainOf(request.home),
          `a change of ${attempt.server} is stuck`,
        );
      return;
    case "infrastructure":
      awaitWitnesses(regulator, attempt, isReachable);
      return;
  }
}

const DID: Readonly<Record<Lateness, string>> = {
  frozen: "was stopped",
  "stood-still": "could have answered",
  starved: "waited for a CPU",
};

const workOf = (regulator: LifecycleContext, attempt: Attempt): LateWork => ({
  startedAt: attempt.startedAt,
  limitMs: attempt.limitMs,
  isOvertaken: (regulator.leases.servers.get(attempt.server)?.served ?? 0) >= attempt.overtakenAt,
});

/** Lets an attempt that is late through nobody's fault continue. Returns the delay until it is judged again. */
function postpone(regulator: LifecycleContext, request: PendingRequest, { startedAt }: Attempt): number {
  noteStarved(regulator, request);
  return Math.min(POSTPONED_MAX_MS, Math.max(POSTPONED_MIN_MS, (regulator.step.now - startedAt) / 2));
}

/** Fewer than t+1 members hold the change, and the other reachable members did not get it before the deadline. */
function notePartialMulticast(regulator: LifecycleContext, { requestId }: PendingRequest, attempt: Attempt): void {
  const lacking = attempt.homeMembers.filter((member) => !attempt.votes.has(member) && isHeard(regulator, member));
  noteMisbehaviour(regulator, {
    server: attempt.server,
    component: "execution-server",
    act: "partial-multicast",
    reporter: regulator.settings.self,
    requestId,
    attempt: attempt.number,
    changeDigests: [...attempt.votes.values()].map((vote) => vote.changeDigest).slice(0, 8),
    detail: `not at ${lacking.join(", ")}`,
  });
}

/** Too few witnesses so far: asks the server to resend whatever a restarted member has lost, and judges again later. */
function awaitWitnesses(regulator: LifecycleContext, attempt: Attempt, isReachable: boolean): void {
  const { now } = regulator.step;
  const { server, incarnation, dispatch, startedAt } = attempt;
  // Members of an idle cluster are silent until they are asked.
  attempt.sawOutage ||= !isReachable && now - startedAt > HEARD_WITHIN_MS;
  attempt.deadlineAt = now + (attempt.sawOutage ? DEADLINE_EXTENSION_MS : PROBE_AGAIN_MS);
  if (dispatch && !attempt.sawOutage && regulator.leases.servers.isLive(server, incarnation))
    regulator.lifecycle.dispatches.add(regulator, server, dispatch);
}

/**
 * Members that are busy with a large request fall silent too, and a new epoch would abort that request. So the attempt
 * gets its timeout once more. If its server has given up on it, it runs again in a new epoch. Nobody is blamed.
 */
function afterOutage(regulator: LifecycleContext, request: PendingRequest, attempt: Attempt): void {
  const { now } = regulator.step;
  attempt.outageEndedAt ??= now;
  const mayBeDropped = attempt.votes.size > 0 && now - attempt.startedAt >= RESENT_MS;
  if (
    !mayBeDropped &&
    (now - attempt.outageEndedAt < attempt.limitMs || isStarved(regulator, attempt, workOf(regulator, attempt)))
  ) {
    attempt.deadlineAt = now + DEADLINE_EXTENSION_MS;
    return;
  }
  loseAttempt(regulator, request);
  const domain = regulator.leases.placement.domainOf(request.home);
  if (domain.epoch <= attempt.epoch) requestEpochChange(regulator, domain, "replicas or masters were unavailable");
}
