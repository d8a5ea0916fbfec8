/**
 * Serves the decisions in slot order to their followers (ADR 0003). A window of recent slots is in memory, and a
 * lagging follower gets older ones from this master's database. A follower that is behind the retention horizon
 * resumes from there.
 */
import {
  type Component,
  type Decision,
  type Draft,
  type JoinOffer,
  type ServerName,
  type Slot,
  type SlotDecisions,
  type StreamMessage,
  withoutSummary,
} from "@redoubt/shared";
import type { Sender } from "../core.ts";
import { MASTER_TIMES, type MasterContext } from "./context.ts";
import { currentMembers, resumptionAt } from "./metadata/metadata-horizon.ts";

export const STREAM_SLOTS_MAX = 256;
export const STREAM_BYTES_MAX = 512 * 1024;
/** Slots with decisions, and their bytes, kept in memory. */
const KEPT_SLOTS_MAX = 4096;
const KEPT_BYTES_MAX = 2 * 1024 * 1024;
/** Limit on slot bytes in a checkpoint when a database has the rest. They dominate its size and load time. */
export const PACKED_BYTES_MAX = 256 * 1024;

export interface PackedStream {
  readonly keptAfter: Slot;
  readonly through: Slot;
  readonly slots: readonly SlotDecisions[];
}

export class DecisionStream {
  #slots: SlotDecisions[] = [];
  #bytes = 0;
  readonly #slotsMax: number;
  /** Start of the slots in memory, exclusive. */
  keptAfter: Slot = 0;
  /** End of the slots in memory, inclusive. */
  through: Slot = 0;

  constructor(slotsMax: number = KEPT_SLOTS_MAX) {
    this.#slotsMax = slotsMax;
  }

