/**
 * Generates the input for single-replica benchmarks: batches of transfers as an honest execution server would send
 * them, with everything that a replica checks (HMACs, chain, serials, versions read), and the masters' decisions that
 * verify them.
 */
import {
  absent,
  computeC1,
  computeRequestId,
  digestInput,
  type Hasher,
  issueTicket,
  summarize,
} from "@redoubt/protocol";
import {
  type Batch,
  type ChainLink,
  type ChangeRecord,
  type Decision,
  type Digest,
  isBatch,
  type ManifestEntry,
  OBJECT_CLUSTERS,
  type SlotDecisions,
  type TicketBody,
  type VersionReference,
  type VersionWrite,
  ZERO_DIGEST,
} from "@redoubt/shared";

export const EXECUTION_SERVER = "execution-server-1";
export const REGULATOR = "traffic-regulator-1";
export const MASTERS = ["state-master-1", "state-master-2", "state-master-3"] as const;
export const MEMBERS = ["state-replica-1", "state-replica-2", "state-replica-3"] as const;
export const TICKET_KEY = "5a".repeat(32);
const EPOCH = 2;
const CHAIN = [{ cluster: 0, epoch: EPOCH, members: MEMBERS }];
const TESTERS = [MEMBERS[1], MEMBERS[2]];
const ADMITTED_AT = 1_700_000_000_000;

/** Slots that open the one epoch everything happens in. */
export function openingSlots(): SlotDecisions[] {
  const clusters = [{ from: 0, to: OBJECT_CLUSTERS - 1 }];
  const decisions: Decision[] = [
    { kind: "primary", component: "traffic-regulator", server: REGULATOR, epoch: 1, nonce: "measuring" },
    {
      kind: "epochOpened",
      clusters,
      epoch: EPOCH,
      holder: EXECUTION_SERVER,
      members: [...MEMBERS],
      faultsTolerated: 1,
      invalid: [],
    },
    { kind: "settled", clusters, epoch: EPOCH, survivors: [], voided: [] },
  ];
  return decisions.map((decision, index) => ({ slot: index + 1, at: ADMITTED_AT, decisions: [decision] }));
}

interface Head {
  readonly number: number;
  readonly c1: Digest;
}

export interface MadeBatch {
  readonly batch: Batch;
  readonly verified: Decision;
}

export class LoadMaker {
  readonly #hasher: Hasher;
  readonly #applicationVersion: string;
  /** By customer. */
  readonly #heads: (Head | undefined)[] = [];
  #tip: Digest = ZERO_DIGEST;
  #serial = 0;
  #requests = 0;

  constructor(hasher: Hasher, applicationVersion: string) {
    this.#hasher = hasher;
    this.#applicationVersion = applicationVersion;
  }

  /** The next batch, with a transfer for each pair of customers; it counts as accepted. */
  transfers(pairs: readonly (readonly [from: number, to: number])[]): MadeBatch {
    const links = [{ cluster: 0, epoch: EPOCH, predecessorSerial: this.#serial, follows: this.#tip }];
    this.#serial++;
    const batch = pairs.map(([from, to]) => this.#transfer(from, to, links));
    if (!isBatch(batch)) throw new Error("expected at least one transfer");
    const { digest, manifest } = summarize(this.#hasher, batch);
    this.#tip = digest;
    const { requestId, attempt, replyDigest } = manifest[0] as ManifestEntry;
    const change = { digest, requestId, attempt };
    return {
      batch,
      verified: { kind: "verified", change, replyDigest, readOnly: false, clusters: [0], testers: TESTERS },
    };
  }

  #transfer(from: number, to: number, links: readonly ChainLink[]): ChangeRecord {
    const number = ++this.#requests;
    const input = `{"amount":1,"from":${from},"to":${to}}`;
    const ticket = issueTicket(this.#hasher, this.#ticket(input, number), () => TICKET_KEY);
    const reads = [this.#reference(from), this.#reference(to)];
    const writes = [from, to].map((customer, index) => {
      const write = this.#write(customer, reads[index] as VersionReference, number);
      this.#heads[customer] = { number: write.number, c1: computeC1(this.#hasher, write, ticket.body.requestId) };
      return write;
    });
    const reply = `{"body":{"amount":1,"checking":${number},"from":${from},"to":${to}},"status":200}`;
    return { ticket, input, reply, reads, writes, serial: this.#serial, links };
  }

  #ticket(input: string, number: number): TicketBody {
    const inputDigest = digestInput(this.#hasher, input);
    return {
      requestId: computeRequestId(this.#hasher, "measuring", String(number), "transfer", inputDigest),
      attempt: 1,
      operation: "transfer",
      applicationVersion: this.#applicationVersion,
      inputDigest,
      principal: "measuring",
      now: ADMITTED_AT + number,
      seed: inputDigest,
      readOnly: false,
      executionServer: EXECUTION_SERVER,
      regulatorEpoch: 1,
      clusters: CHAIN,
      home: 0,
      profile: "optimized",
      testers: TESTERS,
      faultsTolerated: 1,
      expiresAt: ADMITTED_AT + number + 2_000,
    };
  }

  #reference(customer: number): VersionReference {
    const object = `account/${customer}`;
    const head = this.#heads[customer];
    return head ? { object, number: head.number, epoch: EPOCH, c1: head.c1 } : absent(object);
  }

  #write(customer: number, { object, number, epoch, c1 }: VersionReference, balance: number): VersionWrite {
    const bytes = `{"checking":${balance},"holder":"Customer ${customer} of this bank","savings":100000}`;
    return { object, number: number + 1, epoch: EPOCH, parent: { number, epoch, c1 }, bytes };
  }
}
