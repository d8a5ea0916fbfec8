/** A cluster backs up to a real S3 server, also over a bad network. Its machine is then destroyed, and another restores it. */
import { randomBytes } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { expect } from "vitest";
import { outputOf, type Running } from "../../harness/command.ts";
import type { Caller } from "../../harness/http.ts";
import { after, check, scratch, step, useStoppedCluster } from "../../harness/suite.ts";
import { until } from "../../harness/wait.ts";
import { assertAnswered, deposited, Load, sumOfBalances } from "../../load/bank.ts";
import { expectReplayed, repeatAll } from "../../load/kept-requests.ts";
import { type Fault, startRelay } from "./relay.ts";
import { BUCKET, startRedoubt, useS3Server, type Variables } from "./server.ts";

const LIMIT_MS = 180_000;
const CUSTOMERS = { first: 501, last: 520 };
/** More than two parts of an upload. */
const BALLAST_BYTES = 36_000_000;
const SMALL = ["--nodes", "3", "--degree", "state-master=1", "--degree", "execution-server=1"];
const FOLDER = `s3://${BUCKET}/nightly runs (ä+b)`;
const PREFIX = FOLDER.slice(`s3://${BUCKET}/`.length);

const s3 = useS3Server();
const [original, replacement] = [useStoppedCluster("first"), useStoppedCluster("second")];

const keyFlags = (): string[] => ["--key-file", join(scratch.data, "backup.key")];
const run = (variables: Variables, ...args: string[]): Running => startRedoubt(original, variables, args);
const json = async (running: Running) => JSON.parse(await outputOf("redoubt", running));
const shown = () => original.api.backups.show.query();
const sum = (caller: Caller): Promise<number> => sumOfBalances(caller, CUSTOMERS.first, CUSTOMERS.last);

async function refusal({ ended }: Running): Promise<string> {
  const { code, stdout, stderr } = await ended;
  expect([code, stdout], stderr).toEqual([1, ""]);
  return stderr;
}

const started = step(async () => {
  writeFileSync(join(scratch.data, "backup.key"), randomBytes(32).toString("base64"));

  const caller: Caller = (await original.start(SMALL)).started.client;
  writeFileSync(join(original.data, "secrets", "ballast"), randomBytes(BALLAST_BYTES));
  return { caller, before: await sum(caller) };
});

const manual = check("a backup is uploaded in parts, verified, and never overwritten", [started], async () => {
  const url = `s3://${BUCKET}/manual/one`;
  const create = (to: string) => run(s3.variables(), "backup", to, "--allow-unencrypted");
  expect(await refusal(run(s3.variables(), "backup", url))).toContain("encrypt the backup with --key-file");
  const saved = await json(create(url));
  expect(saved).toMatchObject({ file: url, isEncrypted: false });
  expect(saved.bytes).toBeGreaterThan(BALLAST_BYTES);
  const elsewhere = startRedoubt(original.with({ data: join(scratch.data, "nothing") }), s3.variables("reader"), [
    "backup",
    "verify",
    url,
  ]);
  expect(await json(elsewhere)).toMatchObject({ bytes: saved.bytes, moment: saved.moment });
  expect(await refusal(create(url))).toContain("already exists");
  expect(await refusal(create(`s3://${BUCKET}/manual/`))).toContain("is a folder");
  return `${(saved.bytes / 1e6).toFixed(1)} MB`;
});

check("a schedule that cannot work is refused with its cause", [started], async () => {
  const cases: [Variables, string, string][] = [
    [{}, FOLDER, "needs AWS_ACCESS_KEY_ID"],
    [{ ...s3.variables(), AWS_SECRET_ACCESS_KEY: "wrong" }, FOLDER, "the secret is wrong"],
    [{ ...s3.variables(), AWS_SESSION_TOKEN: "token" }, FOLDER, "temporary credentials expire"],
    [{ ...s3.variables(), AWS_ENDPOINT_URL: `http://127.0.9.1:${s3.port() + 9}` }, FOLDER, "ECONNREFUSED"],
    [s3.variables("reader"), FOLDER, "access denied"],
    [s3.variables(), "s3://no-such-bucket/x", "the bucket does not exist"],
  ];
  for (const [variables, folder, cause] of cases)
    expect(
      await refusal(run(variables, "backup", "schedule", "--every", "1h", "--folder", folder, ...keyFlags())),
    ).toContain(cause);
  expect((await shown()).schedule).toBeNull();
});

/** Backs up through a relay. `meanwhile` runs once a fault has been applied. */
async function disturbed(
  name: string,
  faultOf: (request: IncomingMessage, applied: readonly Fault[]) => Fault | false,
  meanwhile?: (command: Running) => void,
) {
  const relay = await startRelay(s3.port() + 8, s3.port(), faultOf);
  try {
    const variables = { ...s3.variables(), AWS_ENDPOINT_URL: relay.endpoint };
    const command = run(variables, "backup", `s3://${BUCKET}/${name}/a.backup`, ...keyFlags());
    await until("a fault", LIMIT_MS, () => relay.applied[0] ?? command.child.exitCode ?? undefined);
    expect(relay.applied, command.output.stderr).not.toEqual([]);
    meanwhile?.(command);
    return { ...(await command.ended), applied: relay.applied, keys: await s3.keys(name) };
  } finally {
    await relay.close();
  }
}

const isPart = ({ url = "" }: IncomingMessage, number: number): boolean =>
  new URLSearchParams(url.split("?")[1]).get("partNumber") === String(number);
const isDownload = ({ headers }: IncomingMessage): boolean => headers.range !== undefined;

