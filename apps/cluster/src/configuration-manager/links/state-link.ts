/** Queries to state masters and state replicas, for administrators only. Nothing here is on the request path. */
import type { VersionRow } from "@redoubt/protocol";
import type {
  ChangeDescription,
  Decision,
  DescribeChangesMessage,
  Digest,
  HistoryRead,
  HistoryRecords,
  IndexAuditedMessage,
  MetadataQueryMessage,
  RequestId,
  ServerName,
  ToConfigurationManager,
  VersionCursor,
  VersionSearch,
  VersionRange,
} from "@redoubt/shared";
import { z } from "zod";
import type { ServerProcess } from "../../runtime/server-process.ts";
import type { Registry } from "../membership/registry.ts";
import { lacksHistory } from "../membership/views.ts";
import type { Membership } from "../membership/membership.ts";
import { Questions } from "./questions.ts";

export const METADATA_TIMEOUT_MS = 2_000;
/** A digest reads every row. The command line waits for a minute. */
const DIGEST_TIMEOUT_MS = { up: 50_000, down: 20_000 } as const;
const REPLICA_TIMEOUT_MS = 1_500;
const HISTORY_TIMEOUT_MS = 5_000;
/** A replica reads versions one after another and serves requests in between, so a long page needs more time. */
const VERSION_TIMEOUT_MS = 30;
/** Counted back from the newest. An aborted version is numbered close to the head of its time. */
const RECENT_VERSIONS = 100;

type ChangesDescription = Extract<ToConfigurationManager, { kind: "changesDescription" }>;
export type ChangeSearch = Omit<DescribeChangesMessage, "kind" | "query" | "verified">;

/** Changes as one replica knows them. */
export interface ReportedChanges {
  readonly server: ServerName;
  readonly changes: readonly ChangeDescription[];
}

export type ObjectDescription = Extract<ToConfigurationManager, { kind: "objectDescription" }>;

/** A version as a master's Postgres has it. */
export type StoredVersionEntry = VersionRow & { readonly at: number; readonly slot: number };

export interface StoredRequestStep {
  readonly slot: number;
  readonly at: number;
  readonly decisions: readonly Decision[];
  readonly versions: readonly VersionRow[];
}

/** The start of a master's retention window (ADR 0022). */
export interface KeptMetadata {
  readonly after: number;
  /** Milliseconds since 1970; null while it keeps everything. */
  readonly at: number | null;
}

export interface StoredObjectVersions {
  readonly versions: readonly StoredVersionEntry[];
  /** Older versions exist, but the master no longer retains them. */
  readonly isCut: boolean;
  readonly kept: KeptMetadata;
}

export interface StoredRequest {
  readonly steps: readonly StoredRequestStep[];
  readonly kept: KeptMetadata;
}

export interface MasterDigestAnswer {
  readonly appliedSlot: number;
  /** Older slots are not compared: this master, or another one in the comparison, no longer retains them. */
  readonly comparedAfter: number;
  readonly decidedThrough: number;
  readonly digest: string;
  readonly tables: Readonly<Record<string, string>>;
  readonly rows: Readonly<Record<string, number>>;
}

export interface ObjectHeadEntry {
  readonly object: string;
  readonly number: number;
  readonly epoch: number;
  readonly status: "pending" | "verified" | "invalid";
  readonly requestId: RequestId;
  readonly at: number;
}

export interface FoundVersions {
  /** `index`: how many versions of its slot follow it. */
  readonly versions: readonly (StoredVersionEntry & { readonly index: number })[];
  readonly next: VersionCursor | null;
  readonly kept: KeptMetadata;
}

/** The placement of object clusters. */
const placementSchema = z.array(
  z.object({
    clusters: z.array(z.object({ from: z.number(), to: z.number() })),
    epoch: z.number(),
    settledEpoch: z.number(),
    holder: z.string(),
    members: z.array(z.string()),
    faultsTolerated: z.number(),
    /** Configured replicas that are still catching up. */
    joining: z.array(z.string()),
    /** Replicas that were evicted because they lost their journals. */
    struckOff: z.array(z.string()),
    /** Lost their journals, but remain members because too few others are left. */
    lostMembers: z.array(z.string()).optional(),
    /** The journal identity of each member that is in sync. */
    journals: z.record(z.string(), z.string()).optional(),
    /** Empty member slots, which count against t. */
    vacant: z.number(),
    /** When the epoch was opened, milliseconds since 1970. */
    openedAt: z.number().nullable().default(null),
  }),
);
export type PlacementAnswer = z.infer<typeof placementSchema>;

