/** Lets compromised processes share tickets through a file. The drill carries them between hosts. */
import { Conspiracy } from "@redoubt/adversary";
import type { Ticket } from "@redoubt/shared";
import type { Beginning } from "./beginning.ts";
import { addTickets, readTickets, SHARED_MAX } from "./ticket-file.ts";

export class SharedConspiracy extends Conspiracy {
  readonly #data: string;
  readonly #beginning: Beginning;
  #shared = 0;

  /** Reads the other processes' tickets at the start signal. */
  constructor(data: string, beginning: Beginning) {
    super();
    this.#data = data;
    this.#beginning = beginning;
    beginning.after(0, () => this.#learn());
  }

  override overhear(ticket: Ticket): void {
    super.overhear(ticket);
    if (this.#beginning.hasBegun && this.#shared++ < SHARED_MAX) addTickets(this.#data, [JSON.stringify(ticket)]);
  }

  #learn(): void {
    for (const line of readTickets(this.#data)) super.overhear(JSON.parse(line) as Ticket);
  }
}
