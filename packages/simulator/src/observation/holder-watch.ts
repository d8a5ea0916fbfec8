/** Tracks the lease holders according to the newest epoch that any master has decided, and how often they change. */
import { type Decision, OBJECT_CLUSTERS, type ServerName } from "@redoubt/shared";

export class HolderWatch {
  holder: ServerName = "";
  #epoch = 0;
  readonly #count: (kind: string) => void;

  constructor(count: (kind: string) => void) {
    this.#count = count;
  }

  note(decision: Decision): void {
    if (decision.kind !== "epochOpened" || decision.epoch <= this.#epoch) return;
    const { epoch, holder, clusters } = decision;
    this.#count("epochChanges");
    const [range] = clusters;
    if (range && (range.from > 0 || range.to < OBJECT_CLUSTERS - 1)) this.#count("leaseSplits");
    if (this.holder !== "" && this.holder !== holder) this.#count("leaseMoves");
    this.#epoch = epoch;
    this.holder = holder;
  }
}