const isFailure = (answer: unknown): answer is { error: string } =>
  typeof answer === "object" && answer !== null && "error" in answer;

export class StateLink {
  readonly history = new Questions<HistoryRecords>();
  readonly audits = new Questions<IndexAuditedMessage>();
  readonly #server: ServerProcess;
  readonly #membership: Membership;
  readonly #registry: Registry;
  readonly #metadata = new Questions<{ readonly answer: unknown }>();
  readonly #descriptions = new Questions<ObjectDescription>();
  readonly #changes = new Questions<ChangesDescription>();

  constructor(server: ServerProcess, membership: Membership, registry: Registry) {
    this.#server = server;
    this.#membership = membership;
    this.#registry = registry;
  }

  takeMetadata(message: Extract<ToConfigurationManager, { kind: "metadata" }>): void {
    this.#metadata.answer(message.query, { answer: message.answer });
  }

  takeDescription(message: ObjectDescription): void {
    this.#descriptions.answer(message.query, message);
  }

  takeChanges(message: ChangesDescription): void {
    this.#changes.answer(message.query, message);
  }

  /** The masters, the primary first. */
  get masters(): ServerName[] {
    const isPrimary = (server: ServerName): boolean => this.#registry.server(server)?.health?.role === "primary";
    const names = this.#membership.of("state-master").map(({ server }) => server);
    return [...names.filter(isPrimary), ...names.filter((server) => !isPrimary(server))];
  }

  /** One master's answer; undefined if it times out, cannot reach its database or returns an error. */
  async ask(master: ServerName, about: MetadataQueryMessage["about"], timeoutMs: number): Promise<unknown> {
    const { query, answer } = this.#metadata.ask(timeoutMs);
    this.#server.send(master, { kind: "metadataQuery", query, about });
    const found = await answer;
    return found === undefined || isFailure(found.answer) ? undefined : found.answer;
  }

  /** The first usable answer, trying the primary first. */
  async askAny(about: MetadataQueryMessage["about"], timeoutMs = METADATA_TIMEOUT_MS): Promise<unknown> {
    for (const master of this.masters) {
      const answer = await this.ask(master, about, timeoutMs);
      if (answer !== undefined) return answer;
    }
    return undefined;
  }

  /** Verified versions, newest first. */
  async objectVersions(
    object: string,
    limit: number,
    before?: { readonly slot: number; readonly number: number },
  ): Promise<StoredObjectVersions | undefined> {
    const answer = await this.askAny({ kind: "object", object, limit, ...(before ? { before } : {}) });
    return answer as StoredObjectVersions | undefined;
  }

  async findVersions(search: VersionSearch): Promise<FoundVersions | undefined> {
    return (await this.askAny({ kind: "versions", search })) as FoundVersions | undefined;
  }

  async placement(): Promise<PlacementAnswer | undefined> {
    const groups = placementSchema.safeParse(await this.askAny({ kind: "placement" })).data;
    if (groups) this.#registry.takeGroups(groups);
    return groups;
  }

  async requestSteps(requestId: RequestId): Promise<StoredRequest | undefined> {
    return (await this.askAny({ kind: "request", requestId })) as StoredRequest | undefined;
  }

  /** `from`: leave out what is older than this slot. */
  async digest(master: ServerName, from: number): Promise<MasterDigestAnswer | undefined> {
    const timeoutMs = DIGEST_TIMEOUT_MS[this.#isUp(master) ? "up" : "down"];
    return (await this.ask(master, { kind: "digest", from }, timeoutMs)) as MasterDigestAnswer | undefined;
  }

  #isUp(server: ServerName): boolean {
    return this.#registry.server(server)?.state === "up";
  }

