/** Passes what the regulator does to the watches that judge its treatment of clients. */
import type { PublishedFact } from "@redoubt/protocol";
import type { RegulatorFact, RequestId, ServerName } from "@redoubt/shared";
import type { SimulatedClient } from "../cluster/clients.ts";
import type { FaultCounts } from "../runtime/network.ts";
import { BystanderWatch } from "./bystander-watch.ts";
import { FailureWatch } from "./failure-watch.ts";
import { LearningWatch } from "./learning-watch.ts";
import type { Observation } from "./observation.ts";

export class ClientWatches {
  readonly learning = new LearningWatch();
  readonly #bystanders: BystanderWatch;
  readonly #failures: FailureWatch;
  readonly #counts: FaultCounts;

  /** `isInnocent`: no process of this server was ever compromised. */
  constructor(isInnocent: (server: ServerName) => boolean, counts: FaultCounts) {
    this.#counts = counts;
    this.#bystanders = new BystanderWatch(isInnocent);
    this.#failures = new FailureWatch(isInnocent);
  }

  submitted(client: SimulatedClient, requestId: RequestId): void {
    this.#bystanders.submitted(client, requestId);
    this.#failures.submitted(client, requestId);
  }

  reported(fact: RegulatorFact, now: number): void {
    this.#bystanders.reported(fact);
    this.#failures.reported(fact);
    this.learning.observe(fact, now);
  }

  published(fact: PublishedFact): void {
    this.#bystanders.published(fact);
    this.#failures.published(fact);
    if (fact.kind === "released" && fact.by === "replicas")
      this.#counts.derivedReads = (this.#counts.derivedReads ?? 0) + 1;
  }

  observed(isPublic: boolean): Pick<Observation, "learning" | "sanctions" | "failures"> {
    const { learning } = this;
    return { learning, sanctions: this.#bystanders.sanctions, ...(isPublic && { failures: this.#failures }) };
  }
}
