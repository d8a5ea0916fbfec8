/** A compromised process stays honest until it is signalled, so that a detection can only be caused by its misbehaviour. */
export class Beginning {
  #hasBegun = false;
  #waiting: (() => void)[] = [];

  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  begin(): void {
    this.#hasBegun = true;
    for (const act of this.#waiting.splice(0)) act();
  }

  /** Calls back this long after the start signal. */
  after(delayMs: number, act: () => void): void {
    const start = (): void => void setTimeout(act, delayMs);
    if (this.#hasBegun) start();
    else this.#waiting.push(start);
  }
}
