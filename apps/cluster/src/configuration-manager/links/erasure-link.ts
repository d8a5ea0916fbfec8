/** Gives erasure orders to the masters, and collects the servers' confirmations (docs/internals/protocol.md §15). */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type {
  DecidedErasure,
  Digest,
  ErasureMessage,
  ErasureOrder,
  ErasurePreview,
  ErasureStatusMessage,
  ServerName,
} from "@redoubt/shared";
import { AdministrationError } from "../api/actor.ts";

const POLL_MS = 20;
/** The primary also answers by itself as soon as it has news. */
const REPEAT_MS = 1_000;

export interface ErasureLinkParts {
  readonly sendToMasters: (message: ErasureMessage) => void;
  /** The replicas and regulators, with the counters of their last health reports. */
  readonly holders: () => readonly {
    readonly server: ServerName;
    readonly counters: Readonly<Record<string, number>> | undefined;
  }[];
}

export interface EraseOptions {
  /** Called before each decision, with exactly what it will erase. If it rejects, that is not erased. */
  readonly approve?: (plan: ErasurePreview) => Promise<void>;
  readonly signal?: AbortSignal | undefined;
}

export class ErasureLink {
  readonly #parts: ErasureLinkParts;
  #status: ErasureStatusMessage | undefined;
  /** The masters plan one order at a time. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(parts: ErasureLinkParts) {
    this.#parts = parts;
  }

  take(status: ErasureStatusMessage): void {
    this.#status = status;
  }

  /** What {@link erase} would erase. */
  preview(order: ErasureOrder, signal?: AbortSignal): Promise<ErasurePreview> {
    return this.#inTurn(async () => {
      const { plan } = await this.#ask(
        { query: randomUUID(), order, isPreview: true },
        ({ plan }) => plan !== undefined,
        signal,
      );
      const { digest: _, ...preview } = plan as NonNullable<typeof plan>;
      return preview;
    });
  }

  /**
   * Resolves once the masters have decided all of it. A repetition of the last order only returns its result.
   * Held principals count until the first round is approved, whose plan has looked at the whole history.
   */
  erase(whole: ErasureOrder, { approve, signal }: EraseOptions = {}): Promise<DecidedErasure> {
    const { heldPrincipals: _, ...unconditional } = whole;
    let order: ErasureOrder = whole;
    const isDone = ({ last }: ErasureStatusMessage): boolean => last?.id === order.id && last.isComplete;
    return this.#inTurn(async () => {
      const query = randomUUID();
      for (let approved: Digest | undefined; ;) {
        const hasNews = (status: ErasureStatusMessage): boolean =>
          isDone(status) || (status.plan !== undefined && status.plan.digest !== approved);
        const status = await this.#ask({ query, order, ...(approved && { approved }) }, hasNews, signal);
        if (isDone(status) || !status.plan) return status.last as DecidedErasure;
        const { digest, ...plan } = status.plan;
        // The plan would lapse during a slow approval.
        const repeating = setInterval(() => this.#parts.sendToMasters({ kind: "erasure", query, order }), REPEAT_MS);
        try {
          await approve?.(plan);
        } finally {
          clearInterval(repeating);
        }
        approved = digest;
        order = unconditional;
      }
    });
  }

  /** The servers that hold nothing of what this erasure and the earlier ones removed. */
  confirmed(number: number): ServerName[] {
    const holders = this.#parts.holders();
    return holders.filter(({ counters }) => (counters?.erasures ?? 0) >= number).map(({ server }) => server);
  }

  unconfirmed(number: number): ServerName[] {
    const confirmed = this.confirmed(number);
    return this.#parts.holders().flatMap(({ server }) => (confirmed.includes(server) ? [] : [server]));
  }

  /** Of the replicas that are planning or rewriting. */
  get progress(): { readonly doneBytes: number; readonly totalBytes: number } {
    const sum = (name: string): number =>
      this.#parts.holders().reduce((total, { counters }) => total + (counters?.[name] ?? 0), 0);
    return { doneBytes: sum("erasureDoneBytes"), totalBytes: sum("erasureTotalBytes") };
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined);
    return result;
  }

  async #ask(
    command: Omit<ErasureMessage, "kind">,
    isAnswer: (status: ErasureStatusMessage) => boolean,
    signal: AbortSignal | undefined,
  ): Promise<ErasureStatusMessage> {
    for (let sendAt = 0; ; await pause(POLL_MS, undefined, { ref: false })) {
      signal?.throwIfAborted();
      const status = this.#status?.query === command.query ? this.#status : undefined;
      if (status?.refusal) throw new AdministrationError("invalid", status.refusal);
      if (status && isAnswer(status)) return status;
      if (performance.now() < sendAt) continue;
      sendAt = performance.now() + REPEAT_MS;
      this.#parts.sendToMasters({ kind: "erasure", ...command });
    }
  }
}
