/** Buckets with versioning on a real S3 server. All backups are deleted with the cluster's credentials, and it is restored. */
import { randomBytes } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { outputOf, type Running } from "../../harness/command.ts";
import type { Caller } from "../../harness/http.ts";
import { after, check, scratch, step, useStoppedCluster } from "../../harness/suite.ts";
import { until } from "../../harness/wait.ts";
import { assertAnswered, deposited, Load, sumOfBalances } from "../../load/bank.ts";
import { expectReplayed } from "../../load/kept-requests.ts";
import { startRedoubt, useS3Server } from "./server.ts";

const LIMIT_MS = 180_000;
const CUSTOMERS = { first: 501, last: 520 };
const SMALL = ["--nodes", "3", "--degree", "state-master=1", "--degree", "execution-server=1"];
const LOCKED = { Bucket: "locked" };
const FOLDER = "s3://locked/redoubt";

const s3 = useS3Server();
const [original, replacement] = [useStoppedCluster("versioned"), useStoppedCluster("recovered")];

const keyFlags = (): string[] => ["--key-file", join(scratch.data, "backup.key")];
const json = async (running: Running) => JSON.parse(await outputOf("redoubt", running));
const elsewhere = (...args: string[]): Running => startRedoubt(replacement, s3.variables("limited"), args);
const keyOf = ({ file }: { file: string }): string => file.split("/").slice(3).join("/");
const sum = (caller: Caller): Promise<number> => sumOfBalances(caller, CUSTOMERS.first, CUSTOMERS.last);

const started = step(async (): Promise<Caller> => {
  writeFileSync(join(scratch.data, "backup.key"), randomBytes(32).toString("base64"));
  return (await original.start(SMALL)).started.client;
});

/** A new schedule starts a backup at once. */
async function scheduledBackup(user: "writer" | "limited", folder: string) {
  const args = ["backup", "schedule", "--every", "1d", "--keep", "1", "--folder", folder, ...keyFlags()];
  const [last] = (await json(startRedoubt(original, s3.variables(user), args))).history;
  const next = await until("a scheduled backup", LIMIT_MS, async () => {
    const [newest] = (await original.api.backups.show.query()).history;
    return newest?.id === last?.id ? undefined : newest;
  });
  expect(next).toMatchObject({ error: null, etag: expect.any(String) });
  return next;
}

const freed = check("--keep frees the space of a version that is not protected", [started], async () => {
  const Bucket = "versioned";
  await s3.client().createBucket({ Bucket });
  const early = { Bucket, Key: "early/before-versioning" };
  await s3.client().putObject({ ...early, Body: "x" });
  await s3.client().putBucketVersioning({ Bucket, VersioningConfiguration: { Status: "Enabled" } });
  await s3.client().deleteObject(early);
  expect(await json(startRedoubt(original, s3.variables(), ["backup", "list", "s3://versioned/early"]))).toMatchObject({
    backups: [{ file: `s3://versioned/${early.Key}?versionId=null`, state: "deleted" }],
  });
  await scheduledBackup("writer", "s3://versioned/redoubt");
  const last = await scheduledBackup("writer", "s3://versioned/redoubt");
  const { Versions = [], DeleteMarkers = [] } = await s3.client().listObjectVersions({ Bucket });
  const keys = [...Versions, ...DeleteMarkers].map(({ Key }) => Key).filter((key) => key?.endsWith(".backup"));
  expect([keys, last.warnings]).toEqual([[keyOf(last)], []]);
});

/** With the additions that the manual names for SeaweedFS. */
function policyOfManual(): string {
  const page = readFileSync(join(import.meta.dirname, "../../../docs/operate/buckets.md"), "utf8");
  const policy = JSON.parse(String(/```json\n(.*?)```/s.exec(page)?.[1]));
  const [listing, objects] = policy.Statement;
  listing.Resource = [listing.Resource, `${listing.Resource}/*`];
  objects.Action.push("s3:CreateMultipartUpload", "s3:UploadPart", "s3:CompleteMultipartUpload");
  for (const statement of policy.Statement) statement.Principal = "*";
  return JSON.stringify(policy);
}

const saved = step([after([freed])], async () => {
  const caller = await started();
  await s3.client().createBucket({ ...LOCKED, ObjectLockEnabledForBucket: true });
  const Rule = { DefaultRetention: { Mode: "COMPLIANCE", Days: 30 } } as const;
  await s3
    .client()
    .putObjectLockConfiguration({ ...LOCKED, ObjectLockConfiguration: { ObjectLockEnabled: "Enabled", Rule } });
  await s3.client().putBucketPolicy({ ...LOCKED, Policy: policyOfManual() });
  await until("the policy applies", LIMIT_MS, () =>
    s3.client("limited").listObjectsV2({ ...LOCKED, Prefix: "redoubt/" }),
  );
  const first = await scheduledBackup("limited", FOLDER);
  const before = await sum(caller);
  const load = new Load(caller, { ...CUSTOMERS, ratePerSecond: 20 });
  try {
    await load.answers(20);
    const asked = await load.finish();
    assertAnswered(asked);
    return { first, last: await scheduledBackup("limited", FOLDER), asked, total: before + deposited(asked) };
  } finally {
    await load.abandon();
  }
});

check("--keep reports that a locked version stays", async () => {
  expect((await saved()).last.warnings).toEqual([expect.stringContaining("until a lifecycle rule removes it")]);
});

const wiped = step(async () => {
  const { last } = await saved();
  await original.redoubt("down");
  rmSync(original.data, { recursive: true });
  const client = s3.client("limited");
  const folder = { ...LOCKED, Prefix: "redoubt/" };
  await client.putObject({ ...LOCKED, Key: keyOf(last), Body: randomBytes(last.bytes) });
  const { Versions = [] } = await client.listObjectVersions(folder);
  for (const { Key, VersionId } of Versions.filter(({ Size }) => Size)) {
    await expect(client.deleteObject({ ...LOCKED, Key, VersionId })).rejects.toMatchObject({ name: "AccessDenied" });
    await client.deleteObject({ ...LOCKED, Key });
  }
  expect((await client.listObjectsV2(folder)).Contents ?? []).toEqual([]);
  await expect(client.listObjectsV2({ ...LOCKED, Prefix: "redoubt" })).rejects.toMatchObject({ name: "AccessDenied" });
});

check("deleted and overwritten backups are listed and verified without a cluster", [wiped], async () => {
  const { first } = await saved();
  const { backups } = await json(elsewhere("backup", "list", FOLDER));
  expect(backups).toMatchObject([{ state: "deleted" }, { state: "overwritten" }, { state: "deleted" }]);
  const verify = (url: string): Running => elsewhere("backup", "verify", url, ...keyFlags());
  for (const url of [first.file, backups[2].file])
    expect(await json(verify(url))).toMatchObject({ file: backups[2].file, moment: first.moment });
  expect(await verify(backups[0].file).ended).toMatchObject({ code: 1, stdout: "" });
});

check("the cluster is restored after all its backups were deleted with its credentials", [wiped], async () => {
  const { last, asked, total } = await saved();
  const restore = elsewhere("restore", FOLDER, "--allow-revoked-credentials", ...keyFlags());
  expect(await json(restore)).toMatchObject({ moment: last.moment });
  expect(restore.output.stderr).toContain(`warning: ${last.file} was overwritten`);
  const caller: Caller = (await replacement.start()).started.client;
  expect(await sum(caller)).toBe(total);
  await expectReplayed(caller, asked);
});
