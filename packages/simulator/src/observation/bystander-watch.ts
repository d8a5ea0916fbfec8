/** Records what the regulator does to clients that never attack. */
import type { PublishedFact } from "@redoubt/protocol";
import type { RegulatorFact, RequestId, ServerName } from "@redoubt/shared";
import type { SimulatedClient } from "../cluster/clients.ts";
import type { Sanction } from "./observation.ts";

export class BystanderWatch {
  readonly sanctions: Sanction[] = [];
  /** Names by request, principal and address. */
  readonly #clients = new Map<string, string>();
  readonly #isInnocent: (server: ServerName) => boolean;

  /** `isInnocent`: no process of this server was ever compromised. */
  constructor(isInnocent: (server: ServerName) => boolean) {
    this.#isInnocent = isInnocent;
  }

  submitted({ name, principal, address, isAttacker, isVictim }: SimulatedClient, requestId: RequestId): void {
    if (!isAttacker && !isVictim) for (const key of [requestId, principal, address]) this.#clients.set(key, name);
  }

  reported(fact: RegulatorFact): void {
    if (fact.kind === "quarantined") this.#note("quarantined", fact.requestId, fact.check);
    if (fact.kind !== "hostBlocked") return;
    for (const name of [fact.principal, fact.address]) this.#note("blocked", name, fact.reason);
  }

  published(fact: PublishedFact): void {
    if (fact.kind !== "attemptFailed" || !fact.cause.startsWith("acceptance-test")) return;
    // Without a server, the attempt was an earlier regulator's, and may have run anywhere.
    if (fact.server !== "" && this.#isInnocent(fact.server)) this.#note("blamed", fact.requestId, fact.cause);
  }

  #note(kind: Sanction["kind"], key: string | undefined, cause: string): void {
    const client = this.#clients.get(key ?? "");
    if (client !== undefined) this.sanctions.push({ kind, client, cause });
  }
}
