/**
 * Decides when symptoms are an outage. It counts samples, not time, so a pause of the observer itself counts for nothing. Bad samples
 * need not be consecutive: servers in a crash loop are up for a moment between crashes.
 */

const WINDOW_SAMPLES = 30;
/** Longer than a failover or the restart of a process takes. */
const BAD_SAMPLES = 6;
/** The same while servers are replaced on purpose. */
const BAD_SAMPLES_PLANNED = 18;
const GOOD_SAMPLES = 10;

export class OutageDetector {
  /** The weight of each recent sample; an outage begins when they add up to `BAD_SAMPLES_PLANNED`. */
  #weights: number[] = [];
  #good = 0;
  #isOpen = false;

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Continues an outage that an earlier observer reported. */
  resume(): void {
    this.#isOpen = true;
  }

  /** @param isPlanned a rejuvenation or a change of degree is under way */
  observe(isBad: boolean, isPlanned = false): "began" | "ended" | undefined {
    this.#good = isBad ? 0 : this.#good + 1;
    if (this.#isOpen) {
      this.#isOpen = this.#good < GOOD_SAMPLES;
      return this.#isOpen ? undefined : "ended";
    }
    const weight = isPlanned ? 1 : BAD_SAMPLES_PLANNED / BAD_SAMPLES;
    this.#weights = [...this.#weights, isBad ? weight : 0].slice(-WINDOW_SAMPLES);
    if (this.#weights.reduce((sum, each) => sum + each, 0) < BAD_SAMPLES_PLANNED) return undefined;
    this.#weights = [];
    this.#isOpen = true;
    return "began";
  }
}
