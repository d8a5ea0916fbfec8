/**
 * Tracks compromised processes: execution servers for some of their incarnations, replicas permanently. An intruder
 * tampers with what its process computes, sends and receives; the core inside stays honest. Loot is the data that an
 * execution server's process has received.
 */
import {
  type Adversary,
  Conspiracy,
  type SeededAdversaryFactory,
  type SeededAdversaryTools,
  shifting,
  together,
} from "@redoubt/adversary";
import type { AnyMessage, ServerName } from "@redoubt/shared";
import type { FaultCounts } from "../runtime/network.ts";
import type { SeededRandom } from "../random.ts";

/** The capabilities that only the compromised process itself can provide. */
type Limbs = Omit<SeededAdversaryTools, "random" | "conspiracy">;

export class Intruders {
  readonly #lies: SeededRandom;
  readonly #conspiracy = new Conspiracy();
  readonly #count: (kind: string) => void;
  readonly #captured = new Set<ServerName>();
  /** The behaviours that actually occurred in each compromised process. */
  readonly #actions: Set<string>[] = [];
  readonly #adversaries = new Map<ServerName, Adversary>();
  readonly #loot = new Map<ServerName, Map<string, string>>();

  /** `count` is called for every misbehaviour, as "byzantine:A4". */
  constructor(lies: SeededRandom, accomplices: Iterable<ServerName>, count: (kind: string) => void) {
    this.#lies = lies;
    this.#count = count;
    for (const accomplice of accomplices) this.#conspiracy.accomplices.add(accomplice);
  }

  /**
   * Combines behaviours into one intruder; undefined if there are none. A behaviour is counted once for each message or
   * result that it alters, and for each message that it originates.
   */
  compose(factories: readonly SeededAdversaryFactory[], isChanging: boolean, limbs: Limbs): Adversary | undefined {
    if (factories.length === 0) return undefined;
    if (factories.length > 1) this.#count("byzantine:several-at-once");
    const done = new Set<string>();
    this.#actions.push(done);
    const credit = (id: string): void => {
      done.add(id);
      this.#count(`byzantine:${id}`);
    };
    const parts = factories.map((factory) => {
      let id = "";
      const part = factory({
        ...limbs,
        random: this.#lies,
        conspiracy: this.#conspiracy,
        send: (to, component, message) => {
          credit(id);
          limbs.send(to, component, message);
        },
        die: () => {
          credit(id);
          limbs.die();
        },
      });
      id = part.id;
      return part;
    });
    return together(parts, credit, isChanging ? shifting(parts, this.#lies) : undefined);
  }

  /** The number of processes for each set of behaviours that occurred together, such as "A1+A4". */
  get compositions(): FaultCounts {
    const counts: FaultCounts = {};
    for (const done of this.#actions) {
      const name = [...done].sort().join("+");
      if (name !== "") counts[name] = (counts[name] ?? 0) + 1;
    }
    return counts;
  }

  /** A process has started; `adversary` is in it from the beginning. */
  enter(server: ServerName, adversary: Adversary | undefined): void {
    this.#loot.set(server, new Map());
    if (adversary) this.#captured.add(server);
    if (adversary) this.#adversaries.set(server, adversary);
    else this.#adversaries.delete(server);
  }

  /** Whether no process of this name was ever compromised. */
  isInnocent(server: ServerName): boolean {
    return !this.#captured.has(server);
  }

  of(server: ServerName): Adversary | undefined {
    return this.#adversaries.get(server);
  }

  lootOf(server: ServerName): Map<string, string> {
    return this.#loot.get(server) ?? new Map();
  }

  /** The messages that the process sends instead of this one. */
  bend(from: ServerName, to: ServerName, message: AnyMessage): readonly AnyMessage[] {
    return this.#adversaries.get(from)?.bendMessage?.(to, message) ?? [message];
  }

  /** The messages that the process receives instead of this one. */
  observe(at: ServerName, from: ServerName, message: AnyMessage): readonly AnyMessage[] {
    return this.#adversaries.get(at)?.bendArrival?.(from, message) ?? [message];
  }
}
