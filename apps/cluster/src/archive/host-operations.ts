/**
 * The calls of a backup across hosts (ADR 0025). The backup command sends them to the active manager, which answers two
 * itself and passes the others on to node agents. Every reply of an agent has a limit, and names no path.
 */
import { z } from "zod";
import { PIECE_BYTES } from "../runtime/calls/file-operations.ts";
import { defineOperation, type Operation } from "../runtime/calls/operation.ts";
import { runRecordSchema } from "./backup-records.ts";
import { isJournalFile } from "./held-journal.ts";
import { isStoreFile } from "./held-store.ts";

/** On the manager's administration port. */
export const BACKUP_CALLS_PATH = "/backup-calls";
export const FILES_PER_PAGE = 5_000;
/** An agent releases what it holds when it has not heard of the backup for this long. */
export const SESSION_IDLE_MS = 60_000;
export const CALL_TIMEOUT_MS_MAX = 30 * 60_000;
const SERVERS_MAX = 64;
const TABLES_MAX = 200;
const MIGRATIONS_MAX = 2_000;

const id = z.uuid();
const count = z.int().nonnegative();
const server = z.string().regex(/^(state-replica|state-master|traffic-regulator)-\d{1,2}$/);
const fileName = z
  .string()
  .max(64)
  .refine((name) => isJournalFile(name) || isStoreFile(name), "expected a file of a journal");
const tableName = z.string().regex(/^[A-Za-z][A-Za-z0-9_]{0,62}$/, "expected the name of a table");
const piece = z.custom<Uint8Array>((value) => value instanceof Uint8Array && value.length <= PIECE_BYTES);

/** A repeated call gets the same answer, so no reply has to be kept. */
const define = <Input, Output>(name: string, input: z.ZodType<Input>, output: z.ZodType<Output>) =>
  defineOperation(`backup.${name}`, input, output, { isRepeatable: true });

export const openSession = define("open", z.object({ id, servers: z.array(server).max(SERVERS_MAX) }), z.null());
export const keepSession = define("keep", z.object({ id }), z.null());
export const closeSession = define("close", z.object({ id }), z.null());

/** Answered when the servers are paused and their journals and databases are held. Lists the databases that failed. */
export const pauseServers = define(
  "pause",
  z.object({ id, round: count }),
  z.array(z.object({ server, error: z.string().max(1_000) })).max(SERVERS_MAX),
);

/** True if the servers have been paused without a break since they were reported to be. */
export const resumeServers = define("resume", z.object({ id, round: count }), z.boolean());

/** A page that is not full is the last. */
export const listJournal = define(
  "listJournal",
  z.object({ id, server, from: count }),
  z.array(z.object({ name: fileName, size: count, firstRecord: count.nullable() })).max(FILES_PER_PAGE),
);
export const readJournal = define("readJournal", z.object({ id, server, name: fileName, offset: count }), piece);

export const openDatabase = define("openDatabase", z.object({ id, server }), z.null());
export const closeDatabase = define("closeDatabase", z.object({ id, server }), z.null());
export const describeDatabase = define(
  "describeDatabase",
  z.object({ id, server }),
  z.object({
    migrations: z.array(z.string().regex(/^\w{1,200}$/)).max(MIGRATIONS_MAX),
    tables: z
      .array(z.object({ name: tableName, rows: count, bytes: count }))
      .max(TABLES_MAX)
      .refine((tables) => new Set(tables.map(({ name }) => name)).size === tables.length, "a table occurs twice"),
  }),
);

/** A table's rows as lines of text, in pieces that are read in order. A piece that is not full is the last. */
export const readRows = define("readRows", z.object({ id, server, table: tableName, number: count }), piece);

export const AGENT_OPERATIONS: readonly Operation<unknown, unknown>[] = [
  ...[openSession, keepSession, closeSession, pauseServers, resumeServers, listJournal, readJournal],
  ...[openDatabase, closeDatabase, describeDatabase, readRows],
];

/** Of the manager: the text of its memory. */
export const readMemory = define("memory", z.null(), z.string());
/** Of the manager: true if it has taken over a finished run's record, because that is in another host's folder. */
export const handOverRun = define("handOver", runRecordSchema, z.boolean());

/** `node` is null for the manager's own operations. */
export const relayedCallSchema = z.object({
  node: z.string().max(64).nullable(),
  operation: z.string().max(64),
  input: z.unknown(),
  timeoutMs: z.int().min(1).max(CALL_TIMEOUT_MS_MAX),
});
