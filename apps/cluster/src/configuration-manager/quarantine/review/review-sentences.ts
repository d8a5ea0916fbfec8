/** The effects of a decision in sentences. Every sentence is derived from what the regulator computed. Pure. */
import type { ReviewDecision, ReviewEffects, SenderEffect } from "@redoubt/shared";
import type { DecisionPreview, RequestsPreview, RevokedRequest } from "./types.ts";

const HOUR_MS = 3_600_000;

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** The answer's `senders` has them all. */
export const NAMES_SHOWN_MAX = 10;

export const listed = (all: readonly string[], max: number): string =>
  all.slice(0, max).join(", ") + (all.length > max ? ` and ${all.length - max} more` : "");

function durationText(ms: number): string {
  if (ms === 0) return "until it is lifted";
  if (ms % (24 * HOUR_MS) === 0) return `for ${counted(ms / (24 * HOUR_MS), "day")}`;
  return ms % HOUR_MS === 0 ? `for ${counted(ms / HOUR_MS, "hour")}` : `for ${counted(Math.ceil(ms / 1000), "second")}`;
}

/** Undefined if nothing changes for the sender, unless the decision's name would suggest otherwise. */
function headingOf(decision: ReviewDecision["kind"], sender: SenderEffect): string | undefined {
  const { kind, wasBlocked, isBlocked, losesBlock, isExempt, isShared, isIndirect, blockMs } = sender;
  const why = isIndirect ? " (sent the same payload)" : "";
  if (isBlocked && !wasBlocked) return `Blocks ${durationText(blockMs)}${why}`;
  if (wasBlocked && !isBlocked) return `Unblocks${why}`;
  if (isBlocked && decision === "confirm") return "Confirms the block of";
  if (isBlocked) return losesBlock ? "Stays blocked for another reason" : "Stays blocked";
  if (decision !== "confirm" || kind === "address") return undefined;
  if (isExempt) return "Cannot block (on the allow list, or an address of the cluster)";
  return isShared ? "Cannot block (other callers use this address)" : undefined;
}

function senderSentences({ kind }: ReviewDecision, { senders, moreSenders }: ReviewEffects): string[] {
  const byHeading = new Map<string, string[]>();
  for (const sender of senders) {
    const heading = headingOf(kind, sender);
    if (heading) byHeading.set(heading, [...(byHeading.get(heading) ?? []), `${sender.kind} ${sender.name}`]);
  }
  const sentences = [...byHeading].map(([heading, names]) => `${heading}: ${listed(names, NAMES_SHOWN_MAX)}.`);
  return moreSenders === 0 ? sentences : [...sentences, `${moreSenders} more clients and addresses are affected.`];
}

function signatureSentences({ signatures, withdrawn = [] }: ReviewEffects): string[] {
  const added = signatures.filter(({ wasActive, isActive }) => isActive && !wasActive).length;
  const removed = signatures.filter(({ wasActive, isActive }) => wasActive && !isActive).length + withdrawn.length;
  return [
    added > 0 && `Adds ${counted(added, "signature")}: whoever sends the same payload is rejected and blocked.`,
    removed > 0 && `Removes ${counted(removed, "signature")}, so that such input is admitted again.`,
  ].filter((sentence) => sentence !== false);
}

const RESENT = {
  succeeded: "and that has succeeded. This run would do it a second time",
  pending: "and that is running now. This run may do it a second time",
  quarantined: "and that was quarantined too. Running both would do it twice",
} as const;

function resendSentences({ runs, resent }: ReviewEffects): string[] {
  if (resent.length === 0)
    return runs.some(({ requestId, runsAs }) => requestId !== runsAs)
      ? ["The sender is not known to have sent the same again."]
      : [];
  return Object.entries(RESENT).flatMap(([state, outcome]) => {
    const found = resent.filter((each) => each.state === state);
    const names = found.map(({ requestId, as }) => `${requestId.slice(0, 12)} as ${as.slice(0, 12)}`);
    return found.length === 0 ? [] : `The sender has sent the same again (${listed(names, 3)}), ${outcome}.`;
  });
}

function requestSentences(decision: ReviewDecision, effects: ReviewEffects): string[] {
  const { requestIds, runs, rejected, skipped, evicted } = effects;
  const held = runs.filter(({ requestId, runsAs }) => requestId === runsAs).length;
  const others = requestIds.length - runs.length - rejected.length;
  const isRun = decision.kind === "release" && decision.rerun;
  const isReopening = decision.kind === "reopen";
  const parts: [number, (requests: string) => string][] = [
    [held, (requests) => `Runs ${requests}. The client gets the reply if the acceptance test passes.`],
    [runs.length - held, (requests) => `Runs ${requests} again under a new ID, with the acceptance test.`],
    [
      runs.length - held,
      (requests) =>
        `The sender was told that ${requests} had been rejected and had changed nothing. It learns of the run only if it polls or retries with the same key.`,
    ],
    [
      runs.length > 1 ? runs.length : 0,
      (requests) => `The ${requests} run one after another, in their order of arrival.`,
    ],
    [rejected.length, (requests) => `Rejects ${requests}. The client gets 403.`],
    [isRun ? others : 0, (requests) => `Cannot run ${requests}: already run, or no longer runnable.`],
    [isRun ? 0 : others, (requests) => `${isReopening ? "Reopens" : "Closes"} the review of ${requests}.`],
    [skipped.length, (requests) => `Skips ${requests} that already left the quarantine and ran.`],
    [
      decision.kind === "confirm" || isReopening ? evicted.length : 0,
      (requests) => `Cannot block the senders of ${requests} that the regulator's log no longer holds.`,
    ],
  ];
  return parts.filter(([count]) => count > 0).map(([count, sentence]) => sentence(counted(count, "request")));
}

export function describeEffects(decision: ReviewDecision, effects: ReviewEffects): DecisionPreview {
  const requests = [...requestSentences(decision, effects), ...resendSentences(effects)];
  const sanctions = [...senderSentences(decision, effects), ...signatureSentences(effects)];
  // What the decision is named after comes first.
  const isAboutRequests =
    effects.runs.length > 0 || decision.kind === "reject" || (decision.kind === "release" && decision.rerun);
  return { ...effects, sentences: isAboutRequests ? [...requests, ...sanctions] : [...sanctions, ...requests] };
}

export function revocationSentences(revoked: readonly RevokedRequest[], insist: boolean): string[] {
  return [...new Set(revoked.map(({ cause }) => cause))].map((cause) => {
    const senders = revoked.filter((each) => each.cause === cause).map(({ client }) => client);
    const requests = `${counted(senders.length, "request")} from ${listed([...new Set(senders)], NAMES_SHOWN_MAX)}`;
    return insist ? `Includes ${requests}, although ${cause}.` : `Skips ${requests}: ${cause}.`;
  });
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

/** Ends an audit entry's summary. */
export function revokedText({ revoked, requestIds }: Pick<RequestsPreview, "revoked" | "requestIds">): string {
  if (revoked.length === 0) return "";
  const verb = requestIds.some((id) => id === revoked[0]?.requestId) ? "insisted on" : "skipped";
  return `; ${verb} ${counted(revoked.length, "request")} whose sender's access was revoked`;
}

/** A decision about a request, as opposed to one about a sender. */
export type RequestDecision = Exclude<ReviewDecision, { kind: "unblock" }>;
