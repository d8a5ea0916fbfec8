/**
 * The manager's startup reads, done in one go and without Prisma, whose engine takes a third of a second before its
 * first query while users wait. Read-only; the repositories create whatever is missing.
 */
import type pg from "pg";
import { connectClient } from "../connection.ts";
import { type FeedRange, SOURCE } from "./feed.ts";
import type { StoredRule } from "./rules.ts";
import { DOCUMENT_PREFIX } from "./settings.ts";

export interface ManagerOpening {
  readonly degrees: readonly {
    readonly component: string;
    readonly wanted: number;
    readonly deciderKind: string;
    readonly decidedBy: string;
  }[];
  /** The number of degree changes in progress. */
  readonly plansRunning: number;
  /** The clients that are allowed to call. */
  readonly clients: readonly {
    readonly id: string;
    readonly name: string;
    readonly keyHash: string;
    readonly roles: readonly string[];
  }[];
  readonly rules: readonly StoredRule[];
  readonly settings: ReadonlyMap<string, unknown>;
  readonly feed: FeedRange;
  /** The sources of the newest events. */
  readonly newestSources: ReadonlySet<string>;
}

/**
 * @param sourcesMax of how many of the newest events the sources are read
 * @throws an error of the connection when the database is away
 */
export async function readManagerOpening(url: string, sourcesMax: number): Promise<ManagerOpening> {
  const client = await connectClient(url);
  const rows = async <Row extends pg.QueryResultRow>(text: string, values: unknown[] = []): Promise<Row[]> =>
    (await client.query<Row>(text, values)).rows;
  try {
    const degrees = await rows<ManagerOpening["degrees"][number]>(
      `SELECT component, wanted, "deciderKind", "decidedBy" FROM "Degree"`,
    );
    const plans = await rows(`SELECT 1 FROM "DegreePlan" WHERE state = 'running'`);
    const clients = await rows<ManagerOpening["clients"][number]>(
      `SELECT id, name, "keyHash", roles FROM "Client" WHERE "revokedAt" IS NULL ORDER BY name`,
    );
    const rules = await rows<StoredRule>(
      `SELECT id, name, description, expression, rate, action, "holdSeconds", mode, revision, "expiresAt"
       FROM "ScreeningRule" ORDER BY name`,
    );
    const settings = await rows<{ key: string; value: unknown }>(
      `SELECT key, value FROM "ClusterSetting" WHERE key NOT LIKE '${DOCUMENT_PREFIX}%'`,
    );
    const [range] = await rows<{ oldest: string | null; latest: string | null }>(
      `SELECT min(number) AS oldest, max(number) AS latest FROM "FeedEvent"`,
    );
    const sources = await rows<{ source: string | null }>(
      `SELECT payload ->> $1 AS source FROM "FeedEvent" ORDER BY number DESC LIMIT $2`,
      [SOURCE, sourcesMax],
    );
    return {
      degrees,
      plansRunning: plans.length,
      clients,
      rules,
      settings: new Map(settings.map(({ key, value }) => [key, value])),
      feed: { oldest: Number(range?.oldest ?? 0), latest: Number(range?.latest ?? 0) },
      newestSources: new Set(sources.flatMap(({ source }) => source ?? [])),
    };
  } finally {
    await client.end().catch(() => undefined);
  }
}
