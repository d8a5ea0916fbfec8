/** Records what can be seen of learning from outside: the regulator's events, and which requests reach a shared worker. */
import type { RegulatorFact } from "@redoubt/shared";

export interface LearningRecord {
  /** When the manager first heard of a signature for each operation. */
  readonly learnedAt: ReadonlyMap<string, number>;
  /** Requests that a learned signature rejected, or that failed in its suspect lane, with their senders. */
  readonly stopped: ReadonlyMap<string, string>;
  /** Requests that caused a block. */
  readonly blockedFor: ReadonlySet<string>;
  readonly inSharedWorker: ReadonlySet<string>;
}

export class LearningWatch implements LearningRecord {
  readonly learnedAt = new Map<string, number>();
  readonly stopped = new Map<string, string>();
  readonly blockedFor = new Set<string>();
  readonly inSharedWorker = new Set<string>();

  observe(fact: RegulatorFact, now: number): void {
    if (fact.kind === "signatureChanged" && !this.learnedAt.has(fact.operation))
      this.learnedAt.set(fact.operation, now);
    else if (fact.kind === "hostBlocked" && fact.requestId) this.blockedFor.add(fact.requestId);
    else if (
      fact.kind === "quarantined" &&
      String(fact.evidence.lane ?? fact.evidence.signature).startsWith("learned-")
    )
      this.stopped.set(fact.requestId, fact.clientId);
  }
}
