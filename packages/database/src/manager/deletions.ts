/** Deleted objects whose past values wait to be erased, and how far the history has been searched for them. */
import type { Deletion } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";

export interface DeletionRow {
  readonly object: string;
  /** The version that deleted it. 0 for an effect that has not been delivered yet. */
  readonly version: number;
  readonly deletedAt: Date;
  readonly slot: number;
  readonly requestId: string;
  readonly principal: string;
  readonly user: string | null;
}

export type DeletionKey = Pick<DeletionRow, "object" | "version">;

export interface DeletionSearch {
  /** Undelivered effects match whatever the time. */
  readonly deletedBy?: Date | undefined;
  readonly users?: readonly string[] | undefined;
  readonly objects?: readonly string[] | undefined;
  /** The last row of the previous page. */
  readonly after?: DeletionRow | undefined;
  readonly limit: number;
}

/** Stored with the rows, so that a restored database has a position that matches them. */
export interface SearchPosition {
  /** All deletions before this slot are recorded. */
  readonly slot: number;
  /** The time of the cluster's last restore when this was stored; 0 if there was none. */
  readonly restoredAt: number;
}

const POSITION = "erasure.position";

const rowOf = (row: Deletion): DeletionRow => ({ ...row, version: Number(row.version), slot: Number(row.slot) });

const following = ({ deletedAt, object, version }: DeletionRow) => [
  { deletedAt: { gt: deletedAt } },
  { deletedAt, object: { gt: object } },
  { deletedAt, object, version: { gt: version } },
];

export class DeletionRepository extends Repository {
  async position(): Promise<SearchPosition | undefined> {
    const stored = await this.client.clusterSetting.findUnique({ where: { key: POSITION } });
    return stored?.value as SearchPosition | undefined;
  }

  /** Adds rows, and then removes those that a repair has undone, or that were found again after their erasure. */
  async record(
    position: SearchPosition,
    found: readonly DeletionRow[] = [],
    undone: readonly DeletionKey[] = [],
  ): Promise<void> {
    const setting = { value: { ...position }, updatedBy: "manager", updatedAt: new Date() };
    await this.atomically((client) => [
      client.deletion.createMany({ data: [...found], skipDuplicates: true }),
      client.$executeRaw`
        DELETE FROM "Deletion" WHERE ("object", "version") IN (
          SELECT * FROM unnest(${undone.map(({ object }) => object)}::text[], ${undone.map(({ version }) => version)}::bigint[]))`,
      client.$executeRaw`
        DELETE FROM "Deletion" d USING "ErasedObject" o, "Erasure" e
         WHERE o."object" = ANY (${found.map(({ object }) => object)}::text[]) AND e."id" = o."erasureId"
           AND e."state" = 'done' AND d."object" = o."object" AND d."version" <= o."through" + 1`,
      client.clusterSetting.upsert({
        where: { key: POSITION },
        create: { key: POSITION, ...setting },
        update: setting,
      }),
    ]);
  }

  async add(rows: readonly DeletionRow[]): Promise<void> {
    await this.client.deletion.createMany({ data: [...rows], skipDuplicates: true });
  }

  async removeFrom(slot: number): Promise<void> {
    await this.client.deletion.deleteMany({ where: { slot: { gte: slot } } });
  }

  /** Oldest first. */
  async list({ deletedBy, users, objects, after, limit }: DeletionSearch): Promise<DeletionRow[]> {
    const rows = await this.client.deletion.findMany({
      where: {
        ...(deletedBy && { AND: { OR: [{ deletedAt: { lte: deletedBy } }, { version: 0 }] } }),
        ...(users && { user: { in: [...users] } }),
        ...(objects && { object: { in: [...objects] } }),
        ...(after && { OR: following(after) }),
      },
      orderBy: [{ deletedAt: "asc" }, { object: "asc" }, { version: "asc" }],
      take: limit,
    });
    return rows.map(rowOf);
  }

  count(): Promise<number> {
    return this.client.deletion.count();
  }
}
