/** Finds a domain's read point: the newest batch that this regulator has released, or else the verified head. */
import type { Digest } from "@redoubt/shared";
import type { Domain } from "../../leases/index.ts";

export class ReadPoints {
  /** Released batches that the decision stream has not verified yet, with their predecessors, in the order of release. */
  readonly #released = new WeakMap<Domain, Map<Digest, Digest>>();

  /** `follows` is zero for the first batch of a chain, and if t+1 members have not named it. */
  released(domain: Domain, batch: Digest, follows: Digest): void {
    this.#released.set(domain, (this.#released.get(domain) ?? new Map()).set(batch, follows));
  }

  verified(domain: Domain, batch: Digest): void {
    this.#released.get(domain)?.delete(batch);
  }

  /** Undefined while a released batch has no known place in the chain, because the masters' answer overtook the stream. */
  of(domain: Domain, verifiedHead: Digest): Digest | undefined {
    let point = verifiedHead;
    for (const [batch, follows] of this.#released.get(domain) ?? []) {
      if (follows !== point) return undefined;
      point = batch;
    }
    return point;
  }
}
