/**
 * A few verified inputs of each caller. The sample has a fixed share per caller, so no amount of traffic from one caller
 * displaces the others.
 */
import { isEndUser, type RequestId } from "@redoubt/shared";
import type { AdmittedRecord } from "../types.ts";
import type { VerifiedExample } from "./learner/index.ts";

const SAMPLED_CLIENTS = 24;
const SAMPLED_END_USERS = 8;
const EXAMPLES_PER_CALLER = 6;
/** Once a caller's share is full, every so many of its requests replace the oldest. */
const REPLACE_EVERY = 16;
const INPUT_LENGTH_MAX = 1_024;
/** A caller that has been silent for this long gives its place to another. */
const SILENCE_MS = 7 * 86_400_000;

interface Example {
  /** Absent in a checkpoint of data format 19 or earlier. */
  readonly requestId?: RequestId;
  readonly inputText: string;
  readonly isRefusal: boolean;
  readonly at: number;
}

interface Share {
  readonly examples: Example[];
  seen: number;
  seenAt: number;
}

export class VerifiedSample {
  /** By operation and kind of caller, then by caller in the order of their first request. */
  readonly #clients = new Map<string, Map<string, Share>>();
  readonly #endUsers = new Map<string, Map<string, Share>>();

  add({ requestId, operation, clientId, inputText, admittedAt }: AdmittedRecord, isRefusal: boolean): void {
    if (inputText.length > INPUT_LENGTH_MAX) return;
    const isUser = isEndUser(clientId);
    const table = isUser ? this.#endUsers : this.#clients;
    const shares = table.get(operation) ?? new Map<string, Share>();
    let share = shares.get(clientId);
    if (!share) {
      if (shares.size >= (isUser ? SAMPLED_END_USERS : SAMPLED_CLIENTS) && !dropSilent(shares, admittedAt)) return;
      share = { examples: [], seen: 0, seenAt: 0 };
      table.set(operation, shares.set(clientId, share));
    }
    share.seenAt = admittedAt;
    if (share.seen++ >= EXAMPLES_PER_CALLER && share.seen % REPLACE_EVERY !== 0) return;
    if (share.examples.push({ requestId, inputText, isRefusal, at: admittedAt }) > EXAMPLES_PER_CALLER)
      share.examples.shift();
  }

  erase(isErased: (example: Example & Pick<AdmittedRecord, "operation" | "clientId">) => boolean): void {
    for (const [operation, shares] of [...this.#clients, ...this.#endUsers])
      for (const [principal, share] of shares) {
        const examples = share.examples.filter((example) => !isErased({ ...example, operation, clientId: principal }));
        if (examples.length === 0) shares.delete(principal);
        else if (examples.length < share.examples.length)
          shares.set(principal, { ...share, examples, seen: examples.length });
      }
  }

  of(operation: string): VerifiedExample[] {
    return [this.#clients, this.#endUsers].flatMap((table) =>
      [...(table.get(operation) ?? [])].flatMap(([principal, { examples }]) =>
        examples.map(({ inputText, isRefusal }) => ({ principal, inputText, isRefusal })),
      ),
    );
  }

  /** The latest successful input of each sampled caller, this record's own caller last. */
  successesOf({ operation, clientId }: AdmittedRecord): string[] {
    const latest = new Map<string, string>();
    for (const { principal, inputText, isRefusal } of this.of(operation))
      if (!isRefusal) latest.set(principal, inputText);
    return [...latest]
      .sort(([one], [other]) => Number(one === clientId) - Number(other === clientId))
      .map(([, text]) => text);
  }

  export(): [operation: string, principal: string, share: Share][] {
    return [...this.#clients, ...this.#endUsers].flatMap(([operation, shares]) =>
      [...shares].map(([principal, share]): [string, string, Share] => [operation, principal, share]),
    );
  }

  restore(shares: ReturnType<VerifiedSample["export"]>): void {
    for (const [operation, principal, share] of shares) {
      const table = isEndUser(principal) ? this.#endUsers : this.#clients;
      table.set(operation, (table.get(operation) ?? new Map<string, Share>()).set(principal, share));
    }
  }
}

function dropSilent(shares: Map<string, Share>, wall: number): boolean {
  for (const [principal, { seenAt }] of shares) if (wall - seenAt > SILENCE_MS) return shares.delete(principal);
  return false;
}
