/** The state of an execution server and of one execution, and the per-object queues for transactions that conflict. */

import type {
  ChangeRecord,
  Digest,
  Epoch,
  ExecutionFailedMessage,
  ManifestEntry,
  RequestId,
  ServerName,
  ShadowRunMessage,
  StoredVersion,
  Terms,
  Ticket,
  VersionReference,
} from "@redoubt/shared";
import type { DataPort, DeclaredAccess, ObjectWrite } from "../application-port.ts";
import type { Applications } from "../applications.ts";
import { attemptKey } from "../attempt-key.ts";
import type { Step as StepOf } from "../core.ts";
import type { DomainCache } from "./cache.ts";
import type { Outgoing } from "./outgoing.ts";
import type { FetchTally } from "./tally.ts";
import type { ExecutionServerConfiguration, ExecutionServerDependencies, ExecutionServerEffect } from "./types.ts";

/** One step of this core. */
export type Step = StepOf<ExecutionServerEffect>;

/** One attempt of one request, or one shadow run, at this server. */
export interface Execution {
  readonly ticket: Ticket;
  readonly input: string;
  readonly disposable: boolean;
  readonly verifiesFailures: boolean;
  readonly keepsBugsOpen: boolean;
  readonly keepsViolationsOpen?: boolean | undefined;
  /** Present when stored data decides what it touches. `declared` and `objects` then follow what has been fetched. */
  readonly data: DataPort | undefined;
  declared: readonly DeclaredAccess[];
  objects: readonly string[];
  /** The queues that it joins after a conflict. */
  readonly lineKeys: readonly string[];
  /** It only reads, so it can run beside other readers at the head of its queues. */
  readonly isShared: boolean;
  /** The handler's result, while index pages are fetched for it. */
  outcome: Effects | undefined;
  readonly shadow: { readonly run: string; readonly given: ShadowRunMessage["given"] } | undefined;
  /** For a shadow run or a pinned read, which work on a snapshot of their own: the existing versions to start from. */
  readonly at: ReadonlyMap<string, VersionReference> | undefined;
  /** Name of its current run in a worker; undefined while it waits or fetches. */
  running: string | undefined;
  /** What the run was given. */
  snapshot: ReadonlyMap<string, StoredVersion | null>;
  conflicts: number;
  isLined: boolean;
  /** Monotonic. */
  readonly arrivedAt: number;
  fetch: Fetch | undefined;
  /** Fetches that were sent for it. */
  fetches: number;
}

export interface Fetch {
  readonly name: string;
  readonly tally: FetchTally;
  againAt: number;
  readonly refusals: Set<ServerName>;
  /** The objects of its latest round. */
  asked: ReadonlySet<string>;
  askedAt: number;
  /** How long that round is not repeated; 0 before the first. */
  backoffMs: number;
  /** The known versions of the execution's objects at the latest round, in their order. */
  basis: readonly (StoredVersion | null | undefined)[];
}

/** What a run did. */
export interface Effects {
  readonly reply: string;
  readonly reads: readonly string[];
  readonly writes: readonly ObjectWrite[];
}

/** `digest`: of its batch, once that is closed. */
export interface Sent {
  readonly kind: "sent";
  digest: Digest | undefined;
}

/** The result of a dispatch, kept to answer duplicates. */
export type Handled = { readonly kind: "active" } | Sent | ExecutionFailedMessage;

/** A transaction whose versions are in the cache, and whose batch is still open. */
export interface CommittedEntry extends Omit<ChangeRecord, "serial" | "links"> {
  readonly manifest: ManifestEntry;
  readonly handled: Sent;
}

export interface OpenBatch {
  readonly terms: Terms;
  readonly entries: CommittedEntry[];
  readonly requests: Set<RequestId>;
  readonly written: Set<string>;
  size: number;
  readonly closeAt: number;
}

export interface Engine {
  readonly dependencies: ExecutionServerDependencies;
  readonly applications: Applications;
  readonly configuration: ExecutionServerConfiguration;
  readonly cache: DomainCache;
  readonly open: { reads: OpenBatch | undefined; writes: OpenBatch | undefined };
  readonly outgoing: Outgoing;
  readonly lines: ObjectLines<Execution>;
  /** By request and attempt, or by run. Oldest first. */
  readonly handled: Map<string, Handled>;
  /** Neither sent nor failed yet. */
  readonly active: Set<Execution>;
  /** By name of the run in a worker. */
  readonly running: Map<string, Execution>;
  /** By name of the fetch, in the order they are to be repeated. */
  readonly fetching: Map<string, Execution>;
  /** Results of shadow runs, for when the regulator asks again. */
  readonly shadowResults: Map<string, ChangeRecord>;
  regulator: ServerName;
  /** Epoch of its lease, as its tickets say. */
  regulatorEpoch: Epoch;

  /** Makes names of runs and fetches unique. */
  names: number;
}

/** A request that is admitted again counts its attempts from 1, so the admission time is part of the key. */
export const handledKey = ({ ticket, shadow }: Pick<Execution, "ticket" | "shadow">): string =>
  shadow ? `run:${shadow.run}` : `${attemptKey(ticket.body)}@${ticket.body.now}`;

/**
 * Per-object queues of executions. Transactions run optimistically. One that loses a conflict queues for all objects
 * that it declares and runs when it is first in each, so a hot object costs a request at most two runs. All queues are
 * joined at once and in the same order, so they cannot deadlock. Shared members at the head of a queue run together.
 */
export class ObjectLines<Member extends { readonly isShared: boolean }> {
  readonly #lines = new Map<string, Set<Member>>();

  isLined(object: string): boolean {
    return this.#lines.has(object);
  }

  join(member: Member, objects: readonly string[]): void {
    for (const object of objects) {
      const line = this.#lines.get(object) ?? new Set();
      this.#lines.set(object, line.add(member));
    }
  }

  isFirst(member: Member, objects: readonly string[]): boolean {
    return objects.every((object) => this.#head(object).includes(member));
  }

  /** The first member, and the shared ones that follow a shared one. */
  #head(object: string): Member[] {
    const head: Member[] = [];
    for (const member of this.#lines.get(object) ?? []) {
      if (member.isShared || head.length === 0) head.push(member);
      if (!member.isShared) break;
    }
    return head;
  }

  /** Returns those that may have become first. */
  leave(member: Member, objects: readonly string[]): Set<Member> {
    const next = new Set<Member>();
    for (const object of objects) {
      const line = this.#lines.get(object);
      if (!line?.delete(member)) continue;
      if (line.size === 0) this.#lines.delete(object);
      for (const first of this.#head(object)) if (!(member.isShared && first.isShared)) next.add(first);
    }
    return next;
  }
}
