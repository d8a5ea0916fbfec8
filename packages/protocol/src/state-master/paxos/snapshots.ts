/**
 * Catch-up for a master that is lagging, new, or has lost its state. If the entries that it needs are gone, it fetches
 * a snapshot in parts from one peer at a time. A lost part is requested again, and an unreachable source is replaced by
 * the next that offers one. Parts are journalled as they arrive, and the snapshot is installed after the last.
 *
 * The parts are opaque and trusted, because masters are assumed to crash but not to lie (docs/internals/protocol.md §1).
 */
import { assert, type ServerName, type Slot } from "@redoubt/shared";
import type { Machine, MessageOf } from "./machine.ts";
import { isVoting } from "./membership.ts";
import type { InstalledSnapshot, ReceivedSnapshot, ServedSnapshot } from "./paxos-types.ts";
import { PAXOS_LIMITS } from "./timing.ts";

interface Served extends ServedSnapshot {
  readonly id: number;
  askedAt: number;
  /** Its last part has been sent. */
  isSent: boolean;
}

interface Received extends ReceivedSnapshot {
  readonly parts: Uint8Array[];
  count: number;
  bytes: number;
}

interface Fetched {
  readonly from: ServerName;
  readonly offer: MessageOf<"snapshotOffer">;
  readonly parts: number;
  done: number;
  askAt: number;
  resendMs: number;
  /** The time allowed for the requests since the last part. A stall of this process does not add to it. */
  waitedMs: number;
  /** The last part that was requested more than once. */
  repeated?: number;
}

/** Maximum parts per snapshot: 256 GiB. */
const PARTS_MAX = 2 ** 20;

export class Snapshots {
  served: Served | undefined;
  /** The peers that asked for a snapshot before one was ready, and the slot that each needs. */
  readonly waiting = new Map<ServerName, Slot>();
  fetched: Fetched | undefined;
  /** Size of the last snapshot installed by this process. */
  bytes = 0;
  received: Received | undefined;
  #installed: InstalledSnapshot | undefined;

  get wakeAt(): number {
    return this.fetched?.askAt ?? Number.POSITIVE_INFINITY;
  }

  /** Progress of the current snapshot transfer: parts received and total parts. */
  get progress(): { readonly done: number; readonly parts: number } | undefined {
    return this.fetched && { done: this.fetched.done, parts: this.fetched.parts };
  }

  takeInstalled(): InstalledSnapshot | undefined {
    const installed = this.#installed;
    this.#installed = undefined;
    return installed;
  }

  /** False if the first parts were in records that have been truncated. */
  install(through: Slot, parts: number): boolean {
    const { received } = this;
    if (!received) return false;
    assert(received.count === parts, "the parts of an installed snapshot are in the journal");
    this.#installed = { through, transfer: received.transfer, parts: received.parts };
    this.received = undefined;
    return true;
  }

  serve(served: Served | undefined): void {
    this.served?.parts.close?.();
    this.served = served;
  }
}

/** Call before the part's record is counted. Returns a copy, because `view` may belong to a link or the journal. */
export function receivePart<Command>(machine: Machine<Command>, part: number, view: Uint8Array): Uint8Array {
  const { snapshots, marks, configuration } = machine;
  if (part === 0) snapshots.received = { transfer: marks.records + 1, parts: [], count: 0, bytes: 0 };
  const { received } = snapshots;
  const bytes = new Uint8Array(view);
  if (!received) return bytes;
  received.count += 1;
  received.bytes += bytes.length;
  if (!configuration.absorb?.(received, bytes)) received.parts.push(bytes);
  return bytes;
}

/**
 * Offers the snapshot already being served if it is still useful, or else a new one. A large one falls behind the kept
 * entries while it is made and sent, but its receiver collects the newer entries meanwhile.
 */
export function offerSnapshot<Command>(machine: Machine<Command>, to: ServerName, fromSlot: Slot): void {
  const { snapshots, log, configuration } = machine;
  const wasWaiting = snapshots.waiting.delete(to);
  if (!configuration.snapshot || log.isHollow || log.taken < fromSlot) return;
  let { served } = snapshots;
  if (!served || served.state.through < Math.max(fromSlot, served.isSent ? log.forgottenThrough : 0)) {
    // A new master asks every peer until it has found the leader. Each would write out the whole state.
    const isLeadersTask = !isVoting(machine.masters, to) && machine.role.kind === "follower" && machine.hasLeader();
    if (isLeadersTask && !wasWaiting) return;
    const snapshot = configuration.snapshot();
    if (!snapshot) {
      snapshots.waiting.set(to, fromSlot);
      return;
    }
    served = { ...snapshot, id: Math.floor(configuration.random() * 2 ** 32), askedAt: 0, isSent: false };
    snapshots.serve(served);
  }
  served.askedAt = machine.now;
  const { through, masters, mastersSlot } = served.state;
  machine.send(to, { kind: "snapshotOffer", through, parts: served.parts.length, id: served.id, masters, mastersSlot });
}

export function onFetchSnapshot<Command>(
  machine: Machine<Command>,
  from: ServerName,
  { through, part, id }: MessageOf<"fetchSnapshot">,
): void {
  const { snapshots } = machine;
  const served =
    snapshots.served?.state.through === through && snapshots.served.id === id ? snapshots.served : undefined;
  const bytes = served?.parts.at(part);
  if (!served || !bytes) {
    if (served) snapshots.serve(undefined);
    offerSnapshot(machine, from, through);
    return;
  }
  served.askedAt = machine.now;
  served.isSent = part === served.parts.length - 1;
  machine.send(from, { kind: "snapshotPart", through, part, bytes, id: served.id });
}

