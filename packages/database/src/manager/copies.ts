/** The copies of clients' values in the manager's tables, as retention and erasure find and remove them. */
import { undecidedStates } from "@redoubt/shared";
import type { Prisma } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";

export interface StoredPayload {
  readonly requestId: string;
  readonly operation: string;
  readonly client: string | null;
  readonly at: Date;
  readonly payload: Uint8Array;
}

/** A payload may have 256 KiB. */
const PAGE_ROWS = 100;
const ERASED_LISTED_MAX = 10_000;
const TABLES = '"QuarantinedRequest", "Attribution", "ClusterSetting"';
/** Every text under the key `detail`, at any depth. A failed check may quote a value in it that is not marked as sensitive. */
const DETAILS = String.raw`"detail": "(?:[^"\\]|\\.)*"`;
const NO_DETAIL = '"detail": ""';

const undecided = { state: { in: [...undecidedStates] } };

export class CopyRepository extends Repository {
  /** Those that erasure may remove: a held request may still run. */
  payloads(): AsyncGenerator<StoredPayload> {
    return this.#payloads({ NOT: { held: true, ...undecided } });
  }

  /** Held requests, and possible attacks since this time that nobody has reviewed. */
  awaitingReview(since: Date): AsyncGenerator<StoredPayload> {
    const isRecentAttack = { finding: { in: ["attack", "unproved"] }, at: { gte: since } };
    return this.#payloads({ ...undecided, OR: [{ held: true }, isRecentAttack] });
  }

  sentBy(clients: readonly string[]): AsyncGenerator<StoredPayload> {
    return this.#payloads({ client: { in: [...clients] } });
  }

  async *#payloads(where: Prisma.QuarantinedRequestWhereInput): AsyncGenerator<StoredPayload> {
    for (let after: string | undefined = ""; after !== undefined;) {
      const page: StoredPayload[] = await this.client.quarantinedRequest.findMany({
        where: { ...where, requestId: { gt: after }, payload: { not: new Uint8Array() } },
        select: { requestId: true, operation: true, client: true, at: true, payload: true },
        orderBy: { requestId: "asc" },
        take: PAGE_ROWS,
      });
      yield* page;
      after = page[PAGE_ROWS - 1]?.requestId;
    }
  }

  /** The newest requests that have no payload any more. */
  async erased(): Promise<string[]> {
    const rows = await this.client.quarantinedRequest.findMany({
      where: { payload: new Uint8Array() },
      select: { requestId: true },
      orderBy: { at: "desc" },
      take: ERASED_LISTED_MAX,
    });
    return rows.map(({ requestId }) => requestId);
  }

  /** Removes the payloads of these requests and of all older ones, with the texts that quote them. Returns how many rows changed. */
  async erase({ before = 0, requestIds = [] }: { before?: number; requestIds?: readonly string[] }): Promise<number> {
    const attributions = await this.client.$executeRaw`
      UPDATE "Attribution" SET "detail" = '', "evidence" = regexp_replace("evidence"::text, ${DETAILS}, ${NO_DETAIL}, 'g')::jsonb
       WHERE ("at" < to_timestamp(${before} / 1000.0) OR "requestId" = ANY(${requestIds})) AND "detail" <> ''`;
    const payloads = await this.client.$executeRaw`
      UPDATE "QuarantinedRequest" SET "payload" = '', "title" = "operation",
             "detail" = regexp_replace("detail"::text, ${DETAILS}, ${NO_DETAIL}, 'g')::jsonb
       WHERE ("at" < to_timestamp(${before} / 1000.0) OR "requestId" = ANY(${requestIds})) AND octet_length("payload") > 0
         AND NOT ("held" AND "decidedAt" IS NULL)`;
    return attributions + payloads;
  }

  /** Removes what was erased from dead rows, statistics and the write-ahead log. The last two need a superuser. */
  async compact(): Promise<void> {
    const [role] = await this.client.$queryRaw<{ isSuper: boolean }[]>`
      SELECT current_setting('is_superuser') = 'on' AS "isSuper"`;
    const ofServer = ["VACUUM FULL pg_statistic", "DO 'BEGIN PERFORM pg_switch_wal(); END'", "CHECKPOINT"];
    for (const statement of [`VACUUM (FULL, ANALYZE) ${TABLES}`, ...(role?.isSuper ? ofServer : [])])
      await this.client.$executeRawUnsafe(statement);
  }
}
