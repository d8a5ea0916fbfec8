/** One node's part of a backup across hosts. Its agent is believed only about its own servers, and within limits. */
import { setMaxListeners } from "node:events";
import { HORIZON_FILE } from "../../adapters/journal/snapshot-files.ts";
import { collect } from "../../archive/byte-reader.ts";
import { messageOf } from "../../archive/file-errors.ts";
import { openSegmentOf, SEGMENT_BYTES_MAX } from "../../archive/held-journal.ts";
import * as operations from "../../archive/host-operations.ts";
import { PIECE_BYTES } from "../../runtime/calls/file-operations.ts";
import type { Operation } from "../../runtime/calls/operation.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import type { SourceFile } from "../held-files.ts";
import { type ManagerCalls, ManagerError, printable } from "./manager-calls.ts";

/** Bytes of journals and rows that one node may add to a backup. @limit Hosts */
const BACKUP_NODE_BYTES_MAX = 1024 * 1024 * 1024 * 1024;
/** Files of one journal in a backup across hosts. @limit Hosts */
const BACKUP_JOURNAL_FILES_MAX = 100_000;
const HORIZON_BYTES_MAX = 1024 * 1024;

export interface NodeTimeouts {
  /** For calls that an agent answers at once. */
  readonly answerMs: number;
  /** For the order to pause, which must leave time for the rest of the snapshot, and for the order to resume. */
  readonly pauseMs: number;
  /** For a piece of a file, and for a sign of life during the copy. */
  readonly pieceMs: number;
}

export const NODE_TIMEOUTS: NodeTimeouts = { answerMs: 10_000, pauseMs: 1_800, pieceMs: 30_000 };

export interface NodeParts {
  readonly calls: Pick<ManagerCalls, "ask">;
  /** Of the backup. */
  readonly id: string;
  readonly interrupted: AbortSignal;
  readonly timeouts: NodeTimeouts;
}

export class RemoteNode {
  readonly name: string;
  readonly servers: readonly string[];
  /** By master: why its database could not be held in the last pause. */
  readonly databaseFailures = new Map<string, string>();
  readonly #parts: NodeParts;
  readonly #lost = new AbortController();
  readonly #signal: AbortSignal;
  #keepAlive: NodeJS.Timeout | undefined;
  #bytes = 0;

