/** A master's database, read from one snapshot for a backup on another host. */
import type { DatabaseMoment } from "@redoubt/database/dump";
import { PIECE_BYTES } from "../../runtime/calls/file-operations.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { databaseUrl } from "../../runtime/databases.ts";

interface Reading {
  readonly table: string;
  readonly pieces: AsyncGenerator<Buffer, void>;
  /** The last piece that was asked for. It is kept for a repeated call. */
  number: number;
  piece: Promise<Buffer>;
}

async function connect(data: string, name: string, port: number): Promise<DatabaseMoment> {
  const url = databaseUrl(data, { name, port, schema: "master", database: "redoubt" });
  if (url === undefined) throw new Error(`there is no database in ${dataLayout(data).postgres(name)}`);
  // Most agents have no database, and need not load the client library.
  const dump = await import("@redoubt/database/dump");
  return dump.DatabaseMoment.open(url);
}

/** Every piece but the last is full. */
async function* piecesOfRows(batches: AsyncIterable<string[]>): AsyncGenerator<Buffer, void> {
  let rest = Buffer.alloc(0);
  for await (const rows of batches) {
    rest = Buffer.concat([rest, ...rows.map((row) => Buffer.from(`${row}\n`))]);
    for (; rest.length >= PIECE_BYTES; rest = rest.subarray(PIECE_BYTES)) yield rest.subarray(0, PIECE_BYTES);
  }
  yield rest;
}

export class HeldDatabase {
  /** Rejects if the database is unreachable. */
  readonly opened: Promise<DatabaseMoment>;
  #reading: Reading | undefined;

  constructor(data: string, name: string, port: number) {
    this.opened = connect(data, name, port);
  }

  async hold(): Promise<void> {
    await (await this.opened).hold();
  }

  async describe(): Promise<{ migrations: string[]; tables: { name: string; rows: number; bytes: number }[] }> {
    const moment = await this.opened;
    const tables = [];
    for (const name of await moment.tables()) {
      const rows = await moment.count(name);
      tables.push({ name, rows, bytes: await moment.estimateBytes(name, rows) });
    }
    return { migrations: await moment.migrations(), tables };
  }

  async read(table: string, number: number): Promise<Buffer> {
    const moment = await this.opened;
    const next = async ({ pieces }: Pick<Reading, "pieces">) => (await pieces.next()).value ?? Buffer.alloc(0);
    const reading = this.#reading;
    if (reading?.table !== table && number === 0) {
      const pieces = piecesOfRows(moment.rows(table));
      this.#reading = { table, pieces, number, piece: next({ pieces }) };
      return this.#reading.piece;
    }
    if (reading?.table !== table || ![reading.number, reading.number + 1].includes(number))
      throw new Error(`piece ${number} of the table ${table} is out of order`);
    if (number > reading.number) Object.assign(reading, { number, piece: next(reading) });
    return reading.piece;
  }

  /** Never rejects. */
  async close(): Promise<void> {
    await this.opened.then((moment) => moment.close()).catch(() => undefined);
  }
}
