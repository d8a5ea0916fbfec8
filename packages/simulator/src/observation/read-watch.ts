/** Records read batches and the members' confirmations from the network, because they never reach a disk. */
import { trySummarize } from "@redoubt/adversary";
import type { DigestedSummary, Hasher } from "@redoubt/protocol";
import type { AnyMessage, Batch, Digest, RequestId, ServerName } from "@redoubt/shared";

export interface SeenRead {
  readonly summary: DigestedSummary;
  readonly replyDigest: Digest;
  readonly confirmedBy: ReadonlySet<ServerName>;
}

export class ReadWatch {
  readonly #hasher: Hasher;
  readonly #seen = new WeakSet<Batch>();
  readonly #byRequest = new Map<RequestId, SeenRead[]>();
  readonly #confirmations = new Map<Digest, Set<ServerName>>();

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  sent(from: ServerName, message: AnyMessage): void {
    if (message.kind === "answer")
      for (const { changeDigest } of message.answers) this.#confirmations.get(changeDigest)?.add(from);
    if (message.kind !== "change" || !message.batch[0].ticket.body.readOnly || this.#seen.has(message.batch)) return;
    this.#seen.add(message.batch);
    const summary = trySummarize(this.#hasher, message.batch);
    if (!summary || this.#confirmations.has(summary.digest)) return;
    const confirmedBy = new Set<ServerName>();
    this.#confirmations.set(summary.digest, confirmedBy);
    for (const { requestId, replyDigest } of summary.manifest)
      this.#byRequest.set(requestId, [...this.of(requestId), { summary, replyDigest, confirmedBy }]);
  }

  /** The read batches with an entry for this request. */
  of(requestId: RequestId): readonly SeenRead[] {
    return this.#byRequest.get(requestId) ?? [];
  }
}