  constructor(parts: NodeParts, name: string, servers: readonly string[]) {
    this.#parts = parts;
    this.name = name;
    this.servers = servers;
    this.#signal = AbortSignal.any([parts.interrupted, this.#lost.signal]);
    setMaxListeners(0, this.#signal);
  }

  /** Why the node is left out; undefined while it takes part. */
  get problem(): string | undefined {
    return this.#lost.signal.aborted ? messageOf(this.#lost.signal.reason) : undefined;
  }

  /** Every open and later call fails with this error. */
  leaveOut(error: unknown): void {
    clearInterval(this.#keepAlive);
    this.#lost.abort(error);
  }

  /** Returns the error if it is this node's fault, and throws it otherwise. */
  blame(error: unknown): unknown {
    this.#parts.interrupted.throwIfAborted();
    if (error instanceof ManagerError) throw error;
    return error;
  }

  ask<Input extends { id: string }, Output>(
    operation: Operation<Input, Output>,
    input: Omit<Input, "id">,
    timeoutMs = this.#parts.timeouts.answerMs,
  ): Promise<Output> {
    const { calls, id } = this.#parts;
    return calls.ask(this.name, operation, { ...input, id } as Input, { timeoutMs, signal: this.#signal });
  }

  /** Leaves the node out if it does not answer. */
  async open(): Promise<void> {
    try {
      await this.ask(operations.openSession, { servers: [...this.servers] });
    } catch (error) {
      return this.leaveOut(this.blame(error));
    }
    // This also ends a long call, such as the count of a table, when the host dies.
    const keep = () => this.ask(operations.keepSession, {}, this.#parts.timeouts.pieceMs);
    this.#keepAlive = setInterval(
      () => keep().catch((error: unknown) => this.leaveOut(error)),
      operations.SESSION_IDLE_MS / 6,
    );
  }

  /** Leaves the node out if it no longer answers. */
  async check(): Promise<void> {
    await this.ask(operations.keepSession, {}).catch((error: unknown) => this.leaveOut(this.blame(error)));
  }

  async pause(round: number): Promise<void> {
    const failures = await this.ask(operations.pauseServers, { round }, this.#parts.timeouts.pauseMs);
    this.databaseFailures.clear();
    for (const { server, error } of failures) this.databaseFailures.set(server, `${this.name}: ${printable(error)}`);
  }

  /** Rejects unless the servers have stood still since their pause was acknowledged. */
  async resume(round: number): Promise<void> {
    if (!(await this.ask(operations.resumeServers, { round }, this.#parts.timeouts.pauseMs)))
      throw new RefusedError(`${this.name}: its pause ended early`);
  }

  /** Never rejects: an agent that is not reached releases everything by itself. */
  async close(): Promise<void> {
    const { calls, id, timeouts } = this.#parts;
    this.leaveOut(new RefusedError("the backup is over"));
    await calls.ask(this.name, operations.closeSession, { id }, { timeoutMs: timeouts.pauseMs }).catch(() => undefined);
  }

  countBytes(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > BACKUP_NODE_BYTES_MAX)
      throw new RefusedError(`${this.name}: its data exceeds the limit of ${BACKUP_NODE_BYTES_MAX} bytes for one node`);
  }

  /** The held files by name. Those that the completeness check reads are fetched at once, and the others when they are saved. */
  async journal(server: string): Promise<Map<string, SourceFile>> {
    const files = await this.#list(server);
    const bytes = [...files.values()].reduce((sum, { size }) => sum + size, 0);
    this.countBytes(bytes);
    const limits = [
      [openSegmentOf(files.keys()) ?? "", SEGMENT_BYTES_MAX],
      [HORIZON_FILE, HORIZON_BYTES_MAX],
    ] as const;
    for (const [name, bytesMax] of limits) {
      const size = files.get(name)?.size;
      if (size === undefined) continue;
      if (size > bytesMax) throw new RefusedError(`${this.name}: ${name} exceeds the limit of ${bytesMax} bytes`);
      files.set(name, { size, bytes: await collect(this.#read(server, name, size)) });
    }
    return files;
  }

  async #list(server: string): Promise<Map<string, SourceFile>> {
    const files = new Map<string, SourceFile>();
    for (;;) {
      const page = await this.ask(operations.listJournal, { server, from: files.size });
      for (const { name, size, firstRecord } of page) {
        if (files.has(name)) throw new RefusedError(`${this.name}: ${name} is listed twice`);
        files.set(name, { size, firstRecord: firstRecord ?? undefined, read: () => this.#read(server, name, size) });
      }
      if (files.size > BACKUP_JOURNAL_FILES_MAX)
        throw new RefusedError(`${this.name}: the journal exceeds the limit of ${BACKUP_JOURNAL_FILES_MAX} files`);
      if (page.length < operations.FILES_PER_PAGE) return files;
    }
  }

  async *#read(server: string, name: string, size: number): AsyncGenerator<Buffer, void> {
    const { interrupted, timeouts } = this.#parts;
    try {
      for (let offset = 0; offset < size; offset += PIECE_BYTES) {
        const piece = await this.ask(operations.readJournal, { server, name, offset }, timeouts.pieceMs);
        if (piece.length !== Math.min(PIECE_BYTES, size - offset))
          throw new RefusedError(`${this.name}: the file does not have the size that was listed`);
        yield Buffer.from(piece.buffer, piece.byteOffset, piece.length);
      }
    } catch (error) {
      if (interrupted.aborted || error instanceof ManagerError) throw error;
      throw new RefusedError(`cannot copy ${name} of ${server}: ${messageOf(error)}`);
    }
  }
}