  /** Those that lack history come last. */
  get replicas(): ServerName[] {
    const all = this.#membership.of("state-replica").map(({ server }) => server);
    return [...new Set([...this.#withHistory, ...all])];
  }

  /** The others would leave out what is older than their snapshot. */
  get #withHistory(): ServerName[] {
    const all = this.#membership.of("state-replica").map(({ server }) => server);
    return all.filter((server) => !lacksHistory(this.#registry.server(server)));
  }

  /** Each replica's unverified changes. Omits replicas that time out. */
  async unverified(search: ChangeSearch): Promise<ReportedChanges[]> {
    const answers = await Promise.all(
      this.replicas.map(async (server) => {
        const answer = await this.#askChanges(server, { ...search, verified: [] });
        return answer === undefined ? [] : [{ server, changes: answer.changes }];
      }),
    );
    return answers.flat();
  }

  /** The newest changes that await the masters' decision on one replica; none if it times out. */
  async pendingOn(server: ServerName, search: Pick<ChangeSearch, "limit" | "to">): Promise<ChangeDescription[]> {
    const answer = await this.#askChanges(server, { ...search, reads: false, verified: [] });
    return answer?.changes.filter(({ status }) => status === "pending") ?? [];
  }

  /** The reads and writes of these verified requests, from the disk of the first replica that answers. */
  async verifiedChanges(verified: readonly RequestId[]): Promise<readonly ChangeDescription[] | undefined> {
    if (verified.length === 0) return [];
    for (const server of this.#withHistory) {
      const answer = await this.#askChanges(server, { limit: 0, reads: true, verified });
      if (answer !== undefined) return answer.changes;
    }
    return undefined;
  }

  /** Undefined if the replica times out. */
  readHistory(server: ServerName, read: HistoryRead): Promise<HistoryRecords | undefined> {
    const { query, answer } = this.history.ask(HISTORY_TIMEOUT_MS);
    this.#server.send(server, { kind: "readHistory", query, read });
    return answer;
  }

  /** Begins the audit with this name, or asks how far it is. Undefined if the replica times out. */
  auditIndex(server: ServerName, audit: string, definition: string): Promise<IndexAuditedMessage | undefined> {
    const { query, answer } = this.audits.ask(REPLICA_TIMEOUT_MS);
    this.#server.send(server, { kind: "auditIndex", query, audit, definition });
    return answer;
  }

  #askChanges(server: ServerName, about: Omit<DescribeChangesMessage, "kind" | "query">) {
    const { query, answer } = this.#changes.ask(REPLICA_TIMEOUT_MS);
    this.#server.send(server, { kind: "describeChanges", query, ...about });
    return answer;
  }

  /** As {@link describe}, for the latest versions only. Replicas read each from disk, so a long history would time out. */
  async describeRecent(object: string): ReturnType<StateLink["describe"]> {
    const [newest] = (await this.objectVersions(object, 1))?.versions ?? [];
    const from = Math.max(1, (newest?.number ?? 1) - RECENT_VERSIONS);
    return this.describe(object, { from, to: Number.MAX_SAFE_INTEGER });
  }

  /** Each replica's stored versions of an object. Omits replicas that time out and, unless a value is wanted, those that lack history. */
  async describe(
    object: string,
    numbers?: VersionRange,
    { bytesOf, pageSize = 0 }: { readonly bytesOf?: Digest; readonly pageSize?: number } = {},
  ): Promise<{ server: ServerName; versions: ObjectDescription["versions"] }[]> {
    const answers = await Promise.all(
      (bytesOf ? this.replicas : this.#withHistory).map(async (server) => {
        const readingMs = this.#isUp(server) ? pageSize * VERSION_TIMEOUT_MS : 0;
        const { query, answer } = this.#descriptions.ask(Math.max(REPLICA_TIMEOUT_MS, readingMs));
        this.#server.send(server, {
          kind: "describeObject",
          query,
          object,
          ...(numbers ? { numbers } : {}),
          ...(bytesOf ? { bytesOf } : {}),
        });
        const description = await answer;
        return description === undefined ? [] : [{ server, versions: description.versions }];
      }),
    );
    return answers.flat();
  }
}
