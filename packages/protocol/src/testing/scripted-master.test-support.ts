/** The scripted master of the test network: its decisions, and its requests to replicas. */
import {
  type AnyMessage,
  type Decision,
  type Digest,
  type ManifestEntry,
  readSummary,
  type SlotDecisions,
  type ToStateMaster,
} from "@redoubt/shared";
import { type DigestedSummary, digestSummary } from "../digests.ts";
import { nodeHasher } from "./hasher.test-support.ts";
import { MASTERS, MEMBERS, primaryRegulator } from "./toy.test-support.ts";

const MASTER = MASTERS[0];
export const SERVERS = ["execution-server-1", "execution-server-2"] as const;
const EVERYTHING = [{ from: 0, to: 1023 }];

/** What the master needs from its test network. */
export interface MasterNetwork {
  transmit(from: string, to: string, message: AnyMessage): void;
  later(delay: number, run: () => void): void;
  /** Something was decided. */
  regulate(): void;
}

const open = (bytes: Uint8Array): DigestedSummary => ({
  ...readSummary(bytes),
  digest: digestSummary(nodeHasher, bytes),
});

interface Report {
  readonly summary: DigestedSummary;
  readonly durable: Set<string>;
  readonly passes: Set<string>;
}

/** A master without Paxos: one process that never fails, deciding by the rules of docs/internals/protocol.md §3 and §4. */
export class ScriptedMaster {
  readonly slots: SlotDecisions[] = [];
  readonly heads = new Map<number, Digest>();
  readonly verified = new Set<Digest>();
  readonly outcomes = new Set<string>();
  survivors = new Set<Digest>();
  epoch = 0;
  settledEpoch = 0;
  holder: string = SERVERS[0];
  readonly #reports = new Map<Digest, Report>();
  #promises = new Map<string, readonly DigestedSummary[]>();
  readonly #network: MasterNetwork;

  constructor(network: MasterNetwork) {
    this.#network = network;
    this.decide(primaryRegulator);
  }

  decide(...decisions: Decision[]): void {
    this.slots.push({ slot: this.slots.length + 1, at: 0, decisions });
    for (const member of MEMBERS) this.stream(member, this.slots.length - 1);
    this.#network.regulate();
  }

  stream(member: string, after: number): void {
    const slots = this.slots.slice(after, after + 20);
    const through = after + slots.length;
    this.#network.transmit(MASTER, member, { kind: "stream", after, through, slots, primary: MASTER });
  }

  openEpoch(holder: string): void {
    this.epoch = this.slots.length + 1;
    this.holder = holder;
    this.#promises = new Map();
    this.decide({
      kind: "epochOpened",
      clusters: EVERYTHING,
      epoch: this.epoch,
      holder,
      members: [...MEMBERS],
      faultsTolerated: 1,
      invalid: [],
    });
    this.askPromises();
  }

  askPromises(): void {
    if (this.settledEpoch === this.epoch) return;
    for (const member of MEMBERS)
      this.#network.transmit(MASTER, member, { kind: "promise", epoch: this.epoch, clusters: EVERYTHING });
    this.#network.later(100, () => this.askPromises());
  }

  receive(from: string, message: ToStateMaster): void {
    if (message.kind === "follow") this.stream(from, message.after);
    else if (message.kind === "report") {
      for (const { digest, summary, durable, notPassed } of message.changes) {
        const report = this.#reports.get(digest) ?? { summary: open(summary), durable: new Set(), passes: new Set() };
        this.#reports.set(digest, report);
        if (durable) report.durable.add(from);
        if (notPassed?.length === 0) report.passes.add(from);
      }
      const digests = message.changes.map(({ digest }) => digest);
      this.#network.transmit(MASTER, from, { kind: "reported", digests });
      this.#verify();
    } else if (message.kind === "promised" && message.epoch === this.epoch && this.settledEpoch !== this.epoch) {
      this.#promises.set(from, message.undecided.map(open));
      this.#settle();
    } else if (message.kind === "gap" && this.settledEpoch === this.epoch && message.epoch === this.epoch) {
      this.openEpoch(this.holder);
    }
  }

  #isDecided({ manifest }: DigestedSummary): boolean {
    return manifest.some(({ requestId }) => this.outcomes.has(requestId));
  }

  #verify(): void {
    const decisions: Decision[] = [];
    let progress = true;
    while (progress) {
      progress = false;
      for (const [digest, { summary, durable, passes }] of this.#reports) {
        const { manifest, links } = summary;
        const isCurrent = links.every((link) => link.epoch === this.settledEpoch) || this.survivors.has(digest);
        const follows = links.every((link) => (this.heads.get(link.cluster) ?? "0".repeat(64)) === link.follows);
        const isFree = !this.#isDecided(summary);
        if (durable.size < 2 || passes.size < 2 || !isCurrent || !follows || !isFree) continue;
        this.#reports.delete(digest);
        for (const link of links) this.heads.set(link.cluster, digest);
        this.verified.add(digest);
        for (const { requestId } of manifest) this.outcomes.add(requestId);
        this.survivors.delete(digest);
        const { requestId, attempt, replyDigest } = manifest[0] as ManifestEntry;
        const clusters = links.map((link) => link.cluster);
        decisions.push({
          kind: "verified",
          change: { digest, requestId, attempt },
          replyDigest,
          readOnly: false,
          clusters,
          testers: [...passes],
        });
        progress = true;
      }
    }
    if (decisions.length > 0) this.decide(...decisions);
  }

  /** Classification of docs/internals/protocol.md §4 with t = 1. */
  #settle(): void {
    const lists = [...this.#promises.values()].map((list) => new Map(list.map((summary) => [summary.digest, summary])));
    if (lists.length < 2) return;
    const heads = new Map(this.heads);
    const survivors: Decision & { kind: "settled" } = {
      kind: "settled",
      clusters: EVERYTHING,
      epoch: this.epoch,
      survivors: [],
      voided: [],
    };
    const chosen: DigestedSummary[] = [];
    const all = new Map(lists.flatMap((list) => [...list]));
    for (let progress = true; progress;) {
      progress = false;
      for (const [digest, summary] of all) {
        const copies = lists.filter((list) => list.has(digest)).length;
        const isAborted = lists.length - copies >= 2 || this.#isDecided(summary);
        const follows = summary.links.every((link) => (heads.get(link.cluster) ?? "0".repeat(64)) === link.follows);
        if (isAborted || !follows) continue;
        if (copies < 2) return;
        all.delete(digest);
        for (const link of summary.links) heads.set(link.cluster, digest);
        chosen.push(summary);
        progress = true;
      }
    }
    this.settledEpoch = this.epoch;
    this.survivors = new Set(chosen.map((summary) => summary.digest));
    const names = chosen.flatMap(({ digest, manifest }) =>
      manifest.map(({ requestId, attempt }) => ({ digest, requestId, attempt })),
    );
    this.decide({ ...survivors, survivors: names });
  }
}
