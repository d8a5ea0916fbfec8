/**
 * Renders each feed event as one sentence with a link to the relevant page. Covers every kind of event in the
 * catalogue.
 */
import {
  checkTitle,
  type FeedEvent,
  type FeedEventKind,
  type FeedEventOf,
  type FeedSeverity,
  reviewTitle,
  stopText,
} from "@redoubt/shared";
import { formatDuration, plural } from "../../text/format.ts";
import { inert } from "../../text/inert.ts";
import type { Tone } from "../../ui/tone.ts";
import { groupTitles } from "./tolerance.ts";

const applicationActions = {
  deployed: "of the application deployed by",
  "rolled-back": "of the application restored by",
  "trial-passed": "of the application passed its trial, recorded by",
} as const;

type Sentences = { [Kind in FeedEventKind]: (event: FeedEventOf<Kind>) => string };

const sentences: Sentences = {
  "node.state": ({ node, to, from, cause }) => `${node} is ${to} (was ${from}): ${cause}`,
  "server.state": ({ server, to, cause }) => `${server} is ${to}: ${cause}`,
  "server.discarded": ({ server, verdict, cause }) => `${server} discarded, ${verdict}: ${cause}`,
  "server.misbehaved": ({ server, act, reporters, count, cause }) =>
    `${server}: ${act.replaceAll("-", " ")}${count > 1 ? `, ${count} times` : ""}, refused (${reporters.join(", ")}): ${cause}`,
  "server.replacement": ({ server, cause }) => `${server}: ${cause}`,
  "worker.attempt": ({ server, act, target, operation, count, witness }) =>
    `${server}: code of ${operation ?? "the application"} tried ${act.replaceAll("-", " ")} (${target})${count > 1 ? `, ${count} times` : ""}, seen by the ${witness}; blocked`,
  "storage.damage": ({ server, state, record, object, version, index }) =>
    index !== undefined
      ? `${server}: damage ${state} in ${index}`
      : `${server}: corruption ${state} on its disk${record < 0 ? "" : `, record ${record}`}${object === null ? "" : ` (${object}, version ${version})`}`,
  "degree.changed": ({ component, previous, wanted, decidedBy }) =>
    `${groupTitles[component]} set from ${previous} to ${wanted} by ${decidedBy}`,
  "degree.progress": ({ component, state, wanted, detail }) =>
    `Scaling ${groupTitles[component].toLowerCase()} to ${wanted}, ${state}: ${detail}`,
  "quarantine.added": ({ title, client, host, reason, check, heldUntil }) =>
    `${heldUntil ? "Held" : "Quarantined"} "${title}" of ${client} from ${host}: it ${stopText({ reason, check })}`,
  "quarantine.changed": ({ requestId, to, by, runs }) =>
    `Request ${requestId.slice(0, 10)}…: ${to === "new" ? "Back in review" : reviewTitle(to, runs)}${to === "expired" ? "" : ` (${by})`}`,
  "host.blocked": ({ host, client }) =>
    client === host ? `Blocked client ${client}` : `Blocked ${host}${client === null ? "" : ` and client ${client}`}`,
  "host.unblocked": ({ host, by }) => `Unblocked ${host} by ${by}`,
  "block.withheld": ({ host, client, cause }) =>
    `Block of ${client === null ? host : `client ${client}`} skipped: ${cause}`,
  "incident.opened": ({ title }) => `Incident opened: ${title}`,
  "incident.closed": ({ title, durationMs }) => `Incident closed after ${formatDuration(durationMs)}: ${title}`,
  "epoch.opened": ({ objectClusters, holder, cause }) =>
    `${holder} took the lease of ${plural(objectClusters, "object cluster")}: ${cause}`,
  "request.rejected": ({ host, status, cause }) => `Rejected a request from ${host} with ${status}: ${cause}`,
  "signature.learned": ({ operation, summary }) => `Signature learned for ${operation}: ${summary}`,
  "signature.changed": ({ signatureId, operation, change, cause }) =>
    `Signature ${signatureId} for ${operation} was ${change}: ${cause}`,
  "application.changed": ({ version, action, by, cause }) =>
    `Version ${version} ${applicationActions[action]} ${by}: ${cause}`,
  "breaker.changed": ({ operation, check, state, cause }) =>
    state === "open"
      ? `Acceptance test suspect: “${checkTitle(check)}” of ${operation}. ${cause}`
      : `Circuit breaker closed for “${checkTitle(check)}” of ${operation}: ${cause}`,
  "alert.delivery": ({ channel, state, detail }) => `Alert by ${channel} ${state}: ${detail}`,
  // The first page shows none of these, and does not load the words for all actions. `EventsAbout` has them.
  "audit.appended": ({ actor, action, subject }) => `${actor}: ${action} ${subject}`,
};

export function sentenceOf(event: FeedEvent): string {
  const write = sentences[event.kind] as (each: FeedEvent) => string;
  return inert(write(event));
}

/** Events with the same key are repeats, although a cause or a duration may differ. */
export function repeatKeyOf(event: FeedEvent): string {
  if (event.kind === "server.state") return `${event.server} is ${event.to}`;
  if (event.kind === "node.state") return `${event.node} is ${event.to}`;
  if (event.kind === "degree.progress") return event.changeId;
  if (event.kind === "incident.closed") return `closed ${event.title}`;
  return sentenceOf(event);
}

export const severityTones: Record<FeedSeverity, Tone> = {
  info: "idle",
  notice: "accent",
  warning: "warn",
  critical: "bad",
};

const isGoodNews = (event: FeedEvent): boolean =>
  event.kind === "incident.closed" ||
  ((event.kind === "server.state" || event.kind === "node.state") && event.to === "up") ||
  (event.kind === "degree.progress" && event.state === "done");

export const toneOfEvent = (event: FeedEvent): Tone => (isGoodNews(event) ? "good" : severityTones[event.severity]);
