/**
 * Health history of servers and nodes: one row per minute for each, downsampled with age. At most 1 500 rows are kept
 * per server.
 */
import type { HealthFigure } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";

export type HealthFigureRow = HealthFigure;

const HOUR_S = 3_600;
const DAY_S = 24 * HOUR_S;
const MINUTE_S = 60;

/** Bucket lengths and their retention, which is slightly longer than the range queried at each resolution. */
const stretches = [
  { seconds: MINUTE_S, keptSeconds: 7 * HOUR_S },
  { seconds: 600, keptSeconds: 2 * DAY_S },
  { seconds: HOUR_S, keptSeconds: 31 * DAY_S },
] as const;

export class HealthFigureRepository extends Repository {
  /** Inserts all rows in one statement. A minute that another manager has already written is left unchanged. */
  async addMinute(at: Date, minutes: readonly Omit<HealthFigure, "seconds" | "at">[]): Promise<void> {
    const column = <Name extends keyof HealthFigure>(name: Exclude<Name, "seconds" | "at">) =>
      minutes.map((minute) => minute[name]);
    await this.client.$executeRaw`
      INSERT INTO "HealthFigure" ("seconds", "at", "subject", "component", "cpu", "memoryBytes", "diskBytes", "writeMs",
                                  "requestMs", "lagMs", "restarts", "renewals")
      SELECT ${MINUTE_S}, to_timestamp(${at.getTime()} / 1000.0), figures.*
        FROM unnest(${column("subject")}::text[], ${column("component")}::text[], ${column("cpu")}::float8[],
                    ${column("memoryBytes")}::float8[], ${column("diskBytes")}::float8[], ${column("writeMs")}::float8[],
                    ${column("requestMs")}::float8[], ${column("lagMs")}::float8[], ${column("restarts")}::int[],
                    ${column("renewals")}::int[]) figures
      ON CONFLICT DO NOTHING`;
  }

  /**
   * Aggregates minutes into longer buckets, starting at the newest bucket of each length, which may have been
   * incomplete. Then deletes expired rows. Idempotent, and safe to call at any time.
   */
  async condense(now: Date): Promise<void> {
    for (const { seconds } of stretches.slice(1)) await this.#condenseTo(seconds);
    for (const { seconds, keptSeconds } of stretches) {
      const before = new Date(now.getTime() - keptSeconds * 1_000);
      await this.client.healthFigure.deleteMany({ where: { seconds, at: { lt: before } } });
    }
  }

  async #condenseTo(seconds: number): Promise<void> {
    await this.client.$executeRaw`
      INSERT INTO "HealthFigure"
      SELECT ${seconds}::int, date_bin(make_interval(secs => ${seconds}::int), "at", to_timestamp(0)) AS "from", "subject",
             min("component"), avg("cpu"), max("memoryBytes"), max("diskBytes"), avg("writeMs"), avg("requestMs"),
             max("lagMs"), sum("restarts"), sum("renewals")
        FROM "HealthFigure"
       WHERE "seconds" = ${MINUTE_S}
         AND "at" >= COALESCE((SELECT max("at") FROM "HealthFigure" WHERE "seconds" = ${seconds}), '-infinity')
       GROUP BY "from", "subject"
      ON CONFLICT ("seconds", "at", "subject") DO UPDATE SET
        "cpu" = EXCLUDED."cpu", "memoryBytes" = EXCLUDED."memoryBytes", "diskBytes" = EXCLUDED."diskBytes",
        "writeMs" = EXCLUDED."writeMs", "requestMs" = EXCLUDED."requestMs", "lagMs" = EXCLUDED."lagMs",
        "restarts" = EXCLUDED."restarts", "renewals" = EXCLUDED."renewals"`;
  }

  /** Buckets of that length starting at `from` or later, for a component's servers or for all nodes; oldest first. */
  async since(from: Date, seconds: number, component: string): Promise<HealthFigure[]> {
    return this.client.healthFigure.findMany({
      where: { seconds, at: { gte: from }, component },
      orderBy: [{ at: "asc" }, { subject: "asc" }],
    });
  }
}
