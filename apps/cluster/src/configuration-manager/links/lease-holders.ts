/**
 * Tracks which execution servers hold leases, for display only. The masters are queried periodically, and when the
 * regulator reports a new epoch. Their answer also shows the registry which replicas are members.
 */
import type { ServerName } from "@redoubt/shared";
import { inStep } from "../../runtime/in-step.ts";
import type { StateLink } from "./state-link.ts";

const POLL_MS = 10_000;
const JOINING_POLL_MS = 1_000;

export class LeaseHolders {
  readonly #state: StateLink;
  readonly #rest: () => void;
  #holders: ReadonlySet<ServerName> = new Set();
  #isAsking = false;
  /** An epoch may have been opened after the masters answered the query in flight. */
  #isOutdated = false;

  /** @param isJoining a running replica is not ready yet */
  constructor(state: StateLink, isJoining: () => boolean = () => false) {
    this.#state = state;
    this.#rest = inStep(
      () => void this.refresh(),
      () => (isJoining() ? JOINING_POLL_MS : POLL_MS),
    );
  }

  close(): void {
    this.#rest();
  }

  has(server: ServerName): boolean {
    return this.#holders.has(server);
  }

  async refresh(): Promise<void> {
    this.#isOutdated = this.#isAsking;
    if (this.#isAsking) return;
    this.#isAsking = true;
    const placement = await this.#state.placement();
    this.#isAsking = false;
    if (placement) this.#holders = new Set(placement.map(({ holder }) => holder));
    if (this.#isOutdated) await this.refresh();
  }
}
