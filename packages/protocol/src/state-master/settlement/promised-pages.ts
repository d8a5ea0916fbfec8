/**
 * Reassembles a list of pending changes that spans several messages. All pages must come from the same listing: changes
 * may be decided between two listings, so mixed pages could omit a change that both contained.
 */
import type { Digest, PromisedMessage, ServerName } from "@redoubt/shared";

/** More pages than a correct member ever needs. */
const PAGES_MAX = 64;

interface Incomplete {
  readonly listing: Digest;
  readonly count: number;
  readonly pages: Map<number, readonly Uint8Array[]>;
}

export class PromisedPages {
  /** One listing per member, the last it began. */
  readonly #incomplete = new Map<ServerName, Incomplete>();

  /** Returns the whole list once all pages have arrived. */
  take(from: ServerName, { undecided, page }: PromisedMessage): readonly Uint8Array[] | undefined {
    if (!page) {
      this.#incomplete.delete(from);
      return undecided;
    }
    const { listing, index, count } = page;
    if (!Number.isInteger(count) || count < 1 || count > PAGES_MAX) return undefined;
    if (!Number.isInteger(index) || index < 0 || index >= count) return undefined;
    const known = this.#incomplete.get(from);
    const isSame = known?.listing === listing && known.count === count;
    const current = isSame ? known : { listing, count, pages: new Map<number, readonly Uint8Array[]>() };
    this.#incomplete.set(from, current);
    current.pages.set(index, undecided);
    if (current.pages.size < count) return undefined;
    this.#incomplete.delete(from);
    return Array.from({ length: count }, (_, number) => current.pages.get(number) ?? []).flat();
  }
}
