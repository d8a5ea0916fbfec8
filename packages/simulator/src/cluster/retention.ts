/**
 * The manager's retention loop, with the real planner, and what checkers need to know about snapshots. Simulated clients
 * retry without a time limit, so an unanswered request holds the horizon back as evidence would.
 */
import { decodePart, type Hasher, planRetention, readSnapshot, type SnapshotVersion } from "@redoubt/protocol";
import { type AnyMessage, fileOfSnapshot, type RetentionStatus, type ServerName, type Slot } from "@redoubt/shared";
import type { HeldSnapshot } from "../observation/observation.ts";
import type { Host } from "../runtime/host.ts";
import type { VirtualTime } from "../runtime/virtual-time.ts";
import type { SimulatedClient } from "./clients.ts";

const ROUND_MS = 60;
/** Exceeds the difference between any two hosts' clocks. */
const MARGIN_MS = 100;

interface RetentionDependencies {
  readonly now: () => number;
  readonly later: (delayMs: number, run: () => void) => void;
  readonly clients: () => readonly SimulatedClient[];
  readonly sendToMasters: (message: AnyMessage) => void;
}

export class SimulatedRetention {
  readonly #maxAgeMs: number;
  readonly #world: RetentionDependencies;
  #status: RetentionStatus | undefined;
  /** When each mark was first reported, in virtual time. */
  readonly #seenAt = new Map<Slot, number>();

  constructor(maxAgeMs: number, dependencies: RetentionDependencies) {
    this.#maxAgeMs = maxAgeMs;
    this.#world = dependencies;
    dependencies.later(ROUND_MS, () => this.#round());
  }

  receive(message: AnyMessage): void {
    if (message.kind !== "retentionStatus") return;
    this.#status = message;
    for (const { slot } of message.marks) if (!this.#seenAt.has(slot)) this.#seenAt.set(slot, this.#world.now());
  }

  #round(): void {
    const windowMs = this.#maxAgeMs / 2;
    const status = this.#status;
    const limits = { maxAgeMs: this.#maxAgeMs, maxBytes: null };
    const { markAfter, horizon } = status
      ? planRetention(limits, { status, wall: status.newestAdmission, windowMs, keepFrom: this.#keepFrom(), sizes: [] })
      : {};
    this.#world.sendToMasters({
      kind: "retention",
      windowMs,
      ...(markAfter !== undefined && { markAfter }),
      ...(horizon !== undefined && { horizon }),
    });
    this.#world.later(ROUND_MS, () => this.#round());
  }

  /** The time of the first mark that may cover a request which is still being retried. */
  #keepFrom(): number | null {
    const unanswered = this.#world.clients().flatMap(({ history }) => history.at(-1) ?? []);
    const times = unanswered.flatMap(({ completedAt, invokedAt }) => (completedAt === undefined ? [invokedAt] : []));
    const since = Math.min(this.#world.now(), ...times) - MARGIN_MS;
    return this.#status?.marks.find(({ slot }) => (this.#seenAt.get(slot) ?? since) >= since)?.at ?? null;
  }
}

/** Undefined in a world without retention. */
export function retentionFor(
  { retentionMs }: { readonly retentionMs?: number },
  world: { readonly time: VirtualTime; readonly clients: readonly SimulatedClient[] },
  sendToMasters: (message: AnyMessage) => void,
): SimulatedRetention | undefined {
  if (retentionMs === undefined) return undefined;
  return new SimulatedRetention(retentionMs, {
    now: () => world.time.now,
    later: (delay, run) => world.time.later(delay, run),
    clients: () => world.clients,
    sendToMasters,
  });
}

export const diskCounts = ({ disk, gatherer }: Host): [kind: string, times: number][] => [
  ["recordsRepaired", disk.repairs],
  ["snapshotsRepaired", disk.shelf.repairs],
  ["snapshotsBuilt", disk.shelf.built.length],
  ["snapshotJoins", disk.shelf.joins],
  ["historiesGathered", gatherer?.completed ?? 0],
];

export function snapshotsOf(hasher: Hasher, replicas: readonly Host[]): Map<ServerName, HeldSnapshot> {
  return new Map(
    replicas.map(({ server, disk: { shelf } }) => {
      const horizon = shelf.base?.horizon;
      const held = {
        built: shelf.built,
        slot: horizon?.slot ?? 0,
        isJoin: horizon?.isJoin === true,
        isDamaged: shelf.hasDamage,
      };
      const versions: SnapshotVersion[] = [];
      if (!horizon) return [server, { ...held, versions }];
      const reading = readSnapshot(hasher, horizon, (part) => versions.push(...decodePart(part)));
      let next = reading.next(undefined);
      while (!next.done) next = reading.next(shelf.read(fileOfSnapshot(horizon), next.value));
      return [server, { ...held, versions: next.value && versions }];
    }),
  );
}
