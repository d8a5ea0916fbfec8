/**
 * Maps an event from the traffic regulator to feed events and to incidents to open or close. Pure; the manager's
 * process derives database rows and commands for node agents from the same event.
 *
 * Strings in an event may come from a client, so they are limited in length here and treated only as text.
 */
import {
  type FeedFact,
  type FeedSeverity,
  isCancellationCause,
  isServiceFault,
  type QuarantineReason,
  quarantineReasons,
  type RegulatorFact,
  type ServerName,
} from "@redoubt/shared";
import { diagnosisOf, sharedAddress } from "./operation-faults.ts";

export interface IncidentFact {
  readonly key: string;
  readonly kind: string;
  readonly title: string;
  readonly severity: FeedSeverity;
  readonly subject: string;
  /** The subject's node, if the subject is a server. */
  readonly node?: string;
  /** Follows the title in alerts. */
  readonly detail?: string;
  readonly text: string;
  readonly evidence: Readonly<Record<string, unknown>>;
}

export interface FactOutcome {
  readonly events: readonly FeedFact[];
  readonly report?: IncidentFact;
  /** Incidents to close, by key, with the line that ends their timeline. */
  readonly close?: { readonly key: string; readonly text: string };
  /** Closes the incident of the server that was discarded over this request, wherever one is open. */
  readonly exonerates?: { readonly requestId: string; readonly text: string };
}

export interface FactContext {
  readonly nodeOf: (server: ServerName) => string;
  /** An operation's display title. Every role sees events, so it has no values of the input. */
  readonly titleOf: (operation: string) => string;
  /** Names the group of all requests with this operation and payload. */
  readonly payloadKeyOf?: (operation: string, payload: string) => string;
  /** ISO 8601 UTC of milliseconds since 1970. */
  readonly isoOf: (at: number) => string;
}

const NAME_MAX = 200;
const SENTENCE_MAX = 2_000;

export const nameText = (text: string | undefined): string =>
  text === undefined || text.trim() === "" ? "unknown" : text.slice(0, NAME_MAX);
export const sentenceText = (text: string): string => text.slice(0, SENTENCE_MAX);

/** Maps a reason to the feed's catalogue. An unknown one counts as an acceptance test. */
export const quarantineReasonOf = (text: string): QuarantineReason =>
  (quarantineReasons as readonly string[]).includes(text) ? (text as QuarantineReason) : "acceptance-test";

export const discardKey = (server: ServerName, incarnation: string): string =>
  `server-discarded:${server}:${incarnation}`;

export const DEADLINE_PASSED = "a deadline passed";

const DETECTORS: Readonly<Record<Extract<RegulatorFact, { kind: "discardServer" }>["detector"], string>> = {
  "acceptance-test": "an acceptance test failed",
  "checksum-vote": "the replicas' checksums differ",
  deadline: DEADLINE_PASSED,
  crash: "a worker crashed",
  refusal: "state replicas refused what it sent",
  "reply-audit": "the reply differs from the one the replicas confirmed",
};

export function outcomeOfFact(fact: RegulatorFact, context: FactContext): FactOutcome {
  switch (fact.kind) {
    case "quarantined":
      return quarantined(fact, context);
    case "discardServer":
      return discarded(fact, context);
    case "serverConvicted":
      return convicted(fact, context);
    case "misbehaviour":
      return { events: [misbehaved(fact, context)] };
    case "hostBlocked":
      return { events: [blockEvent(fact, context)] };
    case "blockWithheld":
      return blockWithheld(fact);
    case "hostUnblocked": {
      const host = nameText(fact.address ?? fact.principal);
      return {
        events: [
          {
            kind: "host.unblocked",
            severity: "notice",
            host,
            client: fact.principal === undefined ? null : nameText(fact.principal),
            by: nameText(orderedBy(fact.by)),
          },
        ],
      };
    }
    case "signatureLearned":
      return {
        events: [
          {
            kind: "signature.learned",
            severity: "notice",
            signatureId: nameText(fact.signature),
            operation: nameText(fact.operation),
            requestId: fact.requestId,
            summary: `The same input to ${nameText(fact.operation)} is refused from now on, whoever sends it.`,
          },
        ],
      };
    case "signatureChanged":
      return { events: [signatureChanged(fact)] };
    case "breakerTripped":
      return breakerTripped(fact);
    case "breakerClosed":
      return breakerClosed(fact);
    case "machineSlow":
      return { events: [], report: machineSlow(fact.operations) };
    case "machineSlowOver":
      return { events: [], close: { key: MACHINE_SLOW, text: "requests meet their deadlines again" } };
    case "epochOpened":
      return {
        events: [
          {
            kind: "epoch.opened",
            severity: "info",
            objectClusters: fact.objectClusters,
            slot: fact.epoch,
            holder: nameText(fact.holder),
            cause: sentenceText(fact.reason),
          },
        ],
      };
    case "attributed":
    case "requestExonerated":
    case "quarantineChanged":
      return { events: [] };
  }
}

