/** Limits the traces per second and divides them among the senders, because any caller can ask to be sampled. Pure. */

export class TraceBudget {
  readonly #perSecond: number;
  /** By sender, in this second. It has at most one entry for each trace. */
  readonly #taken = new Map<string, number>();
  #left = 0;
  #second = Number.NEGATIVE_INFINITY;
  #sendersBefore = 0;

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** False if the trace must be dropped. */
  take(sender: string, nowMs: number): boolean {
    const second = Math.floor(nowMs / 1_000);
    if (second !== this.#second) {
      this.#sendersBefore = second === this.#second + 1 ? this.#taken.size : 0;
      this.#taken.clear();
      this.#second = second;
      this.#left = this.#perSecond;
    }
    const taken = this.#taken.get(sender) ?? 0;
    // One share stays free for a sender that has not come yet.
    const share = this.#perSecond / (Math.max(this.#sendersBefore, this.#taken.size) + 1);
    if (taken >= this.#left || (taken > 0 && taken + 1 > share)) return false;
    this.#taken.set(sender, taken + 1);
    this.#left--;
    return true;
  }
}
