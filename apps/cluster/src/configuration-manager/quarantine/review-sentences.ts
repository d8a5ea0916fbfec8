/** The effects of a decision in sentences. Every sentence is derived from what the regulator computed. Pure. */
import type { ReviewDecision, ReviewEffects, SenderEffect, SignatureEffect } from "@redoubt/shared";
import type { DecisionPreview } from "./types.ts";

const HOUR_MS = 3_600_000;

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;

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
  const sentences = [...byHeading].map(([heading, names]) => `${heading}: ${names.join(", ")}.`);
  return moreSenders === 0 ? sentences : [...sentences, `${moreSenders} more clients and addresses are affected.`];
}

function signatureSentence({ signature, operation, wasActive, isActive }: SignatureEffect): string {
  if (isActive)
    return `${wasActive ? "Keeps" : "Adds"} signature ${signature}: whoever sends this payload to ${operation} is rejected and blocked.`;
  return wasActive
    ? `Removes signature ${signature}: this payload is no longer rejected on arrival.`
    : `No signature matches this payload of ${operation}.`;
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
    ...effects.signatures.map(signatureSentence),
    ...(effects.withdrawn ?? []).map((id) => `Removes signature ${id}, which was learned from it.`),
    ...requestSentences(decision, effects),
  ];
  return { ...effects, sentences };
}

/** The changes alone, for the audit log: "unblocked mallory, 198.51.100.7; removed 1 signature". */
export function changesText({ senders, signatures, runs }: ReviewEffects): string {
  const names = (isBlocked: boolean): string[] =>
    senders.filter((each) => each.isBlocked === isBlocked && each.wasBlocked !== isBlocked).map(({ name }) => name);
  const listed = (all: string[]): string =>
    all.slice(0, 20).join(", ") + (all.length > 20 ? ` and ${all.length - 20} more` : "");
  const changed = (isActive: boolean): number =>
    signatures.filter((each) => each.isActive === isActive && each.wasActive !== isActive).length;
  return [
    names(true).length > 0 && `blocked ${listed(names(true))}`,
    names(false).length > 0 && `unblocked ${listed(names(false))}`,
    changed(true) > 0 && `added ${counted(changed(true), "signature")}`,
    changed(false) > 0 && `removed ${counted(changed(false), "signature")}`,
    runs.length > 0 && `started ${counted(runs.length, "rerun")}`,
  ]
    .filter(Boolean)
    .join("; ");
}

/** A decision about a request, as opposed to one about a sender. */
export type RequestDecision = Exclude<ReviewDecision, { kind: "unblock" }>;
