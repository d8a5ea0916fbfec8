/**
 * The lease that makes one of several hosts' managers the active one, and the state that is handed from one to the next
 * (ADR 0040). Only the database's clock is used. Every query has a timeout, because a partition sends no reset.
 */
import { PROTOCOL_REVISION } from "@redoubt/shared";
import pg from "pg";
import { Pool } from "../../connection.ts";
import { APPLICATION_PREFIX, INSTALL_ROUTINES } from "./lease-sql.ts";

const TIMEOUT_MS = 3_000;
/** A renewal helps as long as the lease lasts, and on a busy machine it can take seconds. */
const RENEWAL_TIMEOUT_MS = 6_000;
const CONNECTIONS_MAX = 4;
const NEWEST = `(SELECT max(epoch) FROM "ManagerLease")`;

export interface LeaseClaim {
  readonly server: string;
  readonly node: string;
  readonly lastsMs: number;
  /** A claimant that reaches a majority of the hosts reports that to the holder. Another waits `delayMs` longer. */
  readonly reachesMajority: boolean;
  readonly delayMs: number;
}

export type ClaimResult =
  | { readonly isGranted: true; readonly epoch: number }
  /** `holder` is undefined if the lease has expired. */
  | { readonly isGranted: false; readonly holder: string | undefined };

export interface StateRow {
  /** Differs for each save. */
  readonly stamp: string;
  readonly content: Buffer;
}

/** The URL for a manager's writes: the database refuses them once this lease is over. */
export const fencedUrl = (url: string, epoch: number): string =>
  `${url}${url.includes("?") ? "&" : "?"}application_name=${APPLICATION_PREFIX}${epoch}`;

const interval = (ms: number): string => `interval '${Math.round(ms)} milliseconds'`;

export class LeaseStore {
  readonly #pool: Pool;

  /** @param url a {@link fencedUrl} if the store is to save state */
  constructor(url: string) {
    this.#pool = new Pool(url, CONNECTIONS_MAX, TIMEOUT_MS);
  }

  /** To be called after the migrations, before the first claim. */
  async install(): Promise<void> {
    await this.#run(INSTALL_ROUTINES);
  }

  async claim({ server, node, lastsMs, reachesMajority, delayMs }: LeaseClaim): Promise<ClaimResult> {
    const [claimant, host] = [server, node].map(pg.escapeLiteral);
    const delay = interval(reachesMajority ? 0 : delayMs);
    const [row] = await this.#run<{ granted: string | null; holder: string | null }>(
      `UPDATE "ManagerLease" SET "backupReadyAt" = clock_timestamp()
         WHERE epoch = ${NEWEST} AND ${reachesMajority} AND "expiresAt" > clock_timestamp();
       SELECT redoubt_acquire_lease(${claimant}, ${host}, ${interval(lastsMs)}, ${delay}, ${PROTOCOL_REVISION}) AS granted,
         (SELECT server FROM "ManagerLease" WHERE epoch = ${NEWEST} AND "expiresAt" > clock_timestamp()) AS holder`,
    );
    return row?.granted
      ? { isGranted: true, epoch: Number(row.granted) }
      : { isGranted: false, holder: row?.holder ?? undefined };
  }

  /**
   * Undefined if the lease is over; it is never revived.
   * @returns how long ago a backup last reported that it reaches a majority of the hosts
   */
  async renew(epoch: number, lastsMs: number): Promise<{ readonly backupReadyAgoMs: number } | undefined> {
    const [row] = await this.#run<{ ago: string | null }>(
      `UPDATE "ManagerLease" SET "expiresAt" = greatest("expiresAt", clock_timestamp() + ${interval(lastsMs)})
       WHERE epoch = ${epoch} AND NOT "isReplaced" AND "expiresAt" > clock_timestamp()
       RETURNING extract(epoch FROM clock_timestamp() - "backupReadyAt") * 1000 AS ago`,
      RENEWAL_TIMEOUT_MS,
    );
    return row && { backupReadyAgoMs: Number(row.ago ?? Number.POSITIVE_INFINITY) };
  }

  async release(epoch: number): Promise<void> {
    await this.#run(
      `UPDATE "ManagerLease" SET "expiresAt" = least("expiresAt", clock_timestamp()) WHERE epoch = ${epoch}`,
    );
  }

  /** Keeps the writes of the last hour and the terms of the last 30 days. */
  async prune(): Promise<void> {
    await this.#run(
      `DELETE FROM "ManagerWrite" WHERE at < now() - interval '1 hour';
       DELETE FROM "ManagerLease" WHERE "isReplaced" AND "expiresAt" < now() - interval '30 days'`,
    );
  }

  /** Undefined if there is no such state, or if it still has the stamp `unless`. */
  async read(name: string, unless = ""): Promise<StateRow | undefined> {
    const { rows } = await this.#query<StateRow>(
      `SELECT epoch || '.' || revision AS stamp, content FROM "ManagerState"
       WHERE name = $1 AND epoch || '.' || revision <> $2`,
      [name, unless],
    );
    return rows[0];
  }

  /** A save that timed out and arrives late does not overwrite a later revision. */
  async save(name: string, epoch: number, revision: number, content: Buffer): Promise<void> {
    await this.#query(
      `INSERT INTO "ManagerState" AS stored (name, epoch, revision, content) VALUES ($1, $2, $3, $4)
       ON CONFLICT (name) DO UPDATE SET epoch = $2, revision = $3, content = $4
       WHERE (stored.epoch, stored.revision) < ($2, $3)`,
      [name, epoch, revision, content],
    );
  }

  close(): Promise<void> {
    return this.#pool.end();
  }

  /** Sends a whole transaction at once, and returns the rows of its last statement. */
  async #run<Row extends pg.QueryResultRow>(statements: string, timeoutMs = TIMEOUT_MS): Promise<Row[]> {
    const results = await this.#query(`BEGIN ISOLATION LEVEL READ COMMITTED; ${statements}; COMMIT`, [], timeoutMs);
    return (results as unknown as pg.QueryResult<Row>[]).at(-2)?.rows ?? [];
  }

  /** The pool closes a connection whose query has failed or timed out. */
  #query<Row extends pg.QueryResultRow>(
    text: string,
    values: unknown[] = [],
    timeoutMs = TIMEOUT_MS,
  ): Promise<pg.QueryResult<Row>> {
    const query = { text, values, query_timeout: timeoutMs };
    return this.#pool.query<Row>(query);
  }
}
