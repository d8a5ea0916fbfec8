/**
 * An attack's payload can be harmless from another client, such as the owner of the order that it names. This remembers
 * for whom it has passed a shadow run, so that their further requests need none. A restart only costs another run.
 */
import { trimOldest } from "@redoubt/shared";
import type { AdmittedRecord } from "../../types.ts";

const COPIES_MAX = 10_000;

type Copy = Pick<AdmittedRecord, "clientId" | "operation" | "inputDigest">;

const keyOf = ({ clientId, operation, inputDigest }: Copy): string => `${operation} ${inputDigest} ${clientId}`;

export class HarmlessCopies {
  readonly #keys = new Set<string>();

  has(copy: Copy): boolean {
    return this.#keys.has(keyOf(copy));
  }

  add(copy: Copy): void {
    this.#keys.add(keyOf(copy));
    trimOldest(this.#keys, COPIES_MAX);
  }

  remove(copy: Copy): void {
    this.#keys.delete(keyOf(copy));
  }
}
