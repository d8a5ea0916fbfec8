/** Client traffic over time. Each sample is added to one bucket per resolution, and old buckets are deleted. */
import type { TrafficBucket } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";

export type TrafficSample = Omit<TrafficBucket, "seconds">;

const HOUR_S = 3_600;
const DAY_S = 24 * HOUR_S;

/** Bucket lengths and their retention: at most 1 900 rows in total. */
export const trafficResolutions = [
  { seconds: 10, keptSeconds: HOUR_S },
  { seconds: 60, keptSeconds: 7 * HOUR_S },
  { seconds: 600, keptSeconds: 2 * DAY_S },
  { seconds: HOUR_S, keptSeconds: 31 * DAY_S },
] as const;

export class TrafficBucketRepository extends Repository {
  /** Adds all samples or, on an error, none. */
  async add(samples: readonly TrafficSample[]): Promise<void> {
    const lengths = trafficResolutions.map(({ seconds }) => seconds);
    await this.atomically((client) =>
      samples.map(
        (sample) => client.$executeRaw`
          INSERT INTO "TrafficBucket" AS stored ("seconds", "at", "observedSeconds", "succeeded", "clientErrors",
                                                 "serverErrors", "attacks", "blocked", "latencies")
          SELECT length, date_bin(make_interval(secs => length), to_timestamp(${sample.at.getTime()} / 1000.0), to_timestamp(0)),
                 ${sample.observedSeconds}::int, ${sample.succeeded}::int, ${sample.clientErrors}::int,
                 ${sample.serverErrors}::int, ${sample.attacks}::int, ${sample.blocked}::int, ${sample.latencies}::int[]
            FROM unnest(${lengths}::int[]) length
          ON CONFLICT ("seconds", "at") DO UPDATE SET
            "observedSeconds" = stored."observedSeconds" + EXCLUDED."observedSeconds",
            "succeeded" = stored."succeeded" + EXCLUDED."succeeded",
            "clientErrors" = stored."clientErrors" + EXCLUDED."clientErrors",
            "serverErrors" = stored."serverErrors" + EXCLUDED."serverErrors",
            "attacks" = stored."attacks" + EXCLUDED."attacks",
            "blocked" = stored."blocked" + EXCLUDED."blocked",
            "latencies" = ARRAY(SELECT COALESCE(kept, 0) + COALESCE(added, 0)
                                  FROM unnest(stored."latencies", EXCLUDED."latencies") WITH ORDINALITY pairs(kept, added, place)
                                 ORDER BY place)`,
      ),
    );
  }

  async prune(now: Date): Promise<void> {
    const expired = trafficResolutions.map(({ seconds, keptSeconds }) => ({
      seconds,
      at: { lt: new Date(now.getTime() - keptSeconds * 1_000) },
    }));
    await this.client.trafficBucket.deleteMany({ where: { OR: expired } });
  }

  /** Buckets of that length that start at `from` or later. */
  async since(from: Date, seconds: number): Promise<TrafficSample[]> {
    return this.client.trafficBucket.findMany({ where: { seconds, at: { gte: from } } });
  }
}
