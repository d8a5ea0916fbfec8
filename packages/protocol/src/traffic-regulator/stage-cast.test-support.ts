/**
 * Fixtures for scripted regulator tests: a small application, servers, clients, and text descriptions of journal
 * records.
 */
import {
  type Answer,
  type AnyMessage,
  type ClaimPrimaryMessage,
  DATA_FORMAT,
  type Decision,
  type Digest,
  encodeSummary,
  type NotPassed,
  type RegulatorConfigurationMessage,
  type RequestId,
  type ServerName,
  type Ticket,
  type Verdict,
  type VersionReference,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { digestReply, digestSummary, digestText, objectClusterOf } from "../digests.ts";
import { nodeHasher as hasher } from "../testing/hasher.test-support.ts";
import type { RegulatedApplication, RegulatorRecord } from "./types.ts";

export interface Dispatched {
  readonly ticket: Ticket;
  readonly server: ServerName;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly disposable: boolean;
  readonly run: string | undefined;
  /** All entries of its batch, if it is not alone there. */
  readonly batch?: readonly { readonly ticket: Ticket }[];
}

export interface AnswerOptions {
  readonly verdict?: Verdict;
  /** The verdict on the whole batch. By default it follows from `verdict`. */
  readonly notPassed?: NotPassed;
  readonly change?: string;
  readonly reply?: string;
  readonly follows?: readonly Digest[];
  readonly durable?: boolean;
  readonly reads?: readonly VersionReference[];
}

export const MASTERS = ["state-master-1", "state-master-2", "state-master-3"];
export const MEMBERS = ["state-replica-1", "state-replica-2", "state-replica-3"];
export const SERVERS = ["execution-server-1", "execution-server-2", "execution-server-3"];
export const TESTERS = ["acceptance-test-server-1", "acceptance-test-server-2"];

/** How long a quarantined `save` is held. */
export const HOLD_MS = 60_000;

export const credentialOf = (client: string): Digest => digestText(hasher, "credential", client);

/** `put {object}` writes, `get {object}` reads, `save` is a `put` that is held when quarantined, `forbidden` needs a role nobody has. */
export const application: RegulatedApplication = {
  version: "application",
  genesisObjects: [],
  operationOf: (name) => {
    if (name === "save") return { allow: [], holdMs: HOLD_MS };
    if (name === "treat") return { allow: [], maskedFields: new Set(["allergies"]) };
    return name === "put" || name === "get"
      ? { allow: [] }
      : name === "forbidden"
        ? { allow: ["operator"] }
        : undefined;
  },
  validate: (_operation, inputText) => {
    const { object } = JSON.parse(inputText) as { object?: unknown };
    return typeof object === "string" ? [] : [{ field: "/object", expected: "text", got: typeof object }];
  },
  evaluateAccess: (operation, inputText) => {
    const { object, objects } = JSON.parse(inputText) as { object: string; objects?: readonly string[] };
    const mode = operation === "get" ? "read" : "write";
    return { ok: true, value: (objects ?? [object]).map((name) => ({ object: name, mode })) };
  },
  clusterOf: (object) => objectClusterOf(hasher, object),
  isReadOnly: (operation) => operation === "get",
  homeOf: () => undefined,
  deadlineMsOf: () => 1_000,
  genesisValue: () => undefined,
};

export const configurationOf = (
  changes: Partial<RegulatorConfigurationMessage> = {},
): RegulatorConfigurationMessage => ({
  kind: "regulatorConfiguration",
  version: 1,
  dataFormat: DATA_FORMAT,
  clients: ["alice", "bob", "carol", "dave"].map((id) => ({
    id,
    name: id,
    keyHash: credentialOf(id),
    roles: ["client"],
  })),
  executionServers: SERVERS.map((server) => ({ server, incarnation: "1", publicKey: `key of ${server}` })),
  acceptanceTestServers: TESTERS,
  members: MEMBERS,
  masters: MASTERS,
  faultsTolerated: 1,
  profile: "optimized",
  strictPaper: false,
  exemptAddresses: [],
  ...changes,
});

export function recordLine(name: (requestId: RequestId) => string, record: RegulatorRecord): string | undefined {
  switch (record.kind) {
    case "admitted":
      return `L3 + ${name(record.requestId)} of ${record.clientId}`;
    case "verified":
      return `L3 -> L2 ${name(record.requestId)} ${record.status}`;
    case "quarantined":
      return `L1 + ${name(record.requestId)} ${record.reason}: ${record.check}${record.blamed ? "" : " (nobody blamed)"}${record.hold ? " (held)" : ""}`;
    case "blocked":
      return `block ${record.principal ?? "-"} ${record.address ?? "-"}`;
    case "signature":
      return "signature learned";
    case "unqualified":
      return `L1 + unqualified ${record.status} ${record.problem}`;
    case "fact":
      if (record.fact.kind === "discardServer") return `fact: discard ${record.fact.server} (${record.fact.detector})`;
      if (record.fact.kind === "serverConvicted") return `fact: ${record.fact.server} convicted`;
      return undefined;
    default:
      return undefined;
  }
}

/** A message of a member that changes nothing. */
export const SIGN_OF_LIFE: AnyMessage = {
  kind: "refusalReport",
  executionServer: "execution-server-9",
  requestId: "0".repeat(64) as RequestId,
  attempt: 1,
  reason: "order",
  detail: "",
};

export const REPLY = '{"body":{"done":true},"status":200}';

type Batched = Pick<Dispatched, "ticket" | "batch">;

/** The same attempts as entries of one batch. */
export const inOneBatch = <const Entries extends readonly Dispatched[]>(entries: Entries): Entries =>
  entries.map((entry) => ({ ...entry, batch: entries })) as unknown as Entries;

/** The summary of the batch that an attempt is in. Another name gives another content. */
export function summaryOf({ ticket, batch = [{ ticket }] }: Batched, name = "change"): Uint8Array {
  const terms = ticket.body;
  const links = terms.clusters.map(({ cluster, epoch }) => ({
    cluster,
    epoch,
    predecessorSerial: 0,
    follows: ZERO_DIGEST,
  }));
  const replyDigest = digestReply(hasher, REPLY);
  const manifest = batch.map(({ ticket: { body } }) => ({
    requestId: body.requestId,
    attempt: body.attempt,
    admittedAt: body.now,
    replyDigest,
    writes: [],
  }));
  return encodeSummary({ terms, serial: 1, links, manifest }, digestText(hasher, "content", name));
}

export const changeOf = (dispatched: Batched, name = "change"): Digest =>
  digestSummary(hasher, summaryOf(dispatched, name));

/** What a member says about an attempt. */
export function answerOf(dispatched: Dispatched, options: AnswerOptions = {}): Answer {
  const { verdict, change = "change", reply = REPLY, follows = [], durable = true, reads } = options;
  const index = dispatched.batch?.findIndex(({ ticket }) => ticket === dispatched.ticket) ?? 0;
  return {
    requestId: dispatched.requestId,
    attempt: dispatched.attempt,
    changeDigest: changeOf(dispatched, change),
    replyDigest: digestReply(hasher, reply),
    index,
    notPassed: options.notPassed ?? (verdict && (verdict.kind === "pass" ? [] : [index])),
    follows,
    durable,
    known: false,
    ...(verdict ? { verdict } : {}),
    ...(reads ? { reads } : {}),
    reply,
  };
}

interface Masters {
  readonly core: { readonly epoch: number };
  readonly nextSlot: number;
  decide(decision: Decision): unknown;
  message(from: string, message: AnyMessage): unknown;
}

/** Grants the lease, or confirms what the regulator says about the shortcut. */
export function answerClaim(stage: Masters, { component, nonce, shortcut: claimed }: ClaimPrimaryMessage): void {
  const server = "traffic-regulator-1";
  const shortcut = claimed && { number: claimed.number, isSuspended: claimed.released !== undefined, slot: 0 };
  if (shortcut) stage.message("state-master-1", { kind: "primaryIs", server, epoch: stage.core.epoch, shortcut });
  else stage.decide({ kind: "primary", component, server, epoch: stage.nextSlot, nonce });
}
