/** A schedule into a bucket goes on after a failover, on a host that was never given the credentials. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { startDebianPostgres } from "../../../apps/cluster/src/adapters/testing/debian-postgres.ts";
import { stop } from "../../cluster/cluster.mjs";
import { check, step, usePlace } from "../../cluster/harness.mjs";
import { redoubtJson, until } from "../../cluster/place.mjs";
import { administer } from "../../cluster/scenes.mjs";
import { outputOf } from "../../harness/command.ts";
import { BUCKET, startRedoubt, useS3Server } from "./server.ts";

const LIMIT_MS = 180_000;
const POLL_MS = 1_000;

const postgres = await startDebianPostgres();
afterAll(() => postgres?.stop());
const root = usePlace("two-managers");
const s3 = useS3Server(root);
const at = (host: string) => ({ data: join(root.data, host), portBase: root.portBase });
afterAll(() => Promise.all([stop(at("first")), stop(at("second"))]));
const json = async (host: string, ...args: string[]) =>
  (await redoubtJson(at(host), args, { limitMs: LIMIT_MS })).value;

const started = step(async () => {
  if (!postgres) throw new Error("this part needs Debian's package: apt install postgresql");
  process.env.REDOUBT_DATABASE_URL_MANAGER = await postgres.create("manager");
  process.env.REDOUBT_DATABASE_URL_AUTH = await postgres.create("auth");
  const degrees = ["configuration-manager=2", "state-master=1", "state-replica=1", "execution-server=1"];
  const flags = ["--port-base", String(root.portBase), "--address", "127.0.3.1", "--roles", "manager"];
  flags.push("--expect-nodes", "2", ...degrees.flatMap((degree) => ["--degree", degree]));
  await json("first", "up", "--detach", ...flags);
  const roles = "manager,regulator,master,replica,execution";
  const { token, joinAddress } = await json("first", "node", "invite", "second", "--roles", roles);
  const tokenFile = join(root.data, "token");
  writeFileSync(tokenFile, token, { mode: 0o600 });
  await json("second", "join", joinAddress, "--token-file", tokenFile, "--detach", "--address", "127.0.3.2");
  const isHealthy = async () => {
    const { degrees, health } = await administer(at("first"), "cluster.status", null, "GET");
    return (degrees["configuration-manager"].faultsToleratedNow === 1 && health.state === "ok") || undefined;
  };
  await until("a healthy cluster", LIMIT_MS, isHealthy, POLL_MS);
});

async function goodBackup(host: string, after?: string): Promise<string> {
  const poll = async () => {
    const { lastGood, failure } = await administer(at(host), "backups.show", null, "GET");
    if (lastGood === null || lastGood.file === after) throw new Error(`the last failure is ${failure}`);
    return String(lastGood.file);
  };
  return until("a scheduled backup", LIMIT_MS, poll, POLL_MS);
}

check("the next manager backs up to the bucket, and prunes its predecessor's backup", [started], async () => {
  const flags = ["--every", "1m", "--keep", "1", "--folder", `s3://${BUCKET}/hosts`];
  await outputOf("backup schedule", startRedoubt(at("first").data, s3.variables(), ["backup", "schedule", ...flags]));
  const earlier = await goodBackup("first");
  await stop(at("first"));
  const later = await goodBackup("second", earlier);
  expect((await s3.keys("hosts")).map((key) => `s3://${BUCKET}/${key}`)).toEqual([later]);
  expect((await json("second", "backup", "verify", `s3://${BUCKET}/hosts`)).file).toBe(later);
  await json("second", "backup", "schedule", "--off");
  expect(existsSync(join(at("second").data, "secrets", "backup-bucket.json"))).toBe(false);
});
