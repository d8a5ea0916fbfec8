/**
 * A replica's side of the retention horizon (docs/internals/protocol.md §11). It notes where each mark lies in the journal, has a
 * snapshot written when the masters ask for one, and switches to the snapshot that they decide. History is dropped only
 * after the file has been read back, has matched the decided digest, and is durable.
 */
import {
  assert,
  type Horizon,
  isLaterSnapshot,
  type JoinOffer,
  type Resumption,
  type ServerName,
  type Slot,
  type SnapshotBytesMessage,
  type SnapshotName,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import { sourcesOf } from "../scrub/sources.ts";
import { type BaseSnapshot, type JournalBase, type JournalMark, Snapshot } from "../storage/snapshot.ts";
import type { SnapshotManifest } from "../storage/snapshot-format.ts";
import type { VerifiedState } from "../storage/verified-state.ts";
import { endEpochsThrough, installSnapshot, loadPart } from "./install.ts";
import type { BuildResult } from "./snapshot-builder.ts";
import { SnapshotCheck } from "./snapshot-check.ts";

/** The pause after a snapshot could not be written. */
const RETRY_MS = 2_000;

export class HorizonKeeper {
  /** The marks after the current snapshot, oldest first. */
  readonly marks = new Map<Slot, JournalMark>();
  /** True while a snapshot that will replace the whole state is being made durable. */
  isInstalling = false;
  #decided: BaseSnapshot | undefined;
  #resume: Resumption | undefined;
  #built: SnapshotName | undefined;
  /** The number of erasures that it reflects, or will. */
  #builtAfter = 0;
  /** Writing a snapshot, or making one the journal's base. Neither can be interrupted. */
  #isBusy = false;
  #check: SnapshotCheck | undefined;
  #isDamaged = false;
  #retryAt = Number.NEGATIVE_INFINITY;
  #isPaused = false;

  get wakeAt(): number {
    return this.#check?.wakeAt ?? (this.#isPaused ? this.#retryAt : Number.POSITIVE_INFINITY);
  }

  /** Call after the record of a slot with a mark. Also called during replay. */
  marked({ store, journal }: Replica, slot: Slot, replaces: Slot | undefined): void {
    if (replaces !== undefined) this.marks.delete(replaces);
    const pending = [...store.undecided()].flatMap(({ place }) => (place ? [place.number] : []));
    const from = pending.reduce((oldest, number) => Math.min(oldest, number), journal.next);
    this.marks.set(slot, { from, through: journal.next, pending });
  }

  /** True if the decisions that this replica needs next are gone, so that it must continue from the snapshot. */
  isAhead({ stream }: Replica): boolean {
    return (this.#decided?.slot ?? 0) > stream.appliedThrough;
  }

  /** Takes the horizon from a message of the decision stream. */
  announced(replica: Replica, horizon: Horizon, resume: Resumption | undefined): void {
    const { store, configuration } = replica;
    if (!store.clusters.keepsEverything || horizon.slot > (configuration.gathersThrough ?? horizon.slot)) return;
    if (isLaterSnapshot(horizon, this.#decided)) {
      this.#decided = horizon;
      this.#resume = undefined;
      this.#check?.cancel();
      this.#check = undefined;
      if (this.isAhead(replica)) replica.stream.forgetQueued();
    }
    if (!resume || horizon.slot !== this.#decided?.slot) return;
    this.#resume = resume;
    for (const peer of resume.replicas) if (peer !== replica.configuration.self) replica.stream.peers.add(peer);
  }

  /** Installs the snapshot of a join, whose file is complete. Returns false if the horizon has passed it. */
  join(replica: Replica, { snapshot, ...resume }: JoinOffer): boolean {
    if (snapshot.slot <= (this.#decided?.slot ?? 0)) return false;
    const base: BaseSnapshot = { ...snapshot, at: 0, admittedThrough: 0, isJoin: true };
    this.announced(replica, base, resume);
    return true;
  }

  /** The slot of a join's snapshot that is being installed, or has been; otherwise 0. */
  get joinSlot(): Slot {
    return this.#decided?.isJoin ? this.#decided.slot : 0;
  }

  get hasResumption(): boolean {
    return this.#resume !== undefined;
  }

  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  /** True while it is behind the horizon and no master has said how to resume. */
  needsResumption(replica: Replica): boolean {
    return this.isAhead(replica) && !this.#resume;
  }

  take(replica: Replica, step: Step, from: ServerName, slot: Slot, erasures: number): void {
    const {
      store,
      journal: { identity },
    } = replica;
    if (!replica.erasures.isAt(erasures)) return;
    const mark = this.marks.get(slot);
    if (this.#built?.slot === slot && this.#builtAfter === erasures) {
      put(step, send("state-master", from, { kind: "snapshotTaken", identity, erasures, ...this.#built }));
      return;
    }
    const isCurrent = (this.#decided?.slot ?? 0) <= (store.snapshot?.base.horizon.slot ?? 0);
    // A snapshot that continued from that of a join would be in another order than the others'.
    if (!mark || !isCurrent || store.lacksHistory || this.#isBusy || this.#check || this.#isPaused) return;
    this.#built = undefined;
    this.#builtAfter = erasures;
    this.#isBusy = true;
    put(step, { kind: "buildSnapshot", plan: { slot, through: mark.through, ...sourcesOf(replica) } });
  }

  built(replica: Replica, step: Step, result: BuildResult): void {
    this.#isBusy = false;
    if (result.kind === "built") {
      this.#built = result.snapshot;
      for (const master of replica.masters) this.take(replica, step, master, result.snapshot.slot, this.#builtAfter);
      return;
    }
    this.#pause(step);
    if (result.kind === "corruptSnapshot") this.suspect(replica, step);
    else if (result.kind === "corruptRecord") replica.scrub.suspect(replica, step, result.number);
  }

  /** False while the horizon is moving. Otherwise the snapshot files are the erasure's until its job has ended. */
  yieldToErasure({ store }: Replica): boolean {
    if (this.#isBusy || (this.#decided?.slot ?? 0) > (store.snapshot?.base.horizon.slot ?? 0)) return false;
    this.#check?.cancel();
    this.#check = undefined;
    this.#built = undefined;
    return true;
  }

  /** Part of the current snapshot is unreadable. */
  suspect(replica: Replica, step: Step): void {
    if (!this.#isDamaged) reportDamage(replica, step, "found");
    this.#isDamaged = true;
  }

  received(step: Step, from: ServerName, message: SnapshotBytesMessage): void {
    this.#check?.received(step, from, message);
  }

  run(replica: Replica, step: Step): void {
    this.#check?.run(step);
    this.#isPaused &&= step.now < this.#retryAt;
    if (this.#check || this.#isBusy || this.#isPaused || replica.erasures.isRewriting) return;
    const current = replica.store.snapshot?.base.horizon;
    const decided = this.#decided;
    if (!decided || !isLaterSnapshot(decided, current)) {
      if (current && this.#isDamaged) this.#begin(replica, step, current, undefined);
    } else if (decided.slot === current?.slot) {
      const isGatherer = replica.configuration.gathersThrough !== undefined;
      if (isGatherer || replica.erasures.mayFetch(decided)) this.#begin(replica, step, decided, undefined);
    } else if (this.isAhead(replica)) {
      if (this.#resume) this.#begin(replica, step, decided, replica.store.newState());
      // A scrub starts over at a new snapshot, so one that something is waiting for may finish first.
    } else if (!replica.scrub.isExpedited) this.#begin(replica, step, decided, undefined);
  }

  /** `objects` collects the snapshot's objects if they are to replace this replica's state. */
  #begin(replica: Replica, step: Step, horizon: Horizon, objects: VerifiedState | undefined): void {
    this.#check = new SnapshotCheck(replica, horizon, {
      part(later, bytes) {
        if (!objects) return;
        loadPart(replica, later, objects, bytes);
        if (replica.transfer.join) replica.transfer.join.loadedBytes += bytes.length;
      },
      ended: (later, manifest) => {
        this.#check = undefined;
        if (manifest) this.#commit(replica, later, horizon, manifest, objects);
        else this.#pause(later);
      },
    });
    this.#check.begin(step);
  }

  #commit(replica: Replica, step: Step, horizon: Horizon, manifest: SnapshotManifest, objects?: VerifiedState): void {
    const base = this.#baseFor(replica, horizon, objects !== undefined);
    this.#isBusy = true;
    this.isInstalling = objects !== undefined;
    // Records that are journalled from here on are replayed on top of the snapshot, so none may be a batch.
    if (objects) endEpochsThrough(replica, horizon.slot);
    replica.files.commit(step, base, (later, written) => {
      this.#isBusy = false;
      if (!written) {
        this.#pause(later);
        return;
      }
      this.isInstalling = false;
      if (objects) installSnapshot(replica, base, manifest, objects);
      this.continueFrom(replica, base, manifest);
      put(later, { kind: "dropHistory", base });
      replica.scrub.restart(replica, later);
      if (this.#isDamaged) reportDamage(replica, later, "repaired");
      this.#isDamaged = false;
      if (objects) replica.stream.followAt = later.now;
    });
  }

  #baseFor({ store, journal, regulator, stream }: Replica, horizon: Horizon, isInstalled: boolean): JournalBase {
    const current = store.snapshot?.base;
    if (current?.horizon.slot === horizon.slot) return { ...current, horizon };
    const here = { from: journal.next, through: journal.next, pending: [] };
    const mark = isInstalled ? here : this.marks.get(horizon.slot);
    assert(mark, `the mark at slot ${horizon.slot} was applied`);
    const { server, epoch } = (isInstalled && this.#resume?.lease) || regulator.decided;
    const abandoned = journal.abandoned.filter(({ through }) => through > mark.from);
    return {
      ...mark,
      horizon,
      identity: journal.identity,
      abandoned,
      regulator: { server, epoch },
      peers: [...stream.peers],
    };
  }

  /** Also called at a start. */
  continueFrom({ store, erasures }: Replica, base: JournalBase, manifest: SnapshotManifest): void {
    store.snapshot = new Snapshot(base, manifest, store.snapshot);
    // A value that the horizon has passed must not be served from memory either.
    store.objects.forgetReplaced();
    erasures.noteDecided(base.horizon.erasedBefore ?? 0, 0);
    for (const slot of this.marks.keys()) if (slot <= base.horizon.slot) this.marks.delete(slot);
  }

  #pause({ now }: Step): void {
    this.#isPaused = true;
    this.#retryAt = now + RETRY_MS;
  }
}

function reportDamage({ damage, journal }: Replica, { now, wall }: Step, state: "found" | "repaired"): void {
  damage.add({ state, identity: journal.identity, record: -1, object: "", version: 0 }, now, wall);
}
