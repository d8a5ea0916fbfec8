/** A master's database on another host, read through that host's agent. */
import { StringDecoder } from "node:string_decoder";
import { tryOr } from "../../adapters/try-or.ts";
import {
  CALL_TIMEOUT_MS_MAX,
  closeDatabase,
  describeDatabase,
  openDatabase,
  readRows,
} from "../../archive/host-operations.ts";
import { PIECE_BYTES } from "../../runtime/calls/file-operations.ts";
import type { DatabaseSource } from "../source-databases.ts";
import type { RemoteNode } from "./remote-node.ts";

/** Characters of one database row in a backup across hosts. @limit Hosts */
const BACKUP_ROW_LENGTH_MAX = 128 * 1024 * 1024;
/** Longer than the agent's own timeouts, whose errors say more. */
const OPEN_MS = 30_000;
const ROWS_MS = 120_000;

type Description = ReturnType<typeof describeDatabase.output.parse>;

function isRow(line: string): boolean {
  return tryOr(() => line.startsWith('"') && typeof JSON.parse(line) === "string", false);
}

export class RemoteDatabase implements DatabaseSource {
  readonly #node: RemoteNode;
  readonly #server: string;
  #description: Promise<Description> | undefined;
  #isClosed = false;

  private constructor(node: RemoteNode, server: string) {
    this.#node = node;
    this.#server = server;
  }

  static async open(node: RemoteNode, server: string): Promise<RemoteDatabase> {
    await node.ask(openDatabase, { server }, OPEN_MS);
    return new RemoteDatabase(node, server);
  }

  /** The agent has held the database when it paused its servers. This reports how that went. */
  async hold(): Promise<void> {
    const failure = this.#node.problem ?? this.#node.databaseFailures.get(this.#server);
    if (failure !== undefined) throw new Error(failure);
  }

  #describe(): Promise<Description> {
    this.#description ??= this.#node.ask(describeDatabase, { server: this.#server }, CALL_TIMEOUT_MS_MAX);
    return this.#description;
  }

  async migrations(): Promise<string[]> {
    return (await this.#describe()).migrations;
  }

  async tables(): Promise<string[]> {
    return (await this.#describe()).tables.map(({ name }) => name);
  }

  async count(table: string): Promise<number> {
    return (await this.#describe()).tables.find(({ name }) => name === table)?.rows ?? 0;
  }

  async estimateBytes(table: string): Promise<number> {
    return (await this.#describe()).tables.find(({ name }) => name === table)?.bytes ?? 0;
  }

  async *rows(table: string): AsyncGenerator<string[], void> {
    const wrong = (what: string): Error => new Error(`${this.#node.name}: the table ${table} has ${what}`);
    const decoder = new StringDecoder();
    let missing = await this.count(table);
    let begun = "";
    for (let number = 0, isLast = false; !isLast; number++) {
      const piece = await this.#node.ask(readRows, { server: this.#server, table, number }, ROWS_MS);
      this.#node.countBytes(piece.length);
      isLast = piece.length < PIECE_BYTES;
      const lines = decoder.write(piece).split("\n");
      lines[0] = begun + lines[0];
      begun = lines.pop() ?? "";
      missing -= lines.length;
      if (begun.length > BACKUP_ROW_LENGTH_MAX) throw wrong(`a row of more than ${BACKUP_ROW_LENGTH_MAX} characters`);
      if (missing < 0) throw wrong("more rows than were counted");
      if (!lines.every(isRow)) throw wrong("a malformed row");
      if (lines.length > 0) yield lines;
    }
    if (missing > 0 || begun !== "") throw wrong("fewer rows than were counted");
  }

  /** Never rejects: the agent closes the database at the end of the backup anyway. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#node.ask(closeDatabase, { server: this.#server }).catch(() => undefined);
  }
}
