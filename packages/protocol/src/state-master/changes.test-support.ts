/** Summaries of batches as members would make them, with valid digests. */
import {
  ByteWriter,
  type ChangeName,
  encodeSummary,
  LEGACY_TAG,
  type LegacySummary,
  type ManifestEntry,
  type TicketBody,
  writeLegacySummary,
  type Digest,
  type Epoch,
  type ObjectClusterNumber,
  type Profile,
  type RequestId,
  type ServerName,
  type VersionReference,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { digestSummary, digestText } from "../digests.ts";
import { nodeHasher } from "../testing/hasher.test-support.ts";
import { type MasterChange, toMasterChange } from "./commands.ts";

export const MEMBERS: readonly ServerName[] = ["state-replica-1", "state-replica-2", "state-replica-3"];
export const HOLDER = "execution-server-1";

export const digestOf = (text: string): Digest => digestText(nodeHasher, "test", text);
export const requestIdOf = (text: string): RequestId => digestOf(text) as string as RequestId;

export interface ChangeSpec {
  readonly request: string;
  readonly attempt?: number;
  readonly epoch: Epoch;
  /** Last change in every cluster it touches, or one per cluster. */
  readonly follows?: Digest | Readonly<Record<ObjectClusterNumber, Digest>>;
  /** With several, it is a change from before batches. */
  readonly clusters?: readonly ObjectClusterNumber[];
  readonly serial?: number;
  readonly admittedAt?: number;
  readonly readOnly?: boolean;
  readonly profile?: Profile;
  readonly testers?: readonly string[];
  readonly reply?: string;
  /** Objects written, with their parents. */
  readonly writes?: readonly (VersionReference & { readonly parent: Omit<VersionReference, "object"> })[];
  /** The entries after the first. */
  readonly more?: readonly EntrySpec[];
}

type EntrySpec = Pick<ChangeSpec, "request" | "attempt" | "admittedAt" | "reply" | "writes">;

/** A batch, named by its first request. */
export interface TestChange extends ChangeName {
  readonly replyDigest: Digest;
  readonly summary: Uint8Array;
  readonly change: MasterChange;
}

const entryOf = ({ request, attempt = 1, admittedAt = 1, reply = request, writes = [] }: EntrySpec): ManifestEntry => ({
  requestId: requestIdOf(request),
  attempt,
  admittedAt,
  replyDigest: digestOf(`reply ${reply}`),
  writes,
});

export function makeChange(spec: ChangeSpec): TestChange {
  const { request, epoch, follows = ZERO_DIGEST, clusters = [5], serial = 1, writes = [], more = [] } = spec;
  const { requestId, attempt, admittedAt, replyDigest } = entryOf(spec);
  const ticket: TicketBody = {
    requestId,
    attempt,
    operation: "transfer",
    applicationVersion: "v1",
    inputDigest: digestOf(`input ${request}`),
    principal: "client-1",
    now: admittedAt,
    seed: digestOf(`seed ${request}`),
    readOnly: spec.readOnly ?? false,
    executionServer: HOLDER,
    regulatorEpoch: 1,
    clusters: clusters.map((cluster) => ({ cluster, epoch, members: MEMBERS })),
    home: clusters[0] as number,
    profile: spec.profile ?? "optimized",
    testers: spec.testers ?? MEMBERS.slice(0, 2),
    faultsTolerated: 1,
    expiresAt: 10_000,
  };
  const links = clusters.map((cluster) => ({
    cluster,
    epoch,
    predecessorSerial: serial - 1,
    follows: typeof follows === "string" ? follows : (follows[cluster] ?? ZERO_DIGEST),
  }));
  const summary =
    clusters.length > 1
      ? legacySummary({ ticket, mastersEntry: ZERO_DIGEST, replyDigest, reads: [], writes, serial, links })
      : encodeSummary({ terms: ticket, serial, links, manifest: [spec, ...more].map(entryOf) }, ZERO_DIGEST);
  const digest = digestSummary(nodeHasher, summary);
  return { digest, requestId, attempt, replyDigest, summary, change: toMasterChange({ digest, summary }) };
}

function legacySummary(summary: LegacySummary): Uint8Array {
  const writer = new ByteWriter().u8(LEGACY_TAG);
  writeLegacySummary(writer, summary);
  return writer.finish();
}

/** A chain of changes in one cluster, each following the one before. */
export function makeChain(names: readonly string[], epoch: Epoch, first: Digest = ZERO_DIGEST): TestChange[] {
  const chain: TestChange[] = [];
  for (const request of names) {
    chain.push(makeChange({ request, epoch, follows: chain.at(-1)?.digest ?? first, serial: chain.length + 1 }));
  }
  return chain;
}

/** Version of an object with a made-up C1. */
export const versionOf = (object: string, number: number, epoch: Epoch): VersionReference => ({
  object,
  number,
  epoch,
  c1: number === 0 ? ZERO_DIGEST : digestOf(`${object} ${number} ${epoch}`),
});

/** The write of the next version of an object. */
export function writeOf(object: string, number: number, epoch: Epoch, parentEpoch: Epoch = number === 1 ? 0 : epoch) {
  const { number: parentNumber, c1 } = versionOf(object, number - 1, parentEpoch);
  return { ...versionOf(object, number, epoch), parent: { number: parentNumber, epoch: parentEpoch, c1 } };
}
