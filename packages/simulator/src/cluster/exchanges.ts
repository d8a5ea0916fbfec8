/** The HTTP exchanges between simulated clients and the regulator, which the watches see on their way. */
import type { RespondEffect } from "@redoubt/protocol";
import type { RequestId } from "@redoubt/shared";
import { canonical } from "../bank.ts";
import { isOutcome } from "../observation/failure-responses.ts";
import type { ClientOperation } from "../observation/observation.ts";
import type { QuarantineWatch } from "../observation/quarantine-watch.ts";
import type { ClientWatches } from "../observation/watches.ts";
import type { Witness } from "../observation/witness.ts";
import type { SeededRandom } from "../random.ts";
import type { VirtualTime } from "../runtime/virtual-time.ts";
import type { SimulatedClient } from "./clients.ts";
import type { SimulatedCluster } from "./cluster.ts";
import type { RegulatorFailover } from "./failover.ts";

export interface ExchangeDependencies {
  readonly time: VirtualTime;
  readonly random: SeededRandom;
  readonly cluster: SimulatedCluster;
  readonly failover: RegulatorFailover;
  readonly witness: Witness;
  readonly watches: ClientWatches;
  readonly quarantines: QuarantineWatch;
  readonly count: (kind: string) => void;
}

export class Exchanges {
  readonly #waiting = new Map<string, SimulatedClient>();
  readonly #dependencies: ExchangeDependencies;

  constructor(dependencies: ExchangeDependencies) {
    this.#dependencies = dependencies;
  }

  submit(exchange: string, client: SimulatedClient, operation: ClientOperation): void {
    const { time, random, cluster, failover, watches } = this.#dependencies;
    this.#waiting.set(exchange, client);
    const { principal, address } = client;
    const { operation: kind, key, input } = operation;
    const text = canonical(input);
    operation.requestId = cluster.requestIdOf(principal, key, kind, text);
    watches.submitted(client, operation.requestId);
    const admission = cluster.admission(exchange, principal, address, kind, key, text);
    time.later(random.between(0.05, 0.5), () => failover.of(client)?.deliver(admission));
  }

  respond({ exchange, status, headers, bodyText }: RespondEffect): void {
    const { time, random, witness, quarantines, count } = this.#dependencies;
    const client = this.#waiting.get(exchange);
    this.#waiting.delete(exchange);
    const requestId = Object.entries(headers).find(([name]) => name.toLowerCase() === "redoubt-request-id")?.[1];
    if (status === 403 && requestId) {
      const wasExecuted = quarantines.rejected(requestId, time.now);
      if (wasExecuted) witness.rejected(requestId as RequestId, time.now);
    }
    if (status === 503 && bodyText.includes("can answer this query")) count("toldUnpinned");
    if (status === 202 && requestId) {
      count("toldHeld");
      quarantines.held(requestId, time.now);
    }
    if (isOutcome(status, bodyText) && requestId) witness.released(requestId as RequestId, status, bodyText, time.now);
    time.later(random.between(0.05, 0.5), () => client?.answered(exchange, { status, replyText: bodyText, requestId }));
  }
}
