/**
 * Obtains the pin for a ticket of a read that queries a local index (docs/internals/protocol.md §3): the results and versions
 * on which t+1 members agree at the read point. A pin is used in the step in which it arrives, or not at all. It needs no
 * confirmation of its own, because the read's batch is confirmed or verified later, in the same epoch.
 */
import type { Pin, PinnedMessage, ServerName } from "@redoubt/shared";
import { digestText } from "../../../digests.ts";
import { weakQuorum } from "../../../quorum.ts";
import type { PinOrder } from "../../attribution/index.ts";
import { sendTo } from "../../context.ts";
import { chainClusterOf, isUsable } from "../../leases/index.ts";
import type { LifecycleContext } from "../state.ts";
import { readPointOf } from "./queue.ts";
import type { AskedPin, PinQuestion } from "./state.ts";

/** Questions that the members work on at a time. */
const ASKED_MAX = 64;
/** The first timeout of a question, and the first pause after all members have answered in vain. Both double. */
const TIMEOUT_MS = 175;
const PAUSE_MS = 10;
const DOUBLINGS_MAX = 4;

const backoffMs = (firstMs: number, { tries }: PinQuestion): number =>
  firstMs * 2 ** Math.min(tries - 1, DOUBLINGS_MAX);

/** The subject's pin if it has just arrived. Otherwise the members are asked, and `order.resume` is called later. */
export function takePin(
  { lifecycle: { reads }, step }: LifecycleContext,
  subject: object,
  order: PinOrder,
): Pin | undefined {
  const agreed = reads.pins.get(subject);
  reads.pins.delete(subject);
  if (agreed?.domain === order.domain && agreed.version === order.read.applicationVersion) return agreed.pin;
  const question = reads.pinQuestions.get(subject) ?? {
    order,
    since: step.now,
    tries: 0,
    asked: undefined,
    isWanted: true,
  };
  question.order = order;
  question.isWanted = true;
  reads.pinQuestions.set(subject, question);
  return undefined;
}

export function onPinned(regulator: LifecycleContext, from: ServerName, { question: id, pin }: PinnedMessage): void {
  const { pinQuestions, pins } = regulator.lifecycle.reads;
  for (const [subject, question] of pinQuestions) {
    const { asked, order } = question;
    if (asked?.id !== id) continue;
    const { domain, read } = asked.order;
    if (!domain.members.includes(from)) return;
    const digest = pin && digestPin(regulator, pin);
    asked.answers.set(from, digest);
    const equal = [...asked.answers.values()].filter((other) => other === digest);
    if (pin && equal.length >= weakQuorum(domain.faultsTolerated)) {
      pinQuestions.delete(subject);
      pins.set(subject, { domain, version: read.applicationVersion, pin });
      order.resume(0);
    } else if (asked.answers.size === domain.members.length)
      asked.dueAt = Math.min(asked.dueAt, regulator.step.now + backoffMs(PAUSE_MS, question));
    return;
  }
}

const digestPin = ({ dependencies }: LifecycleContext, { results, reads }: Pin) =>
  digestText(
    dependencies.hasher,
    "pin",
    JSON.stringify([results, reads.map(({ object, number, epoch, c1 }) => [object, number, epoch, c1])]),
  );

/** Call at the end of every step. */
export function advancePins(regulator: LifecycleContext): void {
  const { reads } = regulator.lifecycle;
  const { now } = regulator.step;
  if (reads.pins.size > 0) reads.pins.clear();
  reads.pinsWakeAt = Number.POSITIVE_INFINITY;
  if (reads.pinQuestions.size === 0) return;
  for (const [subject, question] of firstQuestions(regulator))
    if (question.asked && now >= question.asked.dueAt) requeue(regulator, subject, question);
  for (const [, question] of firstQuestions(regulator)) {
    question.asked ??= ask(regulator, question);
    reads.pinsWakeAt = Math.min(reads.pinsWakeAt, question.asked.dueAt);
  }
}

function firstQuestions({ lifecycle: { reads } }: LifecycleContext): [object, PinQuestion][] {
  const first: [object, PinQuestion][] = [];
  for (const entry of reads.pinQuestions) if (first.push(entry) === ASKED_MAX) break;
  return first;
}

/** A question that is still wanted goes to the end, so that it does not block those that can be answered. */
function requeue({ lifecycle: { reads }, step }: LifecycleContext, subject: object, question: PinQuestion): void {
  question.order.resume(step.now - question.since);
  question.asked = undefined;
  reads.pinQuestions.delete(subject);
  if (question.isWanted) reads.pinQuestions.set(subject, question);
}

function ask(regulator: LifecycleContext, question: PinQuestion): AskedPin {
  const { reads, survivors } = regulator.lifecycle;
  const { order } = question;
  const { domain, read, at } = order;
  const isReady = regulator.leases.placement.domains.includes(domain) && isUsable(regulator, domain);
  const point = isReady && !survivors.holdsUp(domain) ? readPointOf(regulator, domain) : undefined;
  const id = `${regulator.epoch}/${++reads.started}`;
  question.tries++;
  question.isWanted = false;
  const dueAt = regulator.step.now + backoffMs(point === undefined ? PAUSE_MS : TIMEOUT_MS, question);
  const asked: AskedPin = { id, order, answers: new Map(), dueAt };
  if (point === undefined) return asked;
  const place = { cluster: chainClusterOf(domain), epoch: domain.epoch, point };
  for (const member of domain.members)
    sendTo(regulator, "state-replica", member, { kind: "pinRead", question: id, ...place, read, at });
  return asked;
}