function blockWithheld(fact: Extract<RegulatorFact, { kind: "blockWithheld" }>): FactOutcome {
  const { requestId, isPaused, isShared } = fact;
  const host = nameText(fact.address);
  const client = fact.principal === undefined ? null : nameText(fact.principal);
  let cause = "the address is exempt: a node, this machine, or on the allow list";
  if (client !== null) cause = "the client is on the allow list";
  if (isShared) cause = "other established callers use this address";
  if (isPaused) cause = "automatic blocking is paused";
  const event: FeedFact = { kind: "block.withheld", severity: "notice", host, client, requestId, cause };
  return { events: [event], ...(isShared && { report: sharedAddress(host, requestId) }) };
}

function signatureChanged(fact: Extract<RegulatorFact, { kind: "signatureChanged" }>): FeedFact {
  const { signature, operation, requestId, change, text } = fact;
  const names = { signatureId: nameText(signature), operation: nameText(operation) };
  return { kind: "signature.changed", severity: "notice", ...names, requestId, change, cause: sentenceText(text) };
}

function quarantined(
  fact: Extract<RegulatorFact, { kind: "quarantined" }>,
  { titleOf, payloadKeyOf, isoOf }: FactContext,
): FactOutcome {
  const reason = quarantineReasonOf(fact.reason);
  const cause = diagnosisOf(fact.evidence)?.cause;
  const event: FeedFact = {
    kind: "quarantine.added",
    severity: "warning",
    requestId: fact.requestId,
    operation: nameText(fact.operation),
    title: sentenceText(titleOf(fact.operation)),
    client: nameText(fact.clientId),
    host: nameText(fact.host),
    reason,
    check: nameText(fact.check),
    ...(payloadKeyOf && { payloadKey: payloadKeyOf(fact.operation, fact.payload) }),
    ...(cause && { cause }),
    ...(fact.heldUntil !== undefined && { heldUntil: isoOf(fact.heldUntil) }),
  };
  if (reason === "rule") return { events: [event] };
  // An administrator's own act needs no alert.
  if (fact.evidence.blamed === false && isCancellationCause(fact.check))
    return { events: fact.check === "request-cancelled" ? [] : [event] };
  const text =
    fact.evidence.failure === undefined && !isServiceFault(cause)
      ? `the request failed again by itself (${reason}): the request was at fault, the server is exonerated`
      : `the request failed in the same way on other servers (${nameText(fact.check)}): the server is exonerated`;
  return { events: [event], exonerates: { requestId: fact.requestId, text } };
}

function discarded(fact: Extract<RegulatorFact, { kind: "discardServer" }>, { nodeOf }: FactContext): FactOutcome {
  const { server, incarnation, requestId, detector, check, detail } = fact;
  const what = DETECTORS[detector];
  const cause = sentenceText(`${what} (${check}): ${detail}`);
  const event: FeedFact = {
    kind: "server.discarded",
    severity: "warning",
    server: nameText(server),
    component: "execution-server",
    node: nameText(nodeOf(server)),
    requestId,
    verdict: "suspected",
    cause,
  };
  const report: IncidentFact = {
    key: discardKey(server, incarnation),
    kind: "server-discarded",
    title: `${server} was discarded: ${what}`,
    severity: "warning",
    subject: server,
    text: `${cause}; its certificate was revoked and its process killed`,
    evidence: { requestId, detector, check, detail: sentenceText(detail), incarnation },
  };
  return { events: [event], report };
}

/** A server that gave no result may only have lost its host or its network. */
export const convictionWords = (severity: FeedSeverity): string =>
  severity === "critical" ? "confirmed faulty" : "hung, crashed or unreachable";

function convicted(fact: Extract<RegulatorFact, { kind: "serverConvicted" }>, { nodeOf }: FactContext): FactOutcome {
  const { server, incarnation, requestId, evidence, detector } = fact;
  const event: FeedFact = {
    kind: "server.discarded",
    // A process that hung or crashed has given no wrong result.
    severity: detector === "deadline" || detector === "crash" ? "warning" : "critical",
    server: nameText(server),
    component: "execution-server",
    node: nameText(nodeOf(server)),
    requestId,
    verdict: "convicted",
    cause: sentenceText(evidence),
  };
  const text = sentenceText(`${convictionWords(event.severity)}: ${evidence}; the process was replaced`);
  return { events: [event], close: { key: discardKey(server, incarnation), text } };
}

/** An informational event. A server that is discarded for the act gets a separate event and incident. */
function misbehaved(fact: Extract<RegulatorFact, { kind: "misbehaviour" }>, { nodeOf }: FactContext): FeedFact {
  const { server, component, act, requestId, ticketDigest, changeDigests, reporters, confirmed, count, detail } = fact;
  return {
    kind: "server.misbehaved",
    severity: confirmed ? "warning" : "notice",
    server: nameText(server),
    component,
    node: nameText(nodeOf(server)),
    act,
    requestId,
    ticketDigest,
    changeDigests: changeDigests.slice(0, 8),
    reporters: reporters.slice(0, 64).map(nameText),
    confirmed,
    count,
    cause: sentenceText(detail),
  };
}

