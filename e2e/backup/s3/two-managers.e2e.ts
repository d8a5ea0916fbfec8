/** A schedule into a bucket goes on after a failover, on a host that was never given the credentials. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Cluster } from "../../harness/cluster.ts";
import { outputOf } from "../../harness/command.ts";
import { check, step } from "../../harness/suite.ts";
import { useTwoManagers } from "../../harness/two-managers.ts";
import { until } from "../../harness/wait.ts";
import { BUCKET, startRedoubt, useS3Server } from "./server.ts";

const LIMIT_MS = 180_000;
const POLL_MS = 1_000;

const s3 = useS3Server();
const { first, second, startBoth } = await useTwoManagers({ first: "127.0.3.1", second: "127.0.3.2" });
const started = step(() => startBoth(["--roles", "manager"]));

async function goodBackup(host: Cluster, after?: string): Promise<string> {
  const poll = async () => {
    const { lastGood, failure } = await host.api.backups.show.query();
    if (lastGood === null || lastGood.file === after) throw new Error(`the last failure is ${failure}`);
    return String(lastGood.file);
  };
  return until("a scheduled backup", LIMIT_MS, poll, POLL_MS);
}

check("the next manager backs up to the bucket, and prunes its predecessor's backup", [started], async () => {
  const flags = ["--every", "1m", "--keep", "1", "--folder", `s3://${BUCKET}/hosts`, "--allow-unencrypted"];
  await outputOf("backup schedule", startRedoubt(first, s3.variables(), ["backup", "schedule", ...flags]));
  const earlier = await goodBackup(first);
  await first.stop();
  const later = await goodBackup(second, earlier);
  expect((await s3.keys("hosts")).map((key) => `s3://${BUCKET}/${key}`)).toEqual([later]);
  expect((await second.redoubt("backup", "verify", `s3://${BUCKET}/hosts`)).file).toBe(later);
  await second.redoubt("backup", "schedule", "--off");
  expect(existsSync(join(second.data, "secrets", "backup-bucket.json"))).toBe(false);
});
