/** Records the rounds of derived reads and the members' answers from the network. */
import type { AnyMessage, Digest, ReadRound, RequestId, ServerName } from "@redoubt/shared";

export interface SeenRound {
  readonly round: ReadRound;
  /** The members that sent each reply digest for one read. */
  readonly senders: Map<Digest, Set<ServerName>>;
}

export class RoundWatch {
  /** By round and index. */
  readonly #reads = new Map<string, SeenRound>();
  readonly #byRequest = new Map<RequestId, SeenRound[]>();

  sent(from: ServerName, message: AnyMessage): void {
    if (message.kind === "readRound") this.#asked(message.round);
    if (message.kind !== "readAnswer") return;
    for (const { index, result } of message.results) {
      const senders = this.#reads.get(`${message.round} ${index}`)?.senders;
      if (result.kind === "reply") senders?.set(result.digest, (senders.get(result.digest) ?? new Set()).add(from));
    }
  }

  #asked(round: ReadRound): void {
    for (const { index, requestId } of round.reads) {
      if (this.#reads.has(`${round.id} ${index}`)) continue;
      const seen = { round, senders: new Map() };
      this.#reads.set(`${round.id} ${index}`, seen);
      this.#byRequest.set(requestId, [...(this.#byRequest.get(requestId) ?? []), seen]);
    }
  }

  /** The rounds in which more than `faults` members gave the request this reply. */
  attesting(requestId: RequestId, reply: Digest, faults: number): ReadRound[] {
    const seen = this.#byRequest.get(requestId) ?? [];
    return seen.filter(({ senders }) => (senders.get(reply)?.size ?? 0) > faults).map(({ round }) => round);
  }
}
