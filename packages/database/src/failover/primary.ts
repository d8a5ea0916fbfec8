/**
 * Tells whether a connection reaches the current primary (ADR 0054). It asks with a query: PostgreSQL reports a change of
 * `default_transaction_read_only` only after the next statement, and a pooler keeps its clients while its server is demoted.
 */
import type pg from "pg";
import { locationOf } from "../hosts.ts";

/** PostgreSQL's code for a write on a standby. Callers retry it. */
export const READ_ONLY = "25006";
export const UNDEFINED_TABLE = "42P01";
export const STAMP_TABLE = "ClusterStamp";
/** In place of the timeline of a server that has not been promoted. */
export const STANDBY = "standby";
/** The name of the current WAL file has the new timeline at once; the control file only after a checkpoint. */
export const SERVER_TIMELINE = `CASE WHEN pg_is_in_recovery() THEN '${STANDBY}' ELSE
  (SELECT system_identifier FROM pg_control_system()) || ':' || left(pg_walfile_name(pg_current_wal_lsn()), 8) END`;
/** What servers answer that forbid or lack those functions. */
export const NO_TIMELINE_CODES = ["42501", "42883", "0A000", "55000"];
/**
 * An operator may go back to an older copy, so that is used once its successor has been gone for this long. A database with a
 * stamp must also have been stamped since, which `redoubt server database accept` does. A master refills its own from its peers.
 */
const SUCCESSOR_MS = 60_000;

/** Both have the form `SYSTEM:TIMELINE`. A promotion keeps the system and raises the timeline. */
export function isLaterTimeline(timeline: string | null | undefined, earlier: string | null | undefined): boolean {
  const [system, number = ""] = timeline?.split(":") ?? [];
  const [earlierSystem, earlierNumber = ""] = earlier?.split(":") ?? [];
  return system === earlierSystem && Number.parseInt(number, 16) > Number.parseInt(earlierNumber, 16);
}

export interface PrimaryCheck {
  readonly timeoutMs: number;
  /** The database has a stamp, so a promoted standby is refused until a manager has recovered it. */
  readonly isStamped?: boolean;
  readonly mayBeReadOnly?: boolean;
}

interface Known {
  hidesTimeline?: boolean;
  isStamped?: boolean;
  newest?: { readonly timeline: string; readonly revision: number; readonly seenAtMs: number };
}

interface ServerState {
  readonly readOnly: string;
  readonly timeline?: string;
  readonly stamp?: { readonly timeline?: string | null; readonly revision: number } | null;
}

/** By database. All pools of a process share it, so that none works on one server while another checks its successor. */
const knownDatabases = new Map<string, Known>();

async function stateOf(client: pg.ClientBase, known: Known, check: PrimaryCheck): Promise<ServerState | undefined> {
  const columns = ["current_setting('transaction_read_only') AS \"readOnly\""];
  const asksTimeline = !known.hidesTimeline;
  const asksStamp = asksTimeline && check.isStamped;
  if (asksTimeline) columns.push(`${SERVER_TIMELINE} AS timeline`);
  if (asksStamp) columns.push(`(SELECT to_jsonb(s) FROM "${STAMP_TABLE}" s) AS stamp`);
  const query = { text: `SELECT ${columns.join()}`, query_timeout: check.timeoutMs };
  try {
    return (await client.query<ServerState>(query)).rows[0];
  } catch (error) {
    const { code = "" } = error as pg.DatabaseError;
    if (asksTimeline && NO_TIMELINE_CODES.includes(code)) known.hidesTimeline = true;
    else if (!asksStamp || code !== UNDEFINED_TABLE) throw error;
    return stateOf(client, known, { ...check, isStamped: false });
  }
}

/** Rejects, with a transient error, unless work on this connection would reach the database's current primary. */
export async function requirePrimary(client: pg.ClientBase, url: string, check: PrimaryCheck): Promise<void> {
  const location = locationOf(url);
  const known = knownDatabases.get(location) ?? {};
  knownDatabases.set(location, known);
  known.isStamped ||= check.isStamped === true;
  const { readOnly, timeline, stamp } = (await stateOf(client, known, { ...check, isStamped: known.isStamped })) ?? {};
  const refuse = (reason: string): Error => Object.assign(new Error(reason), { code: READ_ONLY });
  if (readOnly === "on" && !check.mayBeReadOnly) throw refuse("it is read-only");
  if (timeline === undefined || timeline === STANDBY) return;
  const { newest } = known;
  const revision = stamp?.revision ?? 0;
  if (newest && isLaterTimeline(newest.timeline, timeline)) {
    if (performance.now() - newest.seenAtMs < SUCCESSOR_MS) throw refuse("it is a former primary");
    if (known.isStamped && revision <= newest.revision)
      throw refuse("it is a former primary, or an older copy that needs redoubt server database accept");
  }
  known.newest = { timeline, revision, seenAtMs: performance.now() };
  if (check.isStamped && isLaterTimeline(timeline, stamp?.timeline))
    throw refuse("it has failed over, and no manager has recovered it yet");
}