/** The more has arrived, the longer its source is waited for, because another source starts from the beginning. */
const isLost = ({ waitedMs, done }: Fetched): boolean =>
  waitedMs >= Math.min(PAXOS_LIMITS.snapshotKeptMs, PAXOS_LIMITS.snapshotLostMs * Math.max(1, done / 16));

const isOf = ({ offer }: Fetched, through: Slot, id: number): boolean => offer.through === through && offer.id === id;

export function onSnapshotOffer<Command>(
  machine: Machine<Command>,
  from: ServerName,
  offer: MessageOf<"snapshotOffer">,
): void {
  const { snapshots, log, now } = machine;
  if (machine.role.kind === "leader" || !isWanted(machine, offer)) return;
  const { parts } = offer;
  if (parts < 1 || parts > PARTS_MAX) return;
  const { fetched } = snapshots;
  // A copy is useless if entries that follow it are gone, and a peer then offers a snapshot that includes them.
  const closesGap = offer.through >= (machine.newestGap ?? Number.POSITIVE_INFINITY);
  const isBusy = fetched && !closesGap && isWanted(machine, fetched.offer);
  if (isBusy && (fetched.from !== from || isOf(fetched, offer.through, offer.id))) return;
  assert(offer.through >= log.forgottenThrough, "a snapshot covers what is missing");
  snapshots.fetched = { from, offer, parts, done: 0, askAt: now, resendMs: PAXOS_LIMITS.snapshotResendMs, waitedMs: 0 };
  askForPart(machine);
}

function isWanted<Command>({ log }: Machine<Command>, { through }: MessageOf<"snapshotOffer">): boolean {
  return log.isHollow ? through >= log.forgottenThrough : through > log.decidedThrough;
}

/** Requests the next part when it is due. Called on every tick. */
export function askForPart<Command>(machine: Machine<Command>): void {
  const { fetched } = machine.snapshots;
  if (!fetched || machine.now < fetched.askAt) return;
  if (isLost(fetched) || !isWanted(machine, fetched.offer)) {
    machine.snapshots.fetched = undefined;
    machine.snapshots.received = undefined;
    return;
  }
  if (fetched.waitedMs > 0) fetched.repeated = fetched.done;
  fetched.askAt = machine.now + fetched.resendMs;
  fetched.waitedMs += fetched.resendMs;
  machine.send(fetched.from, {
    kind: "fetchSnapshot",
    through: fetched.offer.through,
    part: fetched.done,
    id: fetched.offer.id,
  });
}

export function onSnapshotPart<Command>(
  machine: Machine<Command>,
  from: ServerName,
  { through, part, bytes, id }: MessageOf<"snapshotPart">,
): void {
  const { fetched } = machine.snapshots;
  if (!fetched || fetched.from !== from || !isOf(fetched, through, id)) return;
  // Both requests for this part were answered, so the source is only slow.
  if (part === fetched.repeated && part < fetched.done)
    fetched.resendMs = Math.min(2 * fetched.resendMs, PAXOS_LIMITS.snapshotResendMsMax);
  if (part !== fetched.done || !isWanted(machine, fetched.offer)) return;
  machine.append({ kind: "snapshotPart", part, bytes: receivePart(machine, part, bytes) });
  fetched.done += 1;
  fetched.waitedMs = 0;
  fetched.askAt = machine.now + PAXOS_LIMITS.snapshotPauseMs;
  if (fetched.done === fetched.parts) install(machine, fetched);
}

function install<Command>(machine: Machine<Command>, { from, offer, parts }: Fetched): void {
  const { through, masters, mastersSlot } = offer;
  machine.snapshots.fetched = undefined;
  machine.snapshots.bytes = machine.snapshots.received?.bytes ?? 0;
  machine.append({ kind: "installed", parts, through, masters, mastersSlot });
  machine.log.install({ through, masters, mastersSlot });
  machine.log.extendDecided();
  machine.snapshots.install(through, parts);
  // Votes that it has collected may be from servers that are no longer members.
  if (machine.role.kind !== "follower") machine.follow(undefined);
  machine.askToCatchUp(from);
}

/** Drops a snapshot that nobody fetches, and offers one that has become ready: its peer may be asking others by now. */
export function maintainServed<Command>(machine: Machine<Command>): void {
  const { snapshots, now } = machine;
  if (snapshots.served && now >= snapshots.served.askedAt + PAXOS_LIMITS.snapshotKeptMs) snapshots.serve(undefined);
  for (const [to, fromSlot] of [...snapshots.waiting]) offerSnapshot(machine, to, fromSlot);
}

/** Sends decided entries, or offers a snapshot if they have been compacted. */
export function sendDecided<Command>(machine: Machine<Command>, to: ServerName, fromSlot: Slot): void {
  const { decidedThrough, forgottenThrough } = machine.log;
  if (fromSlot > decidedThrough) return;
  if (fromSlot <= forgottenThrough) {
    offerSnapshot(machine, to, fromSlot);
    return;
  }
  const { entries } = machine.log.chunk(fromSlot, decidedThrough);
  machine.send(to, { kind: "decided", entries });
}