  /** The next slot; one without decisions only moves {@link through}. */
  add(slot: Slot, at: number, decisions: readonly Decision[]): void {
    this.through = slot;
    if (decisions.length === 0) return;
    const added = { slot, at, decisions };
    this.#slots.push(added);
    this.#bytes += slotBytes(added);
    // Drop in batches, so that the array is not shifted for every slot.
    if (this.#slots.length > this.#slotsMax * 1.25) this.#drop(this.#slots.length - this.#slotsMax);
    while (this.#bytes > KEPT_BYTES_MAX && this.#slots.length > 1) this.#drop(Math.ceil(this.#slots.length / 4));
  }

  #drop(count: number): void {
    for (const dropped of this.#slots.splice(0, count)) {
      this.#bytes -= slotBytes(dropped);
      this.keptAfter = dropped.slot;
    }
  }

  /** The newest slots that fit in `bytesMax`. */
  pack(bytesMax: number = Number.POSITIVE_INFINITY): PackedStream {
    let left = 0;
    for (let bytes = this.#bytes; bytes > bytesMax; left++) bytes -= slotBytes(this.#slots[left] as SlotDecisions);
    const keptAfter = this.#slots[left - 1]?.slot ?? this.keptAfter;
    return { keptAfter, through: this.through, slots: this.#slots.slice(left) };
  }

  load({ keptAfter, through, slots }: PackedStream): void {
    this.keptAfter = keptAfter;
    this.through = through;
    this.#slots = [...slots];
    this.#bytes = slots.reduce((bytes, slot) => bytes + slotBytes(slot), 0);
  }

  /** What comes after a slot, as much as fits one message; undefined when it is not in memory any more. */
  chunk(after: Slot): { readonly through: Slot; readonly slots: SlotDecisions[] } | undefined {
    if (after < this.keptAfter) return undefined;
    const first = this.#indexAfter(after);
    const slots: SlotDecisions[] = [];
    let bytes = 0;
    for (let index = first; index < this.#slots.length; index++) {
      const slot = this.#slots[index] as SlotDecisions;
      bytes += slotBytes(slot);
      if (slots.length > 0 && (slots.length >= STREAM_SLOTS_MAX || bytes > STREAM_BYTES_MAX)) {
        return { through: (slots.at(-1) as SlotDecisions).slot, slots };
      }
      slots.push(slot);
    }
    return { through: Math.max(after, this.through), slots };
  }

  #indexAfter(after: Slot): number {
    let low = 0;
    let high = this.#slots.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#slots[middle] as SlotDecisions).slot > after) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

function slotBytes({ decisions }: SlotDecisions): number {
  let bytes = 32;
  for (const decision of decisions) {
    switch (decision.kind) {
      case "verified":
        bytes += 320 + (decision.summary?.length ?? 0) + decision.clusters.length * 8 + decision.testers.length * 24;
        break;
      case "settled":
        bytes += 128 + decision.clusters.length * 16 + (decision.survivors.length + decision.voided.length) * 160;
        break;
      case "epochOpened":
        bytes += 256 + decision.clusters.length * 16 + decision.invalid.length * 160;
        break;
      case "erased":
        bytes += 64 + decision.plan.length;
        break;
      default:
        bytes += 256;
    }
  }
  return bytes;
}

const FOLLOWING = [
  "state-replica",
  "acceptance-test-server",
  "traffic-regulator",
  "configuration-manager",
] as const satisfies readonly Component[];
type FollowingComponent = (typeof FOLLOWING)[number];

/** `isHistory`: a replica that fetches its history asks for each part, apart from its subscription. */
type Reader = Sender & { readonly isHistory?: true };

const keyOf = ({ component, server, isHistory }: Reader): string =>
  `${component}/${server}${isHistory ? "/history" : ""}`;

interface Follower extends Reader {
  readonly component: FollowingComponent;
  readonly server: ServerName;
  /** The last slot sent. A follower that missed something resubscribes with `follow`. */
  position: Slot;
  sentAt: number;
  /** When its last `follow` was answered. */
  answeredAt: number;
  /** When the database was asked for it. */
  lookedUpAt: number;
  /** Slots from the database since its last `follow`. */
  lookedUp: number;
}

interface StreamPart {
  readonly through: Slot;
  readonly slots: readonly SlotDecisions[];
}

interface SlotsFound extends StreamPart {
  readonly prunedThrough: Slot;
}

/** Minimum interval between responses to a follower, so that one that lies about its position costs little. */
const ANSWER_PAUSE_MS = 10;
/** A replica that copies history drops the slots that it cannot queue. After this many it is shown a gap, and asks when it has room. */
const LOOKED_UP_MAX = 2_048;

/** Senders are certified servers, so their number is bounded by the cluster's size. */
export class Followers {
  readonly #context: MasterContext;
  readonly #stream: DecisionStream;
  readonly #followers = new Map<string, Follower>();
  readonly #historyReaders = new Map<string, Follower>();
  /** Whether this master leads and has had nothing to decide for a while. */
  readonly #isResting: () => boolean;
  readonly #lookUp: (to: Reader, after: Slot) => void;

  constructor(
    context: MasterContext,
    stream: DecisionStream,
    lookUp: (to: Reader, after: Slot) => void,
    isResting: () => boolean = () => false,
  ) {
    this.#context = context;
    this.#stream = stream;
    this.#lookUp = lookUp;
    this.#isResting = isResting;
  }

  #tableOf({ isHistory }: Reader): Map<string, Follower> {
    return isHistory ? this.#historyReaders : this.#followers;
  }

  /** Ends a replica's subscription while it waits for a snapshot, and sends it the offer of one. */
  holdBack(server: ServerName, primary: ServerName, offer: JoinOffer | undefined): void {
    this.#followers.delete(keyOf({ component: "state-replica", server }));
    if (offer)
      this.#context.send("state-replica", server, { kind: "stream", after: 0, through: 0, slots: [], primary, offer });
  }

  /** A replica that `isFull` gets nothing from the database. It subscribes again when it has room. */
  follow(from: Reader, after: Slot, primary: ServerName, isFull = false): void {
    const component = FOLLOWING.find((name) => name === from.component);
    if (!component || !Number.isSafeInteger(after) || after < 0) return;
    const { now } = this.#context;
    const known = this.#tableOf(from).get(keyOf(from));
    const answeredAt = known?.answeredAt ?? Number.NEGATIVE_INFINITY;
    const mayAnswer = now >= answeredAt + ANSWER_PAUSE_MS;
    const follower = {
      ...from,
      component,
      position: after,
      sentAt: now,
      answeredAt: mayAnswer ? now : answeredAt,
      lookedUpAt: known?.lookedUpAt ?? Number.NEGATIVE_INFINITY,
      lookedUp: isFull ? LOOKED_UP_MAX : 0,
    };
    this.#tableOf(from).set(keyOf(from), follower);
    if (mayAnswer) this.#send(follower, primary);
  }

  /** Handles the result of a database lookup for a follower that lags far behind. */
  found(to: Reader, after: Slot, found: SlotsFound | undefined, primary: ServerName): void {
    const follower = this.#tableOf(to).get(keyOf(to));
    if (follower?.position !== after) return;
    follower.lookedUpAt = Number.NEGATIVE_INFINITY;
    if (!found || this.#skipToHorizon(follower, primary)) return;
    follower.lookedUp += found.slots.length;
    // A database that was copied from a peer may be pruned up to a horizon that this master has yet to apply.
    if (after >= found.prunedThrough && found.through > after)
      this.#tell(follower, this.#messageOf(after, found, primary), true);
  }

  /** Returns false if the follower is not behind the horizon. */
  #skipToHorizon(follower: Follower, primary: ServerName): boolean {
    const { state } = this.#context;
    const slot = state.retention?.horizon?.slot ?? 0;
    if (follower.position >= slot) return false;
    const resume = resumptionAt(state, slot);
    this.#tell(follower, { resume, ...this.#messageOf(slot, { through: slot, slots: [] }, primary) });
    return true;
  }

  /** True if some follower has not been sent all decisions. */
  get isAnyBehind(): boolean {
    for (const { position } of this.#followers.values()) if (position < this.#stream.through) return true;
    return false;
  }

  /** On the primary, after slots were applied: sends them to every follower that is up to date. */
  push(primary: ServerName, before: Slot): void {
    const shared = this.#stream.chunk(before);
    const message = shared && this.#messageOf(before, shared, primary);
    for (const follower of this.#followers.values()) {
      if (follower.position !== before) continue;
      if (message) this.#tell(follower, message);
      else this.#send(follower, primary);
    }
  }

  /** On the primary, periodically: sends the next chunk to lagging followers and a heartbeat to the others. */
  run(primary: ServerName): void {
    const { now } = this.#context;
    for (const follower of this.#followers.values()) {
      const isBehind = follower.position < this.#stream.through;
      if (isBehind || now >= follower.sentAt + MASTER_TIMES.followerHeartbeatMs) this.#send(follower, primary);
    }
  }

  /**
   * A new primary assumes that all followers are up to date and announces its position; any that is not sees the gap
   * and resubscribes. The positions that it recorded as a standby are stale.
   */
  takeOver(primary: ServerName): void {
    for (const follower of this.#followers.values()) {
      follower.position = this.#stream.through;
      this.#send(follower, primary);
    }
  }

  #send(follower: Follower, primary: ServerName): void {
    if (this.#skipToHorizon(follower, primary)) return;
    const isFarBehind = follower.component === "state-replica" && follower.position < this.#stream.keptAfter;
    if (isFarBehind && follower.lookedUp >= LOOKED_UP_MAX) follower.position = this.#stream.through;
    const part = this.#stream.chunk(follower.position);
    if (part) {
      this.#tell(follower, this.#messageOf(follower.position, part, primary));
      return;
    }
    const { now } = this.#context;
    if (now < follower.lookedUpAt + MASTER_TIMES.lookupResendMs) return;
    follower.lookedUpAt = now;
    follower.sentAt = now;
    const { component, server, isHistory, position } = follower;
    this.#lookUp({ component, server, ...(isHistory && { isHistory }) }, position);
  }

  #messageOf(after: Slot, { through, slots }: StreamPart, primary: ServerName): StreamMessage {
    const message: Draft<StreamMessage> = { kind: "stream", after, through, slots, primary };
    const horizon = this.#context.state.retention?.horizon;
    if (horizon) message.horizon = horizon;
    if (this.#isResting()) message.isResting = true;
    return message;
  }

  #tell(follower: Follower, message: StreamMessage, isOld = false): void {
    const { state } = this.#context;
    const { component, server, isHistory } = follower;
    const { pause = { version: 0 } } = state;
    let sent = component === "traffic-regulator" ? { ...message, pause } : withoutSummaries(message);
    if (isHistory || (isOld && component === "state-replica"))
      sent = { ...sent, members: currentMembers(state), ...(isHistory && { isHistory }) };
    this.#context.send(component, server, sent);
    follower.position = message.through;
    follower.sentAt = this.#context.now;
  }
}

/** Only the regulator needs to know every request of a batch. */
function withoutSummaries(message: StreamMessage): StreamMessage {
  if (message.slots.length === 0) return message;
  return {
    ...message,
    slots: message.slots.map(({ slot, at, decisions }) => ({ slot, at, decisions: decisions.map(withoutSummary) })),
  };
}
