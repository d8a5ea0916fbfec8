/** A file through which compromised processes on one machine share tickets. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { Conspiracy } from "@redoubt/adversary";
import type { Ticket } from "@redoubt/shared";
import { dataLayout } from "../runtime/data-layout.ts";
import type { Beginning } from "./beginning.ts";

const SHARED_MAX = 20;

export class SharedConspiracy extends Conspiracy {
  readonly #file: string;
  readonly #beginning: Beginning;
  #shared = 0;

  /** Reads the other processes' tickets at the start signal. */
  constructor(data: string, beginning: Beginning) {
    super();
    this.#file = dataLayout(data).drillTickets;
    this.#beginning = beginning;
    beginning.after(0, () => this.#learn());
  }

  override overhear(ticket: Ticket): void {
    super.overhear(ticket);
    if (!this.#beginning.hasBegun || this.#shared++ >= SHARED_MAX) return;
    mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 });
    appendFileSync(this.#file, `${JSON.stringify(ticket)}\n`);
  }

  #learn(): void {
    if (!existsSync(this.#file)) return;
    const lines = readFileSync(this.#file, "utf8").split("\n");
    for (const line of lines.slice(-SHARED_MAX - 1)) if (line.endsWith("}")) super.overhear(JSON.parse(line) as Ticket);
  }
}
