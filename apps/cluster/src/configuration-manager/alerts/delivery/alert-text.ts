/** An incident or a feed event as a message: a few sentences and a link. Metadata only, like the feed itself. */
import {
  checkFailure,
  convictionWords,
  currentHeadline,
  type GroupNotice,
  incidentCount,
  incidentPath,
  messageOf,
  subjectLine,
} from "@redoubt/protocol";
import {
  auditSummary,
  type FeedEvent,
  formatDuration,
  pageOfEvent,
  withReadableTimes,
  reviewTitle,
} from "@redoubt/shared";
import type { AlertContent } from "./alert-deliverer.ts";

export interface AlertText {
  readonly subject: string;
  readonly text: string;
}

const VERDICTS = {
  suspected: "suspected of a fault",
  exonerated: "exonerated",
} as const;

/** One sentence per kind. */
function headline(event: FeedEvent): string {
  switch (event.kind) {
    case "node.state":
      return `${event.node} is ${event.to} (was ${event.from}): ${event.cause}`;
    case "server.state":
      return `${event.server} is ${event.to} (was ${event.from}): ${event.cause}`;
    case "server.discarded":
      return `${event.server} is ${event.verdict === "convicted" ? convictionWords(event.severity) : VERDICTS[event.verdict]}: ${event.cause}`;
    case "server.misbehaved":
      return `${event.server}: ${event.act.replaceAll("-", " ")}, refused ${event.count} times so far: ${event.cause}`;
    case "server.replacement":
      return `${event.server}: ${event.cause}`;
    case "worker.attempt":
      return `${event.server}: code of ${event.operation ?? "the application"} tried ${event.act} (${event.target})`;
    case "storage.damage":
      if (event.index !== undefined) return `${event.server}: damage ${event.state} in ${event.index}`;
      return `${event.server}: journal corruption ${event.state} at record ${event.record}${event.object === null ? "" : ` (${event.object}, version ${event.version})`}`;
    case "quarantine.added":
      return `Request ${event.heldUntil ? "held for review" : "quarantined"}: ${event.title} from ${event.client} at ${event.host} ${checkFailure(event)}`;
    case "quarantine.changed":
      return `Quarantined request is ${reviewTitle(event.to, event.runs).toLowerCase()}${event.to === "expired" ? "" : ` (${event.by})`}`;
    case "host.blocked":
      return event.client === null || event.client === event.host
        ? `${event.host} is blocked`
        : `${event.host} and client ${event.client} are blocked`;
    case "host.unblocked":
      return `${event.host} was unblocked by ${event.by}`;
    case "incident.opened":
      return `Incident: ${event.title}${event.detail === undefined ? "" : `: ${event.detail}`}`;
    case "incident.closed":
      return `Resolved after ${formatDuration(event.durationMs)}: ${event.title}`;
    case "degree.changed":
      return `${event.decidedBy} scaled ${event.component} from ${event.previous} to ${event.wanted}`;
    case "degree.progress":
      return `Scaling ${event.component} to ${event.wanted} (${event.state}): ${event.detail}`;
    case "block.withheld":
      return `${event.client ?? event.host} was not blocked: ${event.cause}`;
    case "epoch.opened":
      return `${event.holder} took over ${event.objectClusters} object clusters: ${event.cause}`;
    case "request.rejected":
      return `A request from ${event.host} was rejected with ${event.status}: ${event.cause}`;
    case "signature.learned":
      return `An attack signature was learned for ${event.operation}`;
    case "signature.changed":
      return `An attack signature for ${event.operation} was ${event.change}: ${event.cause}`;
    case "application.changed":
      return event.action === "trial-passed"
        ? `Application version ${event.version} passed its trial`
        : `${event.by} ${event.action === "deployed" ? "deployed" : "rolled back to"} application version ${event.version}`;
    case "breaker.changed":
      return `The circuit breaker of ${event.operation} is ${event.state}: ${event.cause}`;
    case "alert.delivery":
      return `An alert by ${event.channel} is ${event.state}: ${event.detail}`;
    case "audit.appended":
      return `Audit log: ${event.actor}: ${auditSummary(event)}`;
  }
}

function deadlineOf(event: FeedEvent): string {
  if (event.kind === "host.blocked" && event.until !== null) return ` until ${event.until}`;
  if (event.kind !== "quarantine.added" || event.heldUntil === undefined) return "";
  return `; without a decision, it is rejected on ${event.heldUntil}`;
}

export const eventPath = (event: FeedEvent): string =>
  (event.kind === "incident.opened" ? incidentPath(event.about ?? "", event.subject) : pageOfEvent(event)) ?? "";

export function alertText(event: FeedEvent, cluster: string, consoleUrl: string): AlertText {
  const line = headline(event).replace(/\s+/g, " ").replace(/\.$/, "");
  const sentence = withReadableTimes(`${line}${deadlineOf(event)}.`);
  return {
    subject: subjectLine(event.severity, line),
    text: [sentence, "", `${consoleUrl}${eventPath(event)}`, `cluster: ${cluster}`, ""].join("\n"),
  };
}

export function incidentContent(
  { group, stage }: Omit<GroupNotice, "key">,
  cluster: string,
  consoleUrl: string,
  repeat?: { readonly number: number; readonly nowMs: number },
): AlertContent {
  const { subject, text, path } = messageOf({ group, stage: repeat ? "opened" : stage });
  const { id, severity, causes, event, openedAtMs } = group;
  const { title, summary, asks, path: handledAt } = currentHeadline(group);
  const own = `/incidents/${id}`;
  // The link opens a page with a button, because programs also follow links.
  const acknowledge = path === own ? [] : [`Acknowledge: ${consoleUrl}${own}`];
  const reminder = repeat ? `Nobody has acknowledged this for ${formatDuration(repeat.nowMs - openedAtMs)}.\n` : "";
  return {
    purpose: "event",
    subject: repeat ? subjectLine(severity, summary, " (reminder)") : subject,
    text: [text + reminder, `${consoleUrl}${path}`, ...acknowledge, `cluster: ${cluster}`, ""].join("\n"),
    event,
    incident: { id, stage, severity, title, count: incidentCount(group), asks, path: handledAt, causes: [...causes] },
    ...(repeat && { repeat: repeat.number }),
  };
}

/** A chat message has no subject line, so the subject's tag goes before the sentence, which says the same in full. */
export function chatText({ subject, text }: AlertText): AlertText {
  const [tag] = /^\[\w+\] /.exec(subject) ?? [];
  const [sentence = "", ...rest] = text.split("\n");
  if (tag === undefined || sentence === subject) return { subject, text };
  return { subject: tag + sentence, text: rest.join("\n") };
}