const interrupted = check("an interrupted upload leaves no object", [manual], async () => {
  const { lastGood } = await shown();
  const holdLast = (request: IncomingMessage) => isPart(request, 3) && "hold";
  const stopped = await disturbed("stopped", holdLast, (command) => command.signal("SIGINT"));
  expect(stopped).toMatchObject({ code: 1, stderr: expect.stringContaining("interrupted"), keys: [] });
  const broken = await disturbed("broken", (request) => isPart(request, 2) && "reset");
  expect(broken).toMatchObject({ code: 1, stderr: expect.stringContaining("cannot write s3://"), keys: [] });
  expect(await s3.unfinishedUploads()).toEqual([]);
  const killed = await disturbed("killed", holdLast, (command) => command.signal("SIGKILL"));
  expect(killed).toMatchObject({ code: null, keys: [] });
  expect(await s3.unfinishedUploads()).toEqual(["killed/a.backup"]);
  expect(await refusal(run(s3.variables(), "backup", "verify", `s3://${BUCKET}/killed`))).toContain("neither a backup");
  await expect.poll(async () => (await shown()).history[0]?.error, { timeout: LIMIT_MS }).toContain("killed");
  expect((await shown()).lastGood).toEqual(lastGood);
});

check("a broken connection is retried, and an object that reads back wrong is deleted", [started], async () => {
  const retried = await disturbed("retried", (request, { length }) =>
    length === 0 ? isPart(request, 2) && "reset" : length === 1 && isDownload(request) && "cut",
  );
  expect(retried).toMatchObject({ code: 0, applied: ["reset", "cut"], keys: ["retried/a.backup"] });
  const flipped = await disturbed("flipped", (request) => isDownload(request) && "flip");
  expect(flipped).toMatchObject({ code: 1, stderr: expect.stringContaining("differs from what was"), keys: [] });
});

/** A new schedule starts a backup at once. */
async function scheduledBackup(): Promise<{ id: string; file: string; moment: string }> {
  const flags = ["--every", "1d", "--keep", "2", "--folder", `${FOLDER}/`, ...keyFlags()];
  const [last] = (await json(run(s3.variables(), "backup", "schedule", ...flags))).history;
  const next = await until("a scheduled backup", LIMIT_MS, async () => {
    const [newest] = (await original.api.backups.show.query()).history;
    return newest?.isScheduled && newest.id !== last?.id ? newest : undefined;
  });
  expect(next).toMatchObject({ error: null, warnings: [] });
  return { ...next, moment: String(next.moment) };
}

const keyOf = ({ file }: { file: string }): string => file.slice(`s3://${BUCKET}/`.length);

const scheduled = check("a schedule prunes its own objects, and notices a deleted one", [started], async () => {
  await s3.client().putObject({ Bucket: BUCKET, Key: `${PREFIX}/readme`, Body: "not a backup" });
  await scheduledBackup();
  const [second, third] = [await scheduledBackup(), await scheduledBackup()];
  expect(await s3.keys(PREFIX)).toEqual([`${PREFIX}/readme`, keyOf(second), keyOf(third)]);
  await s3.client().deleteObject({ Bucket: BUCKET, Key: keyOf(third) });
  await expect
    .poll(shown, { timeout: LIMIT_MS })
    .toMatchObject({ lastGoodAt: second.moment, failure: expect.stringContaining("is gone") });
  await original.api.backups.verify.mutate({ id: second.id });
  await expect
    .poll(async () => (await shown()).lastGood?.verification, { timeout: LIMIT_MS })
    .toMatchObject({ error: null });
  const visible = JSON.stringify([await shown(), await json(run({}, "audit", "list"))]);
  expect(visible).toContain("backups.setSchedule");
  expect(visible).not.toContain(s3.variables().AWS_SECRET_ACCESS_KEY);
});

const lastBackup = step([after([interrupted, scheduled])], async () => {
  const load = new Load((await started()).caller, { ...CUSTOMERS, ratePerSecond: 10 });
  try {
    await load.answers(40);
    const saved = await scheduledBackup();
    const asked = await load.finish();
    assertAnswered(asked);
    const moment = Date.parse(saved.moment);
    return { saved, asked, acknowledged: asked.filter(({ answeredAt = moment }) => answeredAt < moment) };
  } finally {
    await load.abandon();
  }
});

async function destroyFirstMachine(): Promise<void> {
  const cluster = original;
  // The console's server overwrites its command line and environment, so only its parent identifies it.
  const children = cluster
    .pids()
    .flatMap((pid) => (readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? []).map(Number));
  await cluster.cutPower([...cluster.pids(), ...children]);
  rmSync(cluster.data, { recursive: true });
}

check("another machine restores with only the URL, the credentials and the key file", async () => {
  const { saved, asked, acknowledged } = await lastBackup();
  const { caller, before } = await started();
  await destroyFirstMachine();
  const restore = (...flags: string[]) =>
    startRedoubt(replacement, s3.variables("reader"), ["restore", FOLDER, "--allow-revoked-credentials", ...flags]);
  expect(await refusal(restore())).toContain("is encrypted");
  const startedAt = performance.now();
  expect(await json(restore(...keyFlags()))).toMatchObject({ moment: saved.moment });
  const seconds = (performance.now() - startedAt) / 1_000;
  expect(() => readFileSync(join(replacement.data, "secrets", "backup-bucket.json"))).toThrow("ENOENT");
  rmSync(join(replacement.data, "secrets", "user-key"));
  await json(restore(...keyFlags(), "--only", "keys"));
  const there: Caller = (await replacement.start()).started.client;
  expect([there.key, acknowledged.length >= 40]).toEqual([caller.key, true]);
  await expectReplayed(there, acknowledged);
  await repeatAll(there, asked);
  expect(await sum(there)).toBe(before + deposited(asked));
  return `restored in ${seconds.toFixed(1)} s; ${acknowledged.length} of ${asked.length} requests were acknowledged before the snapshot`;
});
