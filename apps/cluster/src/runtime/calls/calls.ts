/**
 * Calls and replies over links, which may lose frames or deliver them late. A call is resent until it is answered, runs
 * once in the process that receives it, and is dropped if it arrives after its caller has given up.
 */
import { randomUUID } from "node:crypto";
import { type CallMessage, type CallReplyMessage, trimOldest } from "@redoubt/shared";
import { z } from "zod";
import { packGeneral, unpackGeneral } from "../record-codec.ts";
import { CallError, type CallOptions, type Operation } from "./operation.ts";

export const CALL_BYTES_MAX = 1024 * 1024;
export const OPEN_CALLS_MAX = 64;
const KEPT_REPLIES_MAX = 256;
const ERROR_LENGTH_MAX = 1_000;
const RESEND_MS = 1_000;
const TIMEOUT_MS = 10_000;
/** A peer's clock is known only from its reports, which take time to arrive. */
const CLOCK_SLACK_MS = 2_000;

const id = z.string().max(64);
const payload = z.instanceof(Uint8Array).refine((bytes) => bytes.length <= CALL_BYTES_MAX);
const callSchema = z.object({ id, operation: z.string().max(64), payload, deadline: z.number().nullable() });
const replySchema = z.object({ id, payload, error: z.string().max(ERROR_LENGTH_MAX).nullable() });

export interface CallLinks {
  readonly send: (to: string, message: CallMessage | CallReplyMessage) => void;
  /** How far the peer's clock is ahead of this one; undefined if unknown. */
  readonly clockOffsetMs?: (peer: string) => number | undefined;
}

interface Handler {
  readonly isRepeatable: boolean;
  readonly run: (input: unknown, from: string) => Promise<unknown>;
}

interface OpenCall {
  readonly peer: string;
  readonly settle: (reply: z.infer<typeof replySchema>) => void;
}

export class Calls {
  readonly #links: CallLinks;
  readonly #handlers = new Map<string, Handler>();
  readonly #asked = new Map<string, OpenCall>();
  /** The calls being run, by peer. */
  readonly #running = new Map<string, Set<string>>();
  readonly #replies = new Map<string, CallReplyMessage>();

  constructor(links: CallLinks) {
    this.#links = links;
  }

  /** The message of an error that the handler throws reaches the caller. */
  answer<Input, Output>(
    operation: Operation<Input, Output>,
    handler: (input: Input, from: string) => Output | Promise<Output>,
  ): void {
    const run = async (input: unknown, from: string): Promise<Output> =>
      handler(parsed(operation.input, input, `the input of ${operation.name}`), from);
    this.#handlers.set(operation.name, { isRepeatable: operation.isRepeatable, run });
  }

  /** Rejects with a CallError, or with the signal's reason. */
  async ask<Input, Output>(
    peer: string,
    operation: Operation<Input, Output>,
    input: Input,
    options: CallOptions = {},
  ): Promise<Output> {
    options.signal?.throwIfAborted();
    if ([...this.#asked.values()].filter((call) => call.peer === peer).length >= OPEN_CALLS_MAX)
      throw new CallError("busy", `${peer} has ${OPEN_CALLS_MAX} unanswered calls`);
    try {
      const reply = await this.#exchange(peer, operation.name, packed(input), options);
      if (reply.error !== null) throw new Error(reply.error);
      return parsed(operation.output, unpackGeneral(reply.payload), `the reply to ${operation.name}`);
    } catch (error) {
      if (error instanceof CallError || options.signal?.aborted) throw error;
      throw new CallError("failed", `${peer}: ${textOf(error)}`);
    }
  }

  #exchange(peer: string, operation: string, payload: Uint8Array, { timeoutMs = TIMEOUT_MS, signal }: CallOptions) {
    const id = randomUUID();
    const endsAtMs = performance.now() + timeoutMs;
    const send = (): void => {
      const offsetMs = this.#links.clockOffsetMs?.(peer);
      const leftMs = endsAtMs - performance.now() + CLOCK_SLACK_MS;
      const deadline = offsetMs === undefined ? null : Math.round(Date.now() + offsetMs + leftMs);
      this.#links.send(peer, { kind: "call", id, operation, payload, deadline });
    };
    return new Promise<z.infer<typeof replySchema>>((resolve, reject) => {
      const end = (settle: () => void): void => {
        clearInterval(resending);
        clearTimeout(timer);
        signal?.removeEventListener("abort", abort);
        this.#asked.delete(id);
        settle();
      };
      const abort = (): void => end(() => reject(signal?.reason));
      const timeOut = (): void => reject(new CallError("timeout", `${peer} did not answer in ${timeoutMs / 1000} s`));
      const resending = setInterval(send, RESEND_MS);
      const timer = setTimeout(() => end(timeOut), timeoutMs);
      signal?.addEventListener("abort", abort);
      this.#asked.set(id, { peer, settle: (reply) => end(() => resolve(reply)) });
      send();
    });
  }

  /** Malformed messages are ignored. */
  take(from: string, message: CallMessage | CallReplyMessage): void {
    if (message.kind === "call") {
      const { data: call } = callSchema.safeParse(message);
      if (call && (call.deadline ?? Number.POSITIVE_INFINITY) > Date.now()) void this.#run(from, call);
      return;
    }
    const { data: reply } = replySchema.safeParse(message);
    const open = reply && this.#asked.get(reply.id);
    if (reply && open?.peer === from) open.settle(reply);
  }

  async #run(from: string, { id, operation, payload }: z.infer<typeof callSchema>): Promise<void> {
    const kept = this.#replies.get(`${from} ${id}`);
    if (kept) return this.#links.send(from, kept);
    const running = this.#running.get(from) ?? new Set();
    // The caller resends a call for which there is no room.
    if (running.has(id) || running.size >= OPEN_CALLS_MAX) return;
    this.#running.set(from, running.add(id));
    const handler = this.#handlers.get(operation);
    let reply: CallReplyMessage;
    try {
      if (!handler) throw new Error(`its version of Redoubt has no operation ${operation}`);
      reply = { kind: "callReply", id, payload: packed(await handler.run(unpackGeneral(payload), from)), error: null };
    } catch (error) {
      reply = { kind: "callReply", id, payload: new Uint8Array(), error: textOf(error) };
    }
    running.delete(id);
    if (running.size === 0) this.#running.delete(from);
    if (handler?.isRepeatable === false) {
      this.#replies.set(`${from} ${id}`, reply);
      trimOldest(this.#replies, KEPT_REPLIES_MAX);
    }
    this.#links.send(from, reply);
  }
}

const textOf = (error: unknown): string =>
  (error instanceof Error ? error.message : String(error)).slice(0, ERROR_LENGTH_MAX);

function packed(value: unknown): Uint8Array {
  const bytes = packGeneral(value);
  if (bytes.length > CALL_BYTES_MAX) throw new Error(`${bytes.length} bytes exceed a call's ${CALL_BYTES_MAX}`);
  return bytes;
}

function parsed<Value>(schema: z.ZodType<Value>, value: unknown, what: string): Value {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw new Error(`${what} is invalid: ${issue?.path.join(".")}: ${issue?.message}`);
}
