/**
 * A toy application and the trusted servers' part of a request, for tests of single cores: accounts `account/<n>` in
 * object cluster n, whole numbers as values; tickets as a regulator would issue them.
 */
import {
  type Batch,
  type ChangeName,
  type ChangeRecord,
  type ClusterRange,
  type Decision,
  type Digest,
  fail,
  isBatch,
  type ManifestEntry,
  epochOf,
  ok,
  type Profile,
  type RequestId,
  type SlotDecisions,
  type Ticket,
  type TicketBody,
  type VersionReference,
  type VersionWrite,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { type ApplicationPort, type DeclaredAccess, GENESIS_OPERATION, genesisInput } from "../application-port.ts";
import {
  absent,
  computeC1,
  computeRequestId,
  type DigestedSummary,
  digestInput,
  issueTicket,
  summarize,
} from "../digests.ts";
import { nodeHasher } from "./hasher.test-support.ts";

export const MEMBERS = ["state-replica-1", "state-replica-2", "state-replica-3"] as const;
export const MASTERS = ["state-master-1", "state-master-2", "state-master-3"] as const;
export const EXECUTION_SERVER = "execution-server-1";
export const REGULATOR = "traffic-regulator-1";
/** All object clusters form one domain, whose lowest cluster carries the chain. */
export const CHAIN = 0;
export const FIRST_VALUE = 100;

const cluster = (object: string): number | undefined => {
  const match = /^account\/(\d{1,4})$/.exec(object);
  return match && Number(match[1]) < 1024 ? Number(match[1]) : undefined;
};

/** Operations: `transfer {from, to, amount}`, `deposit {to, amount}`, `balance {of}` (read-only). */
export const toyApplication: ApplicationPort = {
  version: "toy",
  evaluateAccess(operation, inputText) {
    const input = JSON.parse(inputText);
    const access = (object: string, mode: DeclaredAccess["mode"]): DeclaredAccess => ({ object, mode });
    if (operation === "transfer")
      return ok([access(`account/${input.from}`, "write"), access(`account/${input.to}`, "write")]);
    if (operation === "deposit") return ok([access(`account/${input.to}`, "write")]);
    if (operation === "balance") return ok([access(`account/${input.of}`, "read")]);
    if (operation === GENESIS_OPERATION)
      return ok(input.objects.map((object: string) => access(object, "create")) as DeclaredAccess[]);
    return fail("unknown operation");
  },
  clusterOf: cluster,
  isReadOnly: (operation) => operation === "balance",
  homeOf: () => undefined,
  deadlineMsOf: () => 1_000,
  genesisValue: (object) => (cluster(object) === undefined ? undefined : String(FIRST_VALUE)),
};

export const keyOf = (member: string): string =>
  Buffer.from(member.padEnd(32, "."), "utf8").toString("hex").slice(0, 64);

export interface TicketOptions {
  readonly isFormer?: true;
  readonly operation?: string;
  readonly epoch?: number;
  readonly attempt?: number;
  readonly key?: string;
  readonly executionServer?: string;
  readonly regulatorEpoch?: number;
  readonly testers?: readonly string[];
  readonly profile?: Profile;
  /** False puts a read into a write batch. */
  readonly readOnly?: boolean;
}

export interface Order {
  readonly ticket: Ticket;
  readonly input: string;
}

/** A ticket for an operation with this input. */
export function order(input: object, options: TicketOptions = {}): Order {
  const operation = options.operation ?? "transfer";
  const text = JSON.stringify(input);
  const access = toyApplication.evaluateAccess(operation, text);
  if (!access.ok) throw new Error(access.error);
  const inputDigest = digestInput(nodeHasher, text);
  const body: TicketBody = {
    requestId: computeRequestId(nodeHasher, "client", options.key ?? text, operation, inputDigest),
    attempt: options.attempt ?? 1,
    ...(options.isFormer && { isFormer: true }),
    operation,
    applicationVersion: "toy",
    inputDigest,
    principal: "client",
    now: 1_000,
    seed: ZERO_DIGEST,
    readOnly: options.readOnly ?? toyApplication.isReadOnly(operation),
    executionServer: options.executionServer ?? EXECUTION_SERVER,
    regulatorEpoch: options.regulatorEpoch ?? 1,
    clusters: [{ cluster: CHAIN, epoch: options.epoch ?? 2, members: [...MEMBERS] }],
    home: CHAIN,
    profile: options.profile ?? "optimized",
    testers: options.testers ?? [MEMBERS[0], MEMBERS[1]],
    faultsTolerated: 1,
    expiresAt: 1_000_000,
  };
  return { ticket: issueTicket(nodeHasher, body, keyOf), input: text };
}

export const genesisOrder = (objects: readonly string[], options: TicketOptions = {}): Order =>
  order(JSON.parse(genesisInput(objects)), { ...options, operation: GENESIS_OPERATION });

/** A request, the values that it writes, and its reply. */
export type ToyEntry = readonly [order: Order, values: Readonly<Record<string, number>>, reply?: string | undefined];

/** Plays an honest execution server: keeps versions, the tip and the serial, and makes well-formed batches. */
export class ToyHolder {
  #versions = new Map<string, VersionReference>();
  #serial = 0;
  tip: Digest = ZERO_DIGEST;

  newEpoch(): void {
    this.#serial = 0;
  }

  reference(object: string): VersionReference {
    return this.#versions.get(object) ?? absent(object);
  }

  /** The next batch, with one entry. `peek`: make it without moving on. */
  change(request: Order, values: ToyEntry[1], reply?: string, peek = false): ChangeRecord {
    return this.batch([[request, values, reply]], peek)[0];
  }

  /** The next batch. Each entry sees the writes of those before it. */
  batch(entries: readonly ToyEntry[], peek = false): Batch {
    const versions = new Map(this.#versions);
    const newest = (object: string): VersionReference => versions.get(object) ?? absent(object);
    const serial = this.#serial + 1;
    const batch = entries.map(([{ ticket, input }, values, reply = '{"body":null,"status":200}']): ChangeRecord => {
      const { body } = ticket;
      const access = toyApplication.evaluateAccess(body.operation, input);
      const reads = access.ok ? access.value.map(({ object }) => newest(object)) : [];
      const writes = Object.entries(values).map(([object, value]): VersionWrite => {
        const { number, epoch, c1 } = newest(object);
        return {
          object,
          number: number + 1,
          epoch: epochOf(body),
          parent: { number, epoch, c1 },
          bytes: String(value),
        };
      });
      for (const write of writes) {
        const { object, number, epoch } = write;
        versions.set(object, { object, number, epoch, c1: computeC1(nodeHasher, write, body.requestId) });
      }
      const links = [{ cluster: CHAIN, epoch: epochOf(body), predecessorSerial: this.#serial, follows: this.tip }];
      return { ticket, input, reply, reads, writes, serial, links };
    });
    if (!isBatch(batch)) throw new Error("a batch needs an entry");
    if (peek) return batch;
    this.#serial = serial;
    this.#versions = versions;
    if (!batch[0].ticket.body.readOnly) this.tip = digestOf(batch);
    return batch;
  }
}

/** A batch, or the only entry of one. */
export type Batched = Batch | ChangeRecord;

export const batchOf = (change: Batched): Batch => ("ticket" in change ? [change] : change);

export const summaryOf = (change: Batched): DigestedSummary => summarize(nodeHasher, batchOf(change));

export const digestOf = (change: Batched): Digest => summaryOf(change).digest;

/** The name of a member's acceptance test of one entry. */
export const testOf = (change: Batched, index = 0): string => `${digestOf(change)}/${index}`;

const EVERYTHING: readonly ClusterRange[] = [{ from: 0, to: 1023 }];

export const opened = (epoch: number, holder = EXECUTION_SERVER): Decision => ({
  kind: "epochOpened",
  clusters: EVERYTHING,
  epoch,
  holder,
  members: [...MEMBERS],
  faultsTolerated: 1,
  invalid: [],
});

export function namesOf(change: Batched): ChangeName[] {
  const { digest, manifest } = summaryOf(change);
  return manifest.map(({ requestId, attempt }) => ({ digest, requestId, attempt }));
}

export const settled = (epoch: number, survivors: readonly Batched[] = []): Decision => ({
  kind: "settled",
  clusters: EVERYTHING,
  epoch,
  survivors: survivors.flatMap(namesOf),
  voided: [],
});

/** The decision as replicas receive it. */
export function verified(change: Batched): Decision {
  const { digest, manifest, links } = summaryOf(change);
  const { requestId, attempt, replyDigest } = manifest[0] as ManifestEntry;
  return {
    kind: "verified",
    change: { digest, requestId, attempt },
    replyDigest,
    readOnly: false,
    clusters: links.map((link) => link.cluster),
    testers: [MEMBERS[0], MEMBERS[1]],
  };
}

export const slot = (number: number, ...decisions: Decision[]): SlotDecisions => ({ slot: number, at: 0, decisions });

export const primaryRegulator: Decision = {
  kind: "primary",
  component: "traffic-regulator",
  server: REGULATOR,
  epoch: 1,
  nonce: "n",
};

export const requestIdOf = (record: ChangeRecord): RequestId => record.ticket.body.requestId;
