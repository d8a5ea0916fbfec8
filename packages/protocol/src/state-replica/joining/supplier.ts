/**
 * A member's side of another replica's join (docs/internals/protocol.md §10). Before it applies an epoch that wants a new replica, it
 * opens a view of its store, which costs little. If the primary master finds enough members ready, it writes that view to
 * a snapshot file.
 */
import { type ServerName, type Slot, type SlotDecisions, type SnapshotName, ZERO_DIGEST } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import type { StateSnapshotPlan } from "./state-snapshot.ts";

/** A view or a file is dropped when no master has asked about it for this long. */
const UNASKED_MS = 30_000;
const VIEWS_MAX = 4;

interface Supply {
  readonly plan: StateSnapshotPlan;
  state: "ready" | "writing" | SnapshotName;
  askedAt: number;
}

export class Supplier {
  readonly #supplies = new Map<Slot, Supply>();

  get wakeAt(): number {
    let at = Number.POSITIVE_INFINITY;
    for (const { askedAt } of this.#supplies.values()) at = Math.min(at, askedAt + UNASKED_MS);
    return at;
  }

  /** Call before a slot of the live stream is applied. */
  beforeSlot(replica: Replica, step: Step, { slot: next, decisions }: SlotDecisions): void {
    const { store, configuration, horizon, openView } = replica;
    const isNeeded = decisions.some(
      (decision) =>
        decision.kind === "epochOpened" &&
        decision.members.includes(configuration.self) &&
        decision.wanted?.some((server) => !decision.members.includes(server)),
    );
    const slot = next - 1;
    if (!isNeeded || !openView || !store.clusters.keepsEverything || store.lacksHistory) return;
    if (horizon.marks.has(slot) || slot === store.snapshot?.base.horizon.slot) return;
    const unused = [...this.#supplies].filter(([, { state }]) => state === "ready");
    for (const [old] of unused.slice(0, 1 - VIEWS_MAX)) this.#drop(step, old);
    const plan = { slot, heads: store.clusters.heads(), prefix: store.objects.verified.objectPrefix };
    openView(slot, plan.prefix);
    this.#supplies.set(slot, { plan, state: "ready", askedAt: step.now });
  }

  asked({ journal, stream, store }: Replica, step: Step, master: ServerName, slot: Slot, order: "ask" | "write"): void {
    const supply = this.#supplies.get(slot);
    if (supply?.state === "ready" && order === "write") {
      // The primary follows one snapshot at a time, so nobody waits for an earlier one.
      for (const [other, { state }] of this.#supplies) if (other < slot && state === "writing") this.#drop(step, other);
      supply.state = "writing";
      put(step, { kind: "writeView", plan: supply.plan });
    }
    if (supply) supply.askedAt = step.now;
    const state = supply?.state ?? (store.lacksHistory ? "lacksHistory" : "unable");
    // It opens the view when it has caught up.
    if (state === "unable" && stream.appliedThrough <= slot) return;
    const report =
      typeof state === "object"
        ? ({ ...state, forJoin: "done" } as const)
        : ({ slot, digest: ZERO_DIGEST, bytes: 0, manifestBytes: 0, forJoin: state } as const);
    put(step, send("state-master", master, { kind: "snapshotTaken", identity: journal.identity, ...report }));
  }

  /** `snapshot` is undefined if it could not be written. */
  written(replica: Replica, step: Step, slot: Slot, snapshot: SnapshotName | undefined): void {
    const supply = this.#supplies.get(slot);
    if (!supply) return;
    if (snapshot) supply.state = snapshot;
    else this.#drop(step, slot);
    if (replica.stream.primary !== "") this.asked(replica, step, replica.stream.primary, slot, "ask");
  }

  /** What the horizon has passed holds values that must be erased. */
  run({ store }: Replica, step: Step): void {
    for (const [slot, { askedAt }] of this.#supplies)
      if (step.now >= askedAt + UNASKED_MS || slot < (store.snapshot?.base.horizon.slot ?? 0)) this.#drop(step, slot);
  }

  #drop(step: Step, slot: Slot): void {
    this.#supplies.delete(slot);
    put(step, { kind: "dropSnapshot", slot });
  }
}
