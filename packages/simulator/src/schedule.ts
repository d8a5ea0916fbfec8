/**
 * A digest of all inputs and outputs of every core in a world, in order. Two builds with the same digest for a seed
 * behaved identically, byte for byte.
 */
import { digestText, type Hasher } from "@redoubt/protocol";
import type { Digest } from "@redoubt/shared";
import type { WrapCore } from "./cluster/cluster.ts";
import type { HostInput } from "./runtime/host.ts";

/** Characters that are digested together. */
const CHUNK = 1 << 20;

export class Schedule {
  readonly #hasher: Hasher;
  #digest = "";
  #text = "";

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  /** Records a core's inputs and outputs. */
  readonly listen: WrapCore = (core, server) => {
    const step = (input: HostInput) => {
      const effects = core.step(input);
      this.#note(server, input, effects);
      return effects;
    };
    return new Proxy(core, {
      get(target, name) {
        if (name === "step") return step;
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === "function" ? value.bind(target) : value;
      },
    });
  };

  /** The digest of everything recorded so far. */
  digest(): Digest {
    const digest = digestText(this.#hasher, "schedule", this.#digest + this.#text);
    this.#digest = digest;
    this.#text = "";
    return digest;
  }

  #note(...seen: unknown[]): void {
    this.#text += JSON.stringify(seen, plain);
    if (this.#text.length > CHUNK) this.digest();
  }
}

/** Converts values that JSON would omit or serialise verbosely. */
function plain(_name: string, value: unknown): unknown {
  if (value instanceof Uint8Array) return value.join(" ");
  if (value instanceof Map || value instanceof Set) return [...value];
  return value;
}
