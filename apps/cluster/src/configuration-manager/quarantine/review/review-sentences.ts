/** The effects of a decision in sentences. Every sentence is derived from what the regulator computed. Pure. */
import type { ReviewDecision, ReviewEffects, SenderEffect, SignatureEffect } from "@redoubt/shared";
import type { DecisionPreview } from "./types.ts";

const HOUR_MS = 3_600_000;

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** The answer's `senders` and `signatures` have them all. */
const NAMES_SHOWN_MAX = 10;
const SIGNATURES_SHOWN_MAX = 2;

const listed = (all: readonly string[], max: number): string =>
  all.slice(0, max).join(", ") + (all.length > max ? ` and ${all.length - max} more` : "");

function durationText(ms: number): string {
  if (ms === 0) return "until it is lifted";
  if (ms % (24 * HOUR_MS) === 0) return `for ${counted(ms / (24 * HOUR_MS), "day")}`;
  return ms % HOUR_MS === 0 ? `for ${counted(ms / HOUR_MS, "hour")}` : `for ${counted(Math.ceil(ms / 1000), "second")}`;
}

function headingOf({
  wasBlocked,
  isBlocked,
  losesBlock,
  isExempt,
  isShared,
  isIndirect,
  blockMs,
}: SenderEffect): string {
  const why = isIndirect ? " (sent the same payload)" : "";
  if (isBlocked && !wasBlocked) return `Blocks ${durationText(blockMs)}${why}`;
  if (wasBlocked && !isBlocked) return `Unblocks${why}`;
  if (isBlocked) return losesBlock ? "Stays blocked for another reason" : "Stays blocked";
  if (isShared && !isExempt) return "Not blocked (other callers use this address)";
  return isExempt ? "Not blocked (on the allow list, or an address of the cluster)" : "Not blocked";
}

function senderSentences({ senders, moreSenders }: ReviewEffects): string[] {
  const byHeading = new Map<string, string[]>();
  for (const sender of senders) {
    const heading = headingOf(sender);
    byHeading.set(heading, [...(byHeading.get(heading) ?? []), `${sender.kind} ${sender.name}`]);
  }
  const sentences = [...byHeading].map(([heading, names]) => `${heading}: ${listed(names, NAMES_SHOWN_MAX)}.`);
  return moreSenders === 0 ? sentences : [...sentences, `${moreSenders} more clients and addresses are affected.`];
}

function signatureSentence({ signature, operation, wasActive, isActive }: SignatureEffect): string {
  if (isActive)
    return `${wasActive ? "Keeps" : "Adds"} signature ${signature}: whoever sends this payload to ${operation} is rejected and blocked.`;
  return wasActive
    ? `Removes signature ${signature}: this payload is no longer rejected on arrival.`
    : `No signature matches this payload of ${operation}.`;
}

/** Many signatures with the same change are one sentence. */
function signatureSentences({ signatures, withdrawn = [] }: ReviewEffects): string[] {
  const summaries: [boolean, boolean, (count: number) => string][] = [
    [false, true, (count) => `Adds ${count} signatures: whoever sends one of these payloads is rejected and blocked.`],
    [true, true, (count) => `Keeps ${count} signatures.`],
    [true, false, (count) => `Removes ${count} signatures: these payloads are no longer rejected on arrival.`],
    [false, false, (count) => `No signature matches ${count} of the payloads.`],
  ];
  return [
    ...summaries.flatMap(([wasActive, isActive, summary]) => {
      const alike = signatures.filter((each) => each.wasActive === wasActive && each.isActive === isActive);
      return alike.length > SIGNATURES_SHOWN_MAX ? [summary(alike.length)] : alike.map(signatureSentence);
    }),
    ...(withdrawn.length > SIGNATURES_SHOWN_MAX
      ? [`Removes ${withdrawn.length} signatures that were learned from these requests.`]
      : withdrawn.map((id) => `Removes signature ${id}, which was learned from it.`)),
  ];
}

function requestSentences(decision: ReviewDecision, effects: ReviewEffects): string[] {
  const { requestIds, runs, rejected, skipped, evicted } = effects;
  const held = runs.filter(({ requestId, runsAs }) => requestId === runsAs).length;
  const reruns = runs.length - held;
  const unchanged = requestIds.length - runs.length - rejected.length;
  const noRerun = decision.kind === "release" && decision.rerun ? " (already rerun, or no longer runnable)" : "";
  const parts: [number, (requests: string) => string][] = [
    [
      held,
      (requests) => `Runs ${requests} on hold once more; the client gets the reply if the acceptance test passes.`,
    ],
    [reruns, (requests) => `Runs ${requests} again under a new ID, at most once and with the acceptance test.`],
    [
      runs.length > 1 ? runs.length : 0,
      (requests) => `The ${requests} run one after another, in their order of arrival.`,
    ],
    [rejected.length, (requests) => `Permanently rejects ${requests} on hold.`],
    [unchanged, (requests) => `Leaves ${requests} rejected${noRerun}.`],
    [skipped.length, (requests) => `Skips ${requests} that already left the quarantine and ran.`],
    [evicted.length, (requests) => `Cannot block or rerun ${requests} that the regulator's log no longer holds.`],
  ];
  return parts.filter(([count]) => count > 0).map(([count, sentence]) => sentence(counted(count, "request")));
}

export function describeEffects(decision: ReviewDecision, effects: ReviewEffects): DecisionPreview {
  const sentences = [
    ...senderSentences(effects),
    ...signatureSentences(effects),
    ...requestSentences(decision, effects),
  ];
  return { ...effects, sentences };
}

/** The changes alone, for the audit log: "unblocked mallory, 198.51.100.7; removed 1 signature". */
export function changesText({ senders, signatures, runs }: ReviewEffects): string {
  const names = (isBlocked: boolean): string[] =>
    senders.filter((each) => each.isBlocked === isBlocked && each.wasBlocked !== isBlocked).map(({ name }) => name);
  const changed = (isActive: boolean): number =>
    signatures.filter((each) => each.isActive === isActive && each.wasActive !== isActive).length;
  return [
    names(true).length > 0 && `blocked ${listed(names(true), 20)}`,
    names(false).length > 0 && `unblocked ${listed(names(false), 20)}`,
    changed(true) > 0 && `added ${counted(changed(true), "signature")}`,
    changed(false) > 0 && `removed ${counted(changed(false), "signature")}`,
    runs.length > 0 && `started ${counted(runs.length, "rerun")}`,
  ]
    .filter(Boolean)
    .join("; ");
}

/** A decision about a request, as opposed to one about a sender. */
export type RequestDecision = Exclude<ReviewDecision, { kind: "unblock" }>;
