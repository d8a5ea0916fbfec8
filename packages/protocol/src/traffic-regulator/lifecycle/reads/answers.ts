/** Takes the answers to a round of derived reads, releases what they decide, and asks further members if they disagree. */
import type { Digest, PrimaryIsMessage, ReadAnswerMessage, ReadResult, ServerName } from "@redoubt/shared";
import { digestReply } from "../../../digests.ts";
import { generationOf, needsPin, noteMisbehaviour } from "../../attribution/index.ts";
import { sendTo } from "../../context.ts";
import { note, type PendingRequest } from "../../logs/index.ts";
import { advance } from "../advance.ts";
import { attestedWork } from "../release/work.ts";
import type { LifecycleContext } from "../state.ts";
import { isReading } from "./queue.ts";
import { type AttestedResult, attestedResult, isConfirmed } from "./results.ts";
import { askForReads, askMasters, needsResultsOf } from "./rounds.ts";
import type { OpenRead, Round } from "./state.ts";

/** Members that declined are usually just behind in the decision stream. */
const RETRY_MS = 10;
const DECLINED: ReadResult = { kind: "declined" };

export function onReadAnswer(regulator: LifecycleContext, from: ServerName, message: ReadAnswerMessage): void {
  const { members, rounds } = regulator.lifecycle.reads;
  const record = members.get(from);
  if (record) record.isSilent = false;
  const round = rounds.get(message.round);
  if (!round?.domain.members.includes(from)) return;
  round.answered.set(from, message.isCurrent || round.answered.get(from) === true);
  if (!message.isCurrent) {
    for (const { results } of round.reads.values()) if (!results.has(from)) results.set(from, DECLINED);
    if (round.masters === "unasked") askMasters(regulator, round);
  }
  for (const { index, result } of message.results) {
    const read = round.reads.get(index);
    if (read) takeResult(regulator, read, from, result);
  }
  judgeRound(regulator, round);
}

/** Only an answer to this round's own question counts: the masters confirmed their leader after it arrived. */
export function onLeaseConfirmed(regulator: LifecycleContext, { round: id, server, epoch }: PrimaryIsMessage): void {
  const { reads } = regulator.lifecycle;
  const round = reads.rounds.get(id ?? "");
  if (!round || server !== regulator.settings.self || epoch !== regulator.epoch || round.domain.epoch < epoch) return;
  round.masters = "confirmed";
  judgeRound(regulator, round);
}

function takeResult(regulator: LifecycleContext, read: OpenRead, from: ServerName, result: ReadResult): void {
  const { request, results } = read;
  const isFalse =
    result.kind === "reply" &&
    result.text !== undefined &&
    digestReply(regulator.dependencies.hasher, result.text) !== result.digest;
  if (isFalse) accuse(regulator, request, from, "its reply text does not match the digest it reported", true);
  if (!results.has(from))
    note(regulator, request, {
      kind: "readResult",
      server: from,
      result: result.kind,
      detail: result.kind === "reply" ? result.digest.slice(0, 16) : result.kind === "failed" ? result.check : "",
    });
  results.set(from, isFalse ? DECLINED : result);
}

function judgeRound(regulator: LifecycleContext, round: Round): void {
  const { reads } = regulator.lifecycle;
  const { now } = regulator.step;
  const mayRelease = isConfirmed(round);
  let isStuck = false;
  for (const [index, read] of round.reads) {
    const result = attestedResult(read, round.domain);
    if (!result) isStuck ||= [...round.asked.keys()].every((member) => read.results.has(member));
    else if (mayRelease) {
      round.reads.delete(index);
      release(regulator, round, read, result);
    }
  }
  if (round.reads.size === 0) {
    reads.pace.took(now - round.startedAt);
    reads.end(round, now);
    reads.timeout.took(now - round.startedAt);
  } else if (isStuck) {
    const others = round.domain.members.filter((member) => !round.asked.get(member) && needsResultsOf(round, member));
    for (const member of others) askForReads(regulator, round, member, true);
    const isExhausted = (read: OpenRead): boolean =>
      read.results.size === round.domain.members.length && !attestedResult(read, round.domain);
    if (others.length === 0 && [...round.reads.values()].every(isExhausted))
      round.dueAt = Math.min(round.dueAt, now + RETRY_MS);
  }
}

function release(regulator: LifecycleContext, round: Round, read: OpenRead, result: AttestedResult): void {
  const { request } = read;
  if (!isReading(request)) return;
  if (result.kind === "reply") {
    accuseDissenters(regulator, round, read, result.digest);
    regulator.traffic.count("derived-reads");
    const replies = [...read.results.values()].filter((each) => each.kind === "reply");
    const work = attestedWork(replies, round.domain.faultsTolerated);
    request.ending = { kind: "reply", reply: result.text, changeDigest: round.point, by: "replicas", work };
  } else request.ending = { kind: "readFailed", failure: result };
  advance(regulator, request, "released");
}

/** Only another reply is a lie: a correct member's thread may time out where the others' does not. */
function accuseDissenters(regulator: LifecycleContext, round: Round, read: OpenRead, digest: Digest): void {
  const { request } = read;
  for (const [member, result] of read.results) {
    const isOther = result.kind === "reply" && result.digest !== digest;
    const mayBeDamage = (isOther || isOfPages(result)) && needsPin(regulator, request);
    if (mayBeDamage) sendTo(regulator, "state-replica", member, { kind: "doubtIndexes" });
    if (!isOther) continue;
    const detail = "its reply to a derived read differs from that of t+1 replicas";
    const generation = generationOf(regulator.wanted, member);
    if (
      mayBeDamage &&
      regulator.lifecycle.reads.doubts.excuses(member, generation, round.startedAt, regulator.step.now)
    )
      accuse(regulator, request, member, `${detail}, so it checks its indexes`, false, "corrupt-copy");
    else accuse(regulator, request, member, detail, round.domain.faultsTolerated > 0);
  }
}

/** A malformed page, or an entry without its object, makes a read throw. */
const isOfPages = (result: ReadResult): boolean => result.kind === "failed" && result.check === "thrown";

function accuse(
  regulator: LifecycleContext,
  { requestId }: PendingRequest,
  server: ServerName,
  detail: string,
  proven: boolean,
  act: "forged-reply" | "corrupt-copy" = "forged-reply",
): void {
  const who = { server, component: "state-replica", reporter: regulator.settings.self } as const;
  noteMisbehaviour(regulator, { ...who, act, requestId, attempt: 0, detail, proven });
}
