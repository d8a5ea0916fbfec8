/** Orders to erase past values, with the names of their objects and their receipts. They are kept for ever. */
import type { Erasure } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";
import { storableJson, storableText } from "./storable.ts";

export type ErasureState = "awaiting-approval" | "queued" | "running" | "done" | "cancelled";

export interface ErasureRow extends Omit<Erasure, "state" | "receipt"> {
  readonly state: ErasureState;
  readonly receipt: unknown;
  readonly objectCount: number;
}

export interface ErasedObjectRow {
  readonly object: string;
  /** The versions up to this number are erased. */
  readonly through: number;
  readonly user: string | null;
}

export type NewErasure = Pick<
  ErasureRow,
  "id" | "kind" | "title" | "state" | "requestedBy" | "requestedAt" | "reason"
> & { readonly jobId?: string };
type Changes = Partial<Pick<ErasureRow, "state" | "approvedBy" | "jobId" | "finishedAt" | "notice">>;

export interface ErasureSearch {
  readonly id?: string | undefined;
  readonly states?: readonly ErasureState[] | undefined;
  readonly kind?: string | undefined;
  readonly user?: string | undefined;
  /** The ID of the last row of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
}

export class ErasureRepository extends Repository {
  /** Idempotent by `id`. */
  async add(erasure: NewErasure, objects: readonly ErasedObjectRow[]): Promise<void> {
    const rows = objects.map(({ object, through, user }) => ({ erasureId: erasure.id, object, through, user }));
    await this.atomically((client) => [
      client.erasure.createMany({
        data: { ...erasure, reason: storableText(erasure.reason) },
        skipDuplicates: true,
      }),
      client.erasedObject.createMany({ data: rows, skipDuplicates: true }),
    ]);
  }

  /** Changes those that are in the state `from`, and returns their number. */
  async update(ids: readonly string[], from: ErasureState, { notice, ...changes }: Changes): Promise<number> {
    const data = { ...changes, ...(notice && { notice: storableText(notice) }) };
    return (await this.client.erasure.updateMany({ where: { id: { in: [...ids] }, state: from }, data })).count;
  }

  async leaveOut(erasureId: string, objects: readonly string[], notice: string): Promise<void> {
    await this.atomically((client) => [
      client.erasedObject.deleteMany({ where: { erasureId, object: { in: [...objects] } } }),
      client.erasure.update({ where: { id: erasureId }, data: { notice: storableText(notice) } }),
    ]);
  }

  /** Stores the receipt, and removes the deletions that no longer wait for anything. */
  async finish(ids: readonly string[], receipt: object, finishedAt: Date): Promise<void> {
    const data = { state: "done", receipt: storableJson(receipt), finishedAt };
    await this.atomically((client) => [
      client.erasure.updateMany({ where: { id: { in: [...ids] }, state: "running" }, data }),
      client.$executeRaw`
        DELETE FROM "Deletion" d USING "ErasedObject" o
         WHERE o."erasureId" = ANY (${ids}::text[]) AND o."object" = d."object" AND d."version" <= o."through" + 1`,
    ]);
  }

  /** Newest first. */
  async list({ id, states, kind, user, after, limit }: ErasureSearch): Promise<ErasureRow[]> {
    const rows = await this.client.erasure.findMany({
      where: {
        ...(id !== undefined && { id }),
        ...(kind !== undefined && { kind }),
        ...(states && { state: { in: [...states] } }),
        ...(user !== undefined && { objects: { some: { user } } }),
      },
      ...(after !== undefined && { cursor: { id: after }, skip: 1 }),
      orderBy: [{ requestedAt: "desc" }, { id: "desc" }],
      take: limit,
    });
    const counts = await this.client.erasedObject.groupBy({
      by: ["erasureId"],
      where: { erasureId: { in: rows.map((row) => row.id) } },
      _count: true,
    });
    const countOf = new Map(counts.map(({ erasureId, _count }) => [erasureId, _count]));
    return rows.map((row) => ({ ...row, state: row.state as ErasureState, objectCount: countOf.get(row.id) ?? 0 }));
  }

  /** By name. */
  async objectsOf(erasureId: string): Promise<ErasedObjectRow[]> {
    const rows = await this.client.erasedObject.findMany({ where: { erasureId }, orderBy: { object: "asc" } });
    return rows.map(({ object, through, user }) => ({ object, through: Number(through), user }));
  }

  /** For each of these objects, the erasure that reaches furthest among those that are not cancelled. */
  async covering(objects: readonly string[]): Promise<Map<string, { id: string; state: string; through: number }>> {
    const rows = await this.client.$queryRaw<{ object: string; id: string; state: string; through: bigint }[]>`
      SELECT DISTINCT ON (o."object") o."object", e."id", e."state", o."through"
        FROM "ErasedObject" o JOIN "Erasure" e ON e."id" = o."erasureId"
       WHERE o."object" = ANY (${objects}::text[]) AND e."state" <> 'cancelled'
       ORDER BY o."object", o."through" DESC, e."state" = 'done' DESC`;
    return new Map(rows.map(({ object, id, state, through }) => [object, { id, state, through: Number(through) }]));
  }
}
