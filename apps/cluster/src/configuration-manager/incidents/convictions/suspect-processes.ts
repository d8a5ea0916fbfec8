/**
 * Replaces an execution server's process when either it or a replica has misbehaved, and nobody can tell which. A process
 * is cheap and holds no data, so it is drained and replaced without blame. The replica is then seen with another process.
 */
import type { ServerName } from "@redoubt/shared";
import type { ConvictionParts } from "./parts.ts";

const DRAIN_MS = 1_000;

export class SuspectProcesses {
  readonly #parts: ConvictionParts;
  readonly #due = new Map<ServerName, { readonly incarnation: string; readonly at: number }>();

  constructor(parts: ConvictionParts) {
    this.#parts = parts;
  }

  add(server: ServerName, incarnation: string): void {
    const { registry, regulator, jobs } = this.#parts;
    if (!this.#isRunning(server, incarnation) || this.#due.get(server)?.incarnation === incarnation) return;
    this.#due.set(server, { incarnation, at: jobs.clock.now() + DRAIN_MS });
    const canHandOver = registry.of("execution-server").some((it) => it.state === "up" && !this.#due.has(it.server));
    if (canHandOver) regulator.drain([server]);
  }

  step(): void {
    const { membership, regulator, jobs } = this.#parts;
    for (const [server, { incarnation, at }] of this.#due) {
      if (jobs.clock.now() < at) continue;
      this.#due.delete(server);
      if (this.#isRunning(server, incarnation)) membership.replace(server);
      regulator.endDrain([server]);
    }
  }

  #isRunning(server: ServerName, incarnation: string): boolean {
    const view = this.#parts.registry.server(server);
    return view?.state === "up" && view.report?.incarnation === incarnation;
  }
}
