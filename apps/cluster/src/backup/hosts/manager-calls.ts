/** The backup command's calls to the active manager, and through it to the node agents. */
import { readFileSync } from "node:fs";
import { Agent, type IncomingMessage, request } from "node:http";
import { buffer } from "node:stream/consumers";
import { fileError, messageOf } from "../../archive/file-errors.ts";
import { BACKUP_CALLS_PATH } from "../../archive/host-operations.ts";
import type { CallOptions, Operation } from "../../runtime/calls/operation.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { packGeneral, unpackGeneral } from "../../runtime/record-codec.ts";

const TIMEOUT_MS = 10_000;
/** The manager gets this much longer, to report that an agent did not answer. */
const RELAY_MS = 3_000;
/** A standby manager drops its connections when another manager becomes active, which must not end a backup. */
const CONNECTIONS_PER_CALL = 3;

/** The manager itself failed, which is no node's fault. */
export class ManagerError extends RefusedError {}

/** An agent's text ends up on a terminal. */
export const printable = (text: string): string => text.replace(/\p{Cc}/gu, " ");

export class ManagerCalls {
  readonly #port: number;
  readonly #token: string;
  readonly #connections = new Agent({ keepAlive: true });

  /** @param port the administration port of this host, which a standby manager forwards to the active one */
  constructor(data: string, port: number) {
    this.#port = port;
    try {
      this.#token = readFileSync(dataLayout(data).adminToken, "utf8").trim();
    } catch (error) {
      throw fileError(error, "read", data);
    }
  }

  /**
   * @param node null for an operation of the manager
   * @throws ManagerError, the signal's reason, or a RefusedError that names the node
   */
  async ask<Input, Output>(
    node: string | null,
    operation: Operation<Input, Output>,
    input: Input,
    { timeoutMs = TIMEOUT_MS, signal }: CallOptions = {},
  ): Promise<Output> {
    signal?.throwIfAborted();
    const body = Buffer.from(packGeneral({ node, operation: operation.name, input, timeoutMs }));
    const { status, reply } = await this.#post(body, timeoutMs + RELAY_MS, signal).catch((error: unknown) => {
      signal?.throwIfAborted();
      throw new ManagerError(`the configuration manager does not answer on port ${this.#port} (${messageOf(error)})`);
    });
    if (status === 200) return operation.output.parse(unpackGeneral(reply));
    const { error } = JSON.parse(reply.toString()) as { error: string };
    if (status === 502 && node !== null) throw new RefusedError(printable(error));
    throw new ManagerError(`the configuration manager answers with ${status}: ${error}`);
  }

  close(): void {
    this.#connections.destroy();
  }

  async #post(
    body: Buffer,
    timeout: number,
    signal?: AbortSignal,
    connectionsLeft = CONNECTIONS_PER_CALL,
  ): Promise<{ status: number; reply: Buffer }> {
    const sent = request({
      host: "127.0.0.1",
      port: this.#port,
      path: BACKUP_CALLS_PATH,
      method: "POST",
      agent: this.#connections,
      headers: { authorization: `Bearer ${this.#token}` },
      signal,
    });
    const timer = setTimeout(() => sent.destroy(new Error(`no reply in ${timeout / 1_000} s`)), timeout);
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) =>
        sent.once("response", resolve).on("error", reject).end(body),
      );
      return { status: response.statusCode ?? 0, reply: await buffer(response) };
    } catch (error) {
      // Every operation may be repeated. An idle connection that has just been closed does not count as an attempt.
      const left = sent.reusedSocket ? connectionsLeft : connectionsLeft - 1;
      const isDropped = ["ECONNRESET", "EPIPE"].includes((error as NodeJS.ErrnoException).code ?? "");
      if (isDropped && left > 0) return this.#post(body, timeout, signal, left);
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }
}
