/**
 * Answers the regulator's rounds of derived reads (docs/internals/protocol.md §3). The member evaluates each access list on
 * its own versions as of the read point, and its test thread computes the reply. Nothing waits for an epoch, a batch or an
 * application version: a member that lacks one declines, and the regulator asks again.
 */
import {
  type DerivedRead,
  READ_FAILURE_DETAIL_MAX,
  READ_FAILURE_OBJECTS_MAX,
  type ReadAnswerMessage,
  type ReadResult,
  type ReadRound,
  type ServerName,
  workOfReads,
} from "@redoubt/shared";
import type { DerivedOutcome, ReadBytes, ReadPage } from "../../application-port.ts";
import { put, send } from "../../core.ts";
import { digestReply } from "../../digests.ts";
import { Queue } from "../../queue.ts";
import type { Replica, Step } from "../context.ts";
import { isOpenForChanges } from "../storage/clusters.ts";
import type { Needs } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import { pagesAt, type PointState, stateAtPoint, type VersionAtPoint } from "./read-point.ts";

/** Derived reads that wait in one replica; it declines further ones. @limit Replication */
const WAITING_MAX = 1_024;
/** Characters of inputs and objects that those reads hold. @limit Replication */
const WAITING_CHARACTERS_MAX = 64 * 1024 * 1024;
/** A character takes up to three bytes of its frame. */
const MESSAGE_CHARACTERS_MAX = 256 * 1024;
const CHECK_MAX = 256;

const DECLINED = { kind: "declined" } as const;

interface OpenRound {
  readonly from: ServerName;
  readonly round: ReadRound;
  readonly results: { readonly index: number; readonly result: ReadResult }[];
  withTexts: boolean;
}

interface Deriving {
  readonly open: OpenRound;
  readonly index: number;
  readonly versions: readonly VersionAtPoint[];
  readonly characters: number;
  /** Of local indexes. They count as work, so that a deep offset is not free. */
  readonly pages: number;
}

export class DerivedReads {
  readonly #rounds = new Map<string, OpenRound>();
  /** In the test thread, by the name of their effect. */
  readonly #deriving = new Map<string, Deriving>();
  /** Reads that have not begun, because their step had used up its store reads. */
  readonly #queued = new Queue<(step: Step) => void>();
  #waiting = 0;
  #characters = 0;

  receive(replica: Replica, step: Step, from: ServerName, round: ReadRound): void {
    const isCurrent = isCurrentEpoch(replica, round);
    if (!isCurrent || round.reads.length === 0) {
      put(step, send("traffic-regulator", from, { kind: "readAnswer", round: round.id, isCurrent, results: [] }));
      return;
    }
    const known = this.#rounds.get(round.id);
    if (known) {
      known.withTexts ||= round.withTexts;
      return;
    }
    const open: OpenRound = { from, round, results: [], withTexts: round.withTexts };
    this.#rounds.set(round.id, open);
    const state = this.#waiting < WAITING_MAX ? stateAtPoint(replica.store, round) : undefined;
    this.#waiting += round.reads.length;
    for (const read of round.reads) {
      const start = (later: Step, needs: Needs): void => {
        // The chain may have moved, or the epoch ended, while the read waited.
        const now = later === step ? state : isCurrentEpoch(replica, round) && stateAtPoint(replica.store, round);
        if (now) this.#start(replica, later, open, read, now, needs);
        else this.#finish(later, open, read.index, DECLINED);
      };
      const failed = (later: Step): void => this.#finish(later, open, read.index, DECLINED);
      if (state) this.#queued.push((later) => withRecords(replica, later, start, { failed }));
      else failed(step);
    }
    this.run(replica, step);
  }

  get wakeAt(): number {
    return this.#queued.size > 0 ? 0 : Number.POSITIVE_INFINITY;
  }

