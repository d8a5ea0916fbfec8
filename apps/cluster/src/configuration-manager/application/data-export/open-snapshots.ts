/** Snapshots that callers read piece by piece. Each holds the retention horizon until it is closed or left idle. */
import { randomUUID } from "node:crypto";
import { type Actor, AdministrationError } from "../../api/actor.ts";

/** Exports that may run at the same time, and likewise verifications. @limit Sizes */
const EXPORTS_MAX = 8;
const IDLE_MS = 120_000;

export class OpenSnapshots<Snapshot extends { readonly release: () => void }> {
  readonly #purpose: string;
  readonly #open = new Map<string, { owner: string; idle: NodeJS.Timeout; snapshot: Snapshot }>();

  constructor(purpose: "export" | "verification") {
    this.#purpose = purpose;
  }

  open({ name: owner }: Actor, make: () => Snapshot): string {
    if (this.#open.size >= EXPORTS_MAX)
      throw new AdministrationError("conflict", `${EXPORTS_MAX} ${this.#purpose}s are running; try again later.`);
    const id = randomUUID();
    this.#open.set(id, { owner, snapshot: make(), idle: setTimeout(() => this.close(id), IDLE_MS).unref() });
    return id;
  }

  use(id: string, actor: Actor): Snapshot {
    const open = this.#open.get(id);
    if (open?.owner !== actor.name) {
      const text = `The ${this.#purpose} was idle for too long or the manager restarted; start it again.`;
      throw new AdministrationError("not-found", text);
    }
    open.idle.refresh();
    return open.snapshot;
  }

  close(id: string): void {
    const open = this.#open.get(id);
    clearTimeout(open?.idle);
    open?.snapshot.release();
    this.#open.delete(id);
  }
}
