/** The learned signatures with their index and hit counts. The caller journals every change. */
import type { LearnedSignature, RequestId, SignatureHits } from "@redoubt/shared";
import { type EncodedJson, encodeJson } from "../json-with.ts";
import { SignatureIndex } from "./patterns/index.ts";

/** Learned signatures that the regulator keeps; the one that expires first makes room. @limit Learning */
export const LEARNED_MAX = 10_000;
const NO_HITS: SignatureHits = { hits: 0, lastHitAt: 0 };

export type HitCounts = readonly (readonly [id: string, hits: SignatureHits])[];

export class SignatureStore {
  readonly index = new SignatureIndex<LearnedSignature>();
  readonly #all = new Map<string, LearnedSignature>();
  readonly #hits = new Map<string, SignatureHits>();
  /** Signatures whose hits have not been journalled yet. */
  readonly #unsaved = new Set<string>();
  #json: EncodedJson | undefined;
  #summary: { readonly expiresAt: number; readonly versions: readonly string[] } | undefined;

  get size(): number {
    return this.#all.size;
  }

  get(id: string): LearnedSignature | undefined {
    return this.#all.get(id);
  }

  /** Oldest first. */
  all(): LearnedSignature[] {
    return [...this.#all.values()];
  }

  /** {@link all} as JSON. It is kept, because every checkpoint needs these megabytes. */
  json(): EncodedJson {
    this.#json ??= encodeJson(this.all());
    return this.#json;
  }

  /** True if none has expired and all are of this application version. */
  areCurrent(wall: number, version: string): boolean {
    this.#summary ??= {
      expiresAt: this.all().reduce((first, { expiresAt }) => Math.min(first, expiresAt), Number.POSITIVE_INFINITY),
      versions: [...new Set(this.all().map(({ applicationVersion }) => applicationVersion))],
    };
    return wall < this.#summary.expiresAt && this.#summary.versions.every((each) => each === version);
  }

  learnedFrom(requestId: RequestId): LearnedSignature[] {
    return this.all().filter((signature) => signature.requestId === requestId);
  }

  put(signature: LearnedSignature): void {
    this.#json = undefined;
    this.#summary = undefined;
    this.#all.set(signature.id, signature);
    this.index.add(signature);
  }

  remove(id: string): void {
    const signature = this.#all.get(id);
    if (signature) this.index.remove(signature);
    this.#json = undefined;
    this.#summary = undefined;
    for (const table of [this.#all, this.#hits, this.#unsaved]) table.delete(id);
  }

  hitsOf(id: string): SignatureHits {
    return this.#hits.get(id) ?? NO_HITS;
  }

  countHit(id: string, wall: number): void {
    this.#hits.set(id, { hits: this.hitsOf(id).hits + 1, lastHitAt: Math.trunc(wall) });
    this.#unsaved.add(id);
  }

  takeUnsavedHits(): HitCounts {
    const counts = [...this.#unsaved].map((id) => [id, this.hitsOf(id)] as const);
    this.#unsaved.clear();
    return counts;
  }

  exportHits(): HitCounts {
    return [...this.#hits];
  }

  restoreHits(counts: HitCounts): void {
    for (const [id, hits] of counts) if (this.#all.has(id)) this.#hits.set(id, hits);
  }
}
