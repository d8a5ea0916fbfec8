import type { ChecksumsMessage, DamageEvent } from "@redoubt/shared";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { MEMBERS } from "../../testing/toy.test-support.ts";
import { Member } from "../member.test-support.ts";
import type { StateReplicaConfiguration, StateReplicaDurable } from "../types.ts";
import { SweepHost } from "./sweep-host.ts";
import type { SweepPlan } from "./sweep-reader.ts";

export const PERIOD_MS = 5_000;

/** A member with a disk, which answers reads, repairs and scrub commands as a server would. */
export class ScrubbedMember extends Member {
  readonly repaired: number[] = [];
  readonly plans: SweepPlan[] = [];
  readonly #sweeps = new SweepHost(nodeHasher, (number) => {
    this.readCount++;
    return this.damaged.has(number) ? undefined : this.journal[number];
  });
  /** Records read from the disk by scrubs. */
  readCount = 0;
  /** True while its scrub's reader has not finished. */
  isReading = false;

  constructor(settings: Partial<StateReplicaConfiguration> = {}) {
    super(MEMBERS[2], true, { journalIdentity: "journal-a", scrubPeriodMs: PERIOD_MS, ...settings });
  }

  /** Answers everything the core asks of the disk until it asks for nothing more. */
  serveDisk(): void {
    for (let effects = this.effects.splice(0); effects.length > 0; effects = this.effects.splice(0)) {
      for (const effect of effects) {
        const now = { now: this.now, wall: this.now };
        if (effect.kind === "readRecord") {
          const { number, token } = effect;
          const record = this.damaged.has(number) ? undefined : this.journal[number];
          this.step({ kind: "recordRead", number, token, record, ...now });
        } else if (effect.kind === "sweep") {
          const { sweep, order } = effect;
          if (order.kind === "begin") this.plans.push(order.plan);
          const news = this.isReading ? undefined : this.#sweeps.order(effect);
          if (news) this.step({ kind: "swept", sweep, news, ...now });
        } else if (effect.kind === "repairRecord") {
          const { number, record } = effect;
          const ok = JSON.stringify(record) === JSON.stringify(this.journal[number]);
          if (ok) {
            this.damaged.delete(number);
            this.repaired.push(number);
          }
          this.step({ kind: "recordRepaired", number, ok, ...now });
        } else this.kept.push(effect);
      }
    }
  }

  /** All other effects. */
  readonly kept: (typeof this.effects)[number][] = [];

  /** Lets time pass, with a disk that answers at once. */
  pass(milliseconds: number, stepMs = 1): void {
    for (let passed = 0; passed < milliseconds; passed += stepMs) {
      this.wait(stepMs);
      this.serveDisk();
    }
  }

  /** Waits for the next pass to begin, and then for its end, or until it needs another member. */
  scrub(): void {
    for (const before = this.plans.length; this.plans.length === before;) this.pass(1);
    this.pass(100);
  }

  messages<Kind extends string>(kind: Kind): { readonly kind: Kind }[] {
    return this.kept.flatMap((effect) =>
      effect.kind === "send" && effect.message.kind === kind
        ? [effect.message as unknown as { readonly kind: Kind }]
        : [],
    );
  }

  checksums(): ChecksumsMessage[] {
    return this.messages("checksums") as ChecksumsMessage[];
  }

  events(): string[] {
    const events = (this.messages("damage") as unknown as { events: DamageEvent[] }[]).flatMap((it) => it.events);
    const distinct = new Map(events.map((event) => [event.number, event]));
    return [...distinct.values()].map((it) => `${it.state} ${it.record} ${it.object}#${it.version}`);
  }

  numberOf(kind: StateReplicaDurable["kind"], nth = 0): number {
    const numbers = this.journal.flatMap((record, number) => (record.kind === kind ? [number] : []));
    return numbers[nth] ?? -1;
  }
}