type BreakerFact = Pick<
  Extract<RegulatorFact, { kind: "breakerTripped" }>,
  "applicationVersion" | "operation" | "check"
>;

const breakerKey = ({ applicationVersion, operation, check }: BreakerFact): string =>
  `acceptance-test-suspect:${applicationVersion.slice(0, HASH_SHOWN)}:${nameText(operation)}:${nameText(check)}`;

const HASH_SHOWN = 12;
/** Ways in which an operation fails before there is anything to test. */
const HANDLER_FAULTS: ReadonlyMap<string, string> = new Map([
  ["thrown", "throws an error"],
  ["oversize", "exceeds a size limit or stores a duplicate"],
  ["crash", "crashes its worker"],
  ["timeout", "times out"],
  ["cpu", "exceeds its CPU limit"],
  ["process-gone", "crashes its server"],
]);

/** The incident names the one step that resolves it, since its reader may have just been woken up. */
function breakerTripped(fact: Extract<RegulatorFact, { kind: "breakerTripped" }>): FactOutcome {
  const { applicationVersion, previousVersion, retracted, fault } = fact;
  const operation = nameText(fact.operation);
  const check = nameText(fact.check);
  const wayBack =
    previousVersion === undefined
      ? "this version replaced no other: correct it, and redoubt app deploy FOLDER"
      : `run redoubt app rollback (to version ${previousVersion.slice(0, HASH_SHOWN)}), or roll back in the console`;
  const takenBack = retracted === 0 ? "" : `; ${retracted} requests that it had rejected are cleared`;
  const cause = sentenceText(
    fault
      ? `${operation} is on trial, and a request failed ${check} on several servers: the application is at fault, and nobody is blamed${takenBack}. ${fault.detail}`
      : `requests of several clients failed ${check} of ${operation}, also in isolation: the circuit breaker is open, and nobody is blamed${takenBack}`,
  );
  const report: IncidentFact = {
    key: breakerKey(fact),
    kind: "acceptance-test-suspect",
    title: HANDLER_FAULTS.has(check)
      ? `Application fault: ${operation} ${HANDLER_FAULTS.get(check)}`
      : `Acceptance test suspect: ${check} of ${operation}`,
    severity: "critical",
    subject: operation,
    text: `${cause}; ${wayBack}`,
    evidence: { operation, check, applicationVersion, previousVersion: previousVersion ?? null, retracted },
  };
  const event: FeedFact = {
    kind: "breaker.changed",
    severity: "critical",
    applicationVersion,
    operation,
    check,
    state: "open",
    cause,
  };
  if (!fault) return { events: [event], report };
  const text = "the request fails on other servers too: the application is at fault, the server is exonerated";
  return { events: [event], report, exonerates: { requestId: fault.requestId, text } };
}

function breakerClosed(fact: Extract<RegulatorFact, { kind: "breakerClosed" }>): FactOutcome {
  const { applicationVersion } = fact;
  const event: FeedFact = {
    kind: "breaker.changed",
    severity: "notice",
    applicationVersion,
    operation: nameText(fact.operation),
    check: nameText(fact.check),
    state: "closed",
    cause: sentenceText(fact.cause),
  };
  return { events: [event], close: { key: breakerKey(fact), text: sentenceText(`closed: ${fact.cause}`) } };
}

const MACHINE_SLOW = "machine-too-slow";

function machineSlow(operations: readonly string[]): IncidentFact {
  const names = operations.map(nameText);
  return {
    key: MACHINE_SLOW,
    kind: MACHINE_SLOW,
    title: `This machine is too slow for the operation${names.length === 1 ? "" : "s"} ${sentenceText(names.join(", "))}`,
    severity: "warning",
    subject: nameText(names[0]),
    text: "requests are late because servers wait for a CPU. No server is replaced for it, and fewer requests are admitted at a time. Stop other work on the machine, or add CPUs",
    evidence: { operations: names },
  };
}

function blockEvent(
  fact: Extract<RegulatorFact, { kind: "hostBlocked" }>,
  { isoOf }: Pick<FactContext, "isoOf">,
): FeedFact {
  return {
    kind: "host.blocked",
    severity: "warning",
    host: nameText(fact.address ?? fact.principal),
    client: fact.principal === undefined ? null : nameText(fact.principal),
    requestId: fact.requestId ?? null,
    until: fact.until === undefined ? null : isoOf(fact.until),
  };
}

/** Commands are named `<id>/<issuer>`. */
export function orderedBy(order: string | undefined): string {
  if (order?.startsWith("breaker/")) return "the breaker";
  if (order?.startsWith("version/")) return "a version that accepts it";
  return order?.slice(order.indexOf("/") + 1) || "administrator";
}
