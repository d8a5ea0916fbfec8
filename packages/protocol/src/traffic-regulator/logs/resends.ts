/**
 * Notes when the sender of a request in L1 gets the same operation and input verified under another key. Running the first
 * request as well would do the same thing twice.
 */
import type { RequestId } from "@redoubt/shared";
import type { AdmittedRecord, VerifiedRecord } from "../types.ts";

type Sent = Pick<AdmittedRecord, "clientId" | "operation" | "inputDigest">;

interface VerifiedResend {
  readonly requestId: RequestId;
  readonly at: number;
}

export const nameOfSent = ({ clientId, operation, inputDigest }: Sent): string =>
  `${inputDigest} ${operation} ${clientId}`;

export class Resends {
  /** How many entries of L1 have each name. */
  readonly #watched = new Map<string, number>();
  readonly #succeeded = new Map<string, VerifiedResend>();

  watch(entry: Sent): void {
    const name = nameOfSent(entry);
    this.#watched.set(name, (this.#watched.get(name) ?? 0) + 1);
  }

  unwatch(entry: Sent): void {
    const name = nameOfSent(entry);
    const left = (this.#watched.get(name) ?? 0) - 1;
    if (left > 0) this.#watched.set(name, left);
    else for (const names of [this.#watched, this.#succeeded]) names.delete(name);
  }

  verified(sent: Sent, { requestId, status, at }: VerifiedRecord): void {
    if (this.#watched.size === 0 || status >= 400) return;
    const name = nameOfSent(sent);
    if (this.#watched.has(name)) this.#succeeded.set(name, { requestId, at });
  }

  /** The newest one that succeeded at or after this time. */
  since(sent: Sent, at: number): RequestId | undefined {
    const newest = this.#succeeded.get(nameOfSent(sent));
    return newest && newest.at >= at ? newest.requestId : undefined;
  }

  export(): [string, VerifiedResend][] {
    return [...this.#succeeded];
  }

  restore(saved: ReturnType<Resends["export"]>): void {
    for (const [name, resend] of saved) this.#succeeded.set(name, resend);
  }
}