  run({ store }: Replica, step: Step): void {
    while (this.#queued.size > 0 && !store.objects.isBusy) this.#queued.shift()?.(step);
  }

  #start(replica: Replica, step: Step, open: OpenRound, read: DerivedRead, state: PointState, needs: Needs): void {
    const { index, input, applicationVersion } = read;
    const data =
      this.#characters < WAITING_CHARACTERS_MAX ? replica.applications.of(applicationVersion)?.data : undefined;
    const versions: VersionAtPoint[] = [];
    let isComplete = true;
    let characters = input.length;
    let pages = 0;
    const pageOf = pagesAt(replica.store, state, needs);
    const readPage: ReadPage = (definition, page) => {
      const value = pageOf(definition, page);
      pages++;
      isComplete &&= value !== undefined;
      return value;
    };
    const readBytes: ReadBytes = (object) => {
      const version = state(object, needs);
      if (version) versions.push(version);
      else isComplete = false;
      characters += version?.bytes?.length ?? 0;
      return version?.bytes;
    };
    const resolved = data?.resolve(read, input, readBytes, undefined, readPage);
    if (needs.size > 0) return;
    if (!resolved || !isComplete) this.#finish(step, open, index, DECLINED);
    else if (resolved.kind === "failed")
      this.#finish(step, open, index, failureOf(resolved.reason, resolved.detail, versions));
    else {
      const name = `${open.round.id}/${index}`;
      this.#deriving.set(name, { open, index, versions, characters, pages });
      this.#characters += characters;
      const { scope } = resolved;
      const { access, results, policy } = scope ?? {};
      const seen = access
        ? versions.filter(({ object }) => access.has(object) || policy?.lookups.has(object))
        : versions;
      put(step, { kind: "derive", name, read, versions: seen, results, policy, objectsRead: versions.length });
    }
  }

  derived({ hasher }: Replica, step: Step, name: string, outcome: DerivedOutcome): void {
    const deriving = this.#deriving.get(name);
    if (!deriving) return;
    const { open, index, versions, characters, pages } = deriving;
    this.#deriving.delete(name);
    this.#characters -= characters;
    const work = workOfReads(versions.length + pages, characters);
    if (outcome.kind === "reply")
      this.#finish(step, open, index, {
        kind: "reply",
        digest: digestReply(hasher, outcome.text),
        text: outcome.text,
        work,
      });
    else if (outcome.kind === "failed")
      this.#finish(step, open, index, failureOf(outcome.check, outcome.detail, versions));
    else this.#finish(step, open, index, DECLINED);
  }

  #finish(step: Step, open: OpenRound, index: number, result: ReadResult): void {
    if (open.results.push({ index, result }) < open.round.reads.length) return;
    this.#rounds.delete(open.round.id);
    this.#waiting -= open.results.length;
    sendResults(step, open);
  }
}

/** While a correct member says so, no newer epoch has been settled, and so no other regulator has released anything. */
function isCurrentEpoch({ store, configuration }: Replica, { cluster, epoch }: ReadRound): boolean {
  const state = store.clusters.get(cluster);
  const { installed, readBarrier } = state;
  const isTester = configuration.hostsAcceptanceTests && installed.members.includes(configuration.self);
  return isTester && installed.epoch === epoch && isOpenForChanges(state) && epoch > readBarrier;
}

/** Redoubt's own objects, such as index pages, are named only if it read no others. */
function failureOf(check: string, detail: string, versions: readonly VersionAtPoint[]): ReadResult {
  const existing = versions.filter(({ number }) => number > 0);
  const own = existing.filter(({ object }) => !object.startsWith("$"));
  const named = (own.length > 0 ? own : existing).slice(0, READ_FAILURE_OBJECTS_MAX);
  return {
    kind: "failed",
    check: check.slice(0, CHECK_MAX),
    detail: detail.slice(0, READ_FAILURE_DETAIL_MAX),
    objects: named.map(({ object, number }) => ({ object, number })),
  };
}

function sendResults(step: Step, { from, round, results: all, withTexts }: OpenRound): void {
  let results: ReadAnswerMessage["results"][number][] = [];
  let characters = 0;
  for (const [position, { index, result }] of all.entries()) {
    const isReply = result.kind === "reply";
    results.push({
      index,
      result: isReply && !withTexts ? { kind: "reply", digest: result.digest, work: result.work } : result,
    });
    if (isReply && withTexts) characters += result.text?.length ?? 0;
    if (position < all.length - 1 && characters < MESSAGE_CHARACTERS_MAX) continue;
    put(step, send("traffic-regulator", from, { kind: "readAnswer", round: round.id, isCurrent: true, results }));
    results = [];
    characters = 0;
  }
}
