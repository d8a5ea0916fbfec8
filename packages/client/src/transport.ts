/** One HTTP exchange with the protected service. A transport follows no redirects; retries are in client.ts. */
import { LIMITS } from "@redoubt/shared";
import type { ResponseHeaders } from "./types.ts";

export interface HttpRequest {
  readonly method: "GET" | "POST";
  /** With the base path. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

export interface HttpAnswer {
  readonly status: number;
  readonly headers: ResponseHeaders;
  readonly bodyText: string;
}

export interface Transport {
  /** Returns a function that cancels the exchange. It never calls back before it has returned. */
  send(request: HttpRequest, answered: (answer: HttpAnswer) => void, failed: (error: unknown) => void): () => void;
  close(): void;
}

/** Problem documents and the envelope of a reply need a little more than the reply itself. */
export const ANSWER_BYTES_MAX = 2 * LIMITS.replyBytesMax;
export const tooLarge = (): Error => new Error(`response is larger than ${ANSWER_BYTES_MAX} bytes`);

/** The maximum delay of a timer; a longer one fires immediately. */
const TIMER_MS_MAX = 2 ** 31 - 1;
const timerMs = (ms: number): number => Math.min(TIMER_MS_MAX, Math.max(1, Math.ceil(ms)));

/** Resolves with any response, or with the reason why there is none. */
export function exchange(
  transport: Transport,
  request: HttpRequest,
  limitMs: number,
  signal: AbortSignal | undefined,
): Promise<HttpAnswer | string> {
  return new Promise((resolve) => {
    const finish = (result: HttpAnswer | string): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", giveUp);
      resolve(result);
    };
    const giveUp = (): void => {
      finish(`no response within ${timerMs(limitMs)} ms`);
      cancel();
    };
    const cancel = transport.send(request, finish, (error) => finish(reasonOf(error)));
    const timer = setTimeout(giveUp, timerMs(limitMs));
    if (signal?.aborted) giveUp();
    else signal?.addEventListener("abort", giveUp);
  });
}

/** Resolves early if the signal is aborted. */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", finish);
      resolve();
    };
    const timer = setTimeout(finish, Math.min(TIMER_MS_MAX, Math.max(0, ms)));
    if (signal?.aborted) finish();
    else signal?.addEventListener("abort", finish);
  });
}

export function reasonOf(error: unknown): string {
  // When every address of a host name fails, the enclosing error has no message.
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join("; ");
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : `${error.message}: ${reasonOf(error.cause)}`;
}
