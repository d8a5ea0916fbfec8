/**
 * A manager that orders erasures throughout the safety phase. Some orders are only previews, and some name a newest
 * version. Simulated clients expect their replies, so it approves a plan only when all earlier requests are answered.
 */
import type { StateReplica, VersionRow } from "@redoubt/protocol";
import type { AnyMessage, Digest, ErasureMessage, ServerName } from "@redoubt/shared";
import { SAFETY_PHASE_MS } from "../faults/faults.ts";
import type { ErasedDisk, ObservedErasures, StoredChange } from "../observation/observation.ts";
import type { SeededRandom } from "../random.ts";
import type { Host } from "../runtime/host.ts";
import type { VirtualTime } from "../runtime/virtual-time.ts";
import type { SimulatedClient } from "./clients.ts";

const ROUND_MS = 50;
const OBJECTS_MAX = 3;

interface World {
  readonly time: VirtualTime;
  readonly clients: readonly SimulatedClient[];
}

interface Parts {
  readonly replicas: readonly Host[];
  readonly witness: { readonly versionRows: ReadonlyMap<string, readonly VersionRow[]> };
  readonly changesOn: (records: readonly unknown[]) => StoredChange[];
  readonly sendToMasters: (message: AnyMessage) => void;
  readonly count: (kind: string) => void;
}

interface Order {
  message: ErasureMessage;
  readonly isPreview: boolean;
  plan?: { readonly digest: Digest; readonly at: number };
}

const confirmedBy = ({ core }: Host): number => {
  const { erasures, missingHistory } = core as unknown as StateReplica;
  return missingHistory ? 0 : erasures.done;
};

export class SimulatedErasures {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #parts: Parts;
  readonly #approved = new Set<Digest>();
  readonly #disks: ErasedDisk[] = [];
  readonly #confirmed = new Map<ServerName, number>();
  #order: Order | undefined;
  #orders = 0;
  #nextAt: number;

  constructor(world: World, random: SeededRandom, parts: Parts) {
    this.#random = random;
    this.#parts = parts;
    this.#world = world;
    this.#nextAt = random.between(300, 700);
    world.time.later(ROUND_MS, () => this.#round());
  }

  receive(message: AnyMessage): void {
    const order = this.#order;
    if (message.kind !== "erasureStatus" || message.query !== order?.message.query) return;
    const { plan, last, refusal } = message;
    const { time } = this.#world;
    if (plan && plan.digest !== order.plan?.digest) order.plan = { digest: plan.digest, at: time.now };
    const outcome = refusal
      ? "Refused"
      : last?.id === order.message.order.id
        ? "Decided"
        : plan && order.isPreview && "Previewed";
    if (!outcome) return;
    this.#parts.count(`erasures${outcome}`);
    this.#order = undefined;
    this.#nextAt = time.now + this.#random.between(0, 400);
  }

  #round(): void {
    const { time, clients } = this.#world;
    const { replicas, sendToMasters } = this.#parts;
    time.later(ROUND_MS, () => this.#round());
    for (const host of replicas) {
      const confirmed = host.running && host.isIdle ? confirmedBy(host) : this.#confirmed.get(host.server);
      if (confirmed && confirmed !== this.#confirmed.get(host.server)) this.#disks.push(this.#diskOf(host, false));
      this.#confirmed.set(host.server, confirmed ?? 0);
    }
    if (time.now > SAFETY_PHASE_MS || time.now < this.#nextAt) return;
    this.#order ??= this.#draw();
    const order = this.#order;
    if (!order) return;
    const { plan } = order;
    const isAnswered = (at: number): boolean =>
      clients.every(({ history }) => history.every((each) => each.completedAt !== undefined || each.invokedAt > at));
    if (plan && isAnswered(plan.at)) {
      this.#approved.add(plan.digest);
      order.message = { ...order.message, isPreview: false, approved: plan.digest };
    }
    sendToMasters(order.message);
  }

  #draw(): Order | undefined {
    const random = this.#random;
    const newest = new Map<string, number>();
    for (const rows of this.#parts.witness.versionRows.values())
      for (const { object, number } of rows)
        if (!object.startsWith("$") && number > (newest.get(object) ?? 1)) newest.set(object, number);
    if (newest.size === 0) return undefined;
    const objects = Array.from({ length: 1 + random.below(OBJECTS_MAX) }, () => {
      const [object, number] = random.pick([...newest]);
      return { object, through: random.chance(0.06) ? number + 1_000 : number - 1 };
    });
    // Until it is approved it holds nothing up, so that the horizon voids some plans.
    const id = `erasure-${++this.#orders}`;
    return {
      message: { kind: "erasure", isPreview: true, query: id, order: { id, objects, principals: [] } },
      isPreview: random.chance(0.2),
    };
  }

  #diskOf(host: Host, isAtEnd: boolean): ErasedDisk {
    const { server, disk } = host;
    const records = [...disk.records.keys()].flatMap((number) => disk.read(number) ?? []);
    const changes = this.#parts.changesOn(records);
    return {
      server,
      confirmed: confirmedBy(host),
      isFinal: isAtEnd && !disk.hasDamage,
      changes,
      snapshotFiles: disk.shelf.files,
    };
  }

  observed(): ObservedErasures {
    const atEnd = this.#parts.replicas.map((host) => this.#diskOf(host, true));
    return { approved: this.#approved, disks: [...this.#disks, ...atEnd] };
  }
}
