/**
 * An agent's part of a backup across hosts (ADR 0025): it pauses its servers, holds their journals and databases as they
 * are then, and serves them in pieces. It writes nothing, so a full disk on this host does not stop a backup.
 */
import { join } from "node:path";
import type { ServerOrder } from "@redoubt/shared";
import { isAlive, readProcessRecord } from "../../adapters/supervisor/index.ts";
import { messageOf } from "../../archive/file-errors.ts";
import { type HeldFile, holdJournal, piecesOf, releaseFiles } from "../../archive/held-journal.ts";
import * as operations from "../../archive/host-operations.ts";
import { Pause } from "../../archive/pause.ts";
import type { Calls } from "../../runtime/calls/calls.ts";
import { PIECE_BYTES } from "../../runtime/calls/file-operations.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { HeldDatabase } from "./held-database.ts";

export interface BackupHost {
  readonly data: string;
  readonly node: string;
  /** Undefined unless the server is placed on this node. */
  readonly orderOf: (server: string) => Pick<ServerOrder, "settings"> | undefined;
}

type Failures = { server: string; error: string }[];

interface Round {
  readonly number: number;
  readonly pause?: Pause;
  readonly held?: Promise<Failures>;
  /** Set when the round is over. */
  wasIntact?: boolean;
}

class Session {
  readonly id: string;
  readonly #host: BackupHost;
  readonly #servers: readonly string[];
  /** By server: its files, or why they could not be held. */
  readonly #journals = new Map<string, Map<string, HeldFile> | string>();
  readonly #databases = new Map<string, HeldDatabase>();
  #round: Round = { number: -1 };

  constructor(host: BackupHost, id: string, servers: readonly string[]) {
    this.id = id;
    this.#host = host;
    this.#servers = servers;
    // A first pass fills the page cache, which shortens the pause.
    this.#holdJournals();
    this.#releaseJournals();
  }

  async pause(number: number): Promise<Failures> {
    if (number > this.#round.number) {
      this.#round.pause?.end();
      const { run } = dataLayout(this.#host.data);
      const pause = new Pause(() =>
        this.#servers.flatMap((name) => readProcessRecord(run, name) ?? []).filter(isAlive),
      );
      this.#round = { number, pause, held: this.#hold(pause) };
    }
    const { number: current, held } = this.#round;
    if (number !== current || !held) throw new Error("the order to pause came too late");
    return held;
  }

  resume(number: number): boolean {
    if (number < this.#round.number) return false;
    const round = this.#round;
    round.wasIntact ??= round.pause?.isIntact ?? false;
    round.pause?.end();
    // The order to pause has been overtaken, and must not be carried out any more.
    if (number > round.number) this.#round = { number, wasIntact: false };
    return this.#round.wasIntact === true;
  }

  async #hold(pause: Pause): Promise<Failures> {
    if (!(await pause.reached())) throw new Error("a server started or exited during the pause");
    const failures = [...this.#databases].map(([server, database]) =>
      database.hold().then(
        () => [],
        (error: unknown) => [{ server, error: messageOf(error).slice(0, 1_000) }],
      ),
    );
    this.#holdJournals();
    return (await Promise.all(failures)).flat();
  }

  #folderOf(server: string): string {
    return dataLayout(this.#host.data).journal(this.#host.node, server);
  }

  #holdJournals(): void {
    this.#releaseJournals();
    for (const server of this.#servers) {
      try {
        this.#journals.set(server, holdJournal(this.#folderOf(server)));
      } catch (error) {
        this.#journals.set(server, messageOf(error));
      }
    }
  }

  #releaseJournals(): void {
    for (const files of this.#journals.values()) if (typeof files !== "string") releaseFiles(files.values());
    this.#journals.clear();
  }

  journal(server: string): Map<string, HeldFile> {
    const files = this.#journals.get(server) ?? `the journal of ${server} is not held`;
    if (typeof files === "string") throw new Error(files);
    return files;
  }

  async read(server: string, name: string, offset: number): Promise<Uint8Array> {
    const file = this.journal(server).get(name);
    if (!file) throw new Error(`${name} is not in the journal of ${server}`);
    let bytes: Uint8Array = new Uint8Array();
    for await (bytes of piecesOf(join(this.#folderOf(server), name), file, offset, PIECE_BYTES)) break;
    // A descriptor that was released meanwhile may belong to another file by now.
    if (this.journal(server).get(name) !== file) throw new Error(`the journal of ${server} is no longer held`);
    return bytes.subarray(0, PIECE_BYTES);
  }

  async openDatabase(server: string): Promise<void> {
    const { postgres: name, postgresPort } = this.#host.orderOf(server)?.settings ?? {};
    if (name === undefined) throw new Error(`${server} does not run on this node`);
    if (!this.#databases.has(server))
      this.#databases.set(server, new HeldDatabase(this.#host.data, name, Number(postgresPort)));
    await this.database(server).opened;
  }

  database(server: string): HeldDatabase {
    const database = this.#databases.get(server);
    if (!database) throw new Error(`the database of ${server} is not open`);
    return database;
  }

  close(): void {
    this.#round.pause?.end();
    this.#releaseJournals();
    for (const database of this.#databases.values()) void database.close();
  }
}

/**
 * A new backup takes the place of an earlier one, whose command may have been killed.
 * @returns a function that ends the current backup, and so resumes the servers
 */
export function answerBackups(calls: Pick<Calls, "answer">, host: BackupHost): () => void {
  let current: Session | undefined;
  let idle: NodeJS.Timeout | undefined;
  const close = (): null => {
    clearTimeout(idle);
    current?.close();
    current = undefined;
    return null;
  };
  const session = (id: string): Session => {
    if (current?.id !== id)
      throw new Error("its agent was restarted, has not heard of this backup for a minute, or serves a newer one");
    idle?.refresh();
    return current;
  };
  const done = (): null => null;
  calls.answer(operations.openSession, ({ id, servers }) => {
    if (current?.id === id) return null;
    close();
    current = new Session(host, id, servers);
    idle = setTimeout(close, operations.SESSION_IDLE_MS).unref();
    return null;
  });
  calls.answer(operations.keepSession, ({ id }) => session(id) && null);
  calls.answer(operations.closeSession, ({ id }) => (current?.id === id ? close() : null));
  calls.answer(operations.pauseServers, ({ id, round }) => session(id).pause(round));
  calls.answer(operations.resumeServers, ({ id, round }) => session(id).resume(round));
  calls.answer(operations.listJournal, ({ id, server, from }) =>
    [...session(id).journal(server)]
      .slice(from, from + operations.FILES_PER_PAGE)
      .map(([name, { size, firstRecord = null }]) => ({ name, size, firstRecord })),
  );
  calls.answer(operations.readJournal, ({ id, server, name, offset }) => session(id).read(server, name, offset));
  calls.answer(operations.openDatabase, ({ id, server }) => session(id).openDatabase(server).then(done));
  calls.answer(operations.closeDatabase, ({ id, server }) => session(id).database(server).close().then(done));
  calls.answer(operations.describeDatabase, ({ id, server }) => session(id).database(server).describe());
  calls.answer(operations.readRows, ({ id, server, table, number }) =>
    session(id).database(server).read(table, number),
  );
  return close;
}
