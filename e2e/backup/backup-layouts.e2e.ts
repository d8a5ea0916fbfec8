/**
 * Backups on real clusters. One cluster is handed from layout to layout of the data folder by backup and restore, and gets new writes
 * in each. The last one then shows schedules, failures, the removal of spare servers, and lost data.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { canMount, MountNamespace, NO_MOUNTS } from "../../tooling/test/mount-namespace.ts";
import { callUntilAnswered, closeConnections } from "../harness/http.ts";
import { clusterIn, shellIn } from "../harness/in-namespace.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { scratch } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";

const LIMIT_MS = 120_000;
const POLL_MS = 1_000;
const CUSTOMERS = [501, 502, 503, 504, 505, 506];
const SMALL = ["--nodes", "3", "--degree", "state-master=1", "--degree", "execution-server=1"];
/** Each of these alone used to break the connection to the bundled databases, or would change what is read. */
const PG_VARIABLES = {
  PGSSLMODE: "require",
  PGSSLNEGOTIATION: "direct",
  PGOPTIONS: "-c search_path=nowhere -c default_transaction_read_only=on",
  PGREPLICATION: "true",
  PGCLIENT_ENCODING: "LATIN1",
  PGBINARY: "true",
};

interface Layout {
  readonly name: string;
  readonly needsMounts?: boolean;
  /** Prepares the empty folder $DATA. $DISK is a folder on another file system, where the machine has one. */
  readonly script: string;
}

const EACH_REPLICA = "for n in 1 2 3; do for r in 1 2 3; do replica=$DATA/nodes/node-$n/state-replica-$r";
const FIRST: Layout = {
  name: "replicas linked to another disk",
  script: `${EACH_REPLICA}; mkdir -p $DISK/$n-$r $DATA/nodes/node-$n; ln -s $DISK/$n-$r $replica; done; done`,
};
const LAYOUTS: readonly Layout[] = [
  {
    name: "a linked data folder with linked secrets, applications and databases",
    script: `mkdir $DATA.real; ln -s $DATA.real $DATA
      for part in secrets ca applications postgres; do mkdir $DISK/$part; ln -s $DISK/$part $DATA/$part; done`,
  },
  {
    name: "a data folder that is a mount point",
    needsMounts: true,
    script: "mkdir $DATA; mount -t tmpfs -o mode=755 data $DATA; mkdir -m 700 $DATA/lost+found",
  },
  {
    name: "a mount for each replica's journal and for a database",
    needsMounts: true,
    script: `${EACH_REPLICA}; mkdir -p $replica/journal; mount -t tmpfs -o mode=700 journal $replica/journal; done; done
      mkdir -p $DATA/postgres/manager; mount -t tmpfs -o mode=755 manager $DATA/postgres/manager`,
  },
  {
    name: "a read-only parent folder",
    // Permissions alone do not stop root.
    script: canMount
      ? "mkdir $DATA; mount --bind $DATA $DATA; mount --rbind $PARENT $PARENT; mount -o remount,bind,ro $PARENT"
      : "mkdir $DATA; chmod 555 $PARENT",
  },
  { name: "a new plain folder", script: ":" },
];

const writes: { key: string; operation: string; input: object; text: string }[] = [];
const expected = new Map<number, { customer: number; checking: number; savings: number }>();
const parents: string[] = [];
let namespace: MountNamespace;
let otherDisk: string;
let keyFile: string;
let cluster: LocalCluster;

beforeAll(async () => {
  namespace = await MountNamespace.open();
  cluster = clusterIn(namespace, scratch);
  otherDisk = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "redoubt-disk-"));
  chmodSync(otherDisk, 0o755);
  keyFile = join(scratch.data, "backup.key");
  writeFileSync(keyFile, `${randomBytes(32).toString("base64")}\n`, { mode: 0o600 });
});
afterAll(async () => {
  await namespace.close();
  rmSync(otherDisk, { recursive: true, force: true });
  for (const parent of parents) chmodSync(parent, 0o755);
});

const attempt = (...args: string[]) => cluster.command([...args, "--json"], { environment: PG_VARIABLES });

async function redoubt(...args: string[]) {
  const environment = ["backup", "restore"].includes(args[0] ?? "") ? PG_VARIABLES : {};
  return cluster.with({ environment }).redoubt(...args);
}

async function expectRefusal(args: string[], message: string): Promise<void> {
  const { code, stdout, stderr } = await attempt(...args);
  expect(stderr).toContain(message);
  expect([code, stdout]).toEqual([1, ""]);
}

const soon = <Value>(what: string, probe: () => Promise<Value | undefined | false>): Promise<Value> =>
  until(what, LIMIT_MS, async () => (await probe()) || undefined, POLL_MS);

async function prepare({ script }: Layout): Promise<string> {
  const parent = join(scratch.data, `layout-${parents.length + 1}`);
  const variables = { PARENT: parent, DATA: join(parent, "data"), DISK: join(otherDisk, basename(parent)) };
  await shellIn(namespace, `mkdir $PARENT $DISK; ${script}`, variables);
  parents.push(parent);
  return variables.DATA;
}

async function up(...flags: string[]): Promise<void> {
  namespace.stopAtEnd(cluster.data);
  closeConnections();
  expect((await cluster.start(flags)).started.client).toEqual(cluster.caller);
}

/** A deposit and a transfer for each customer; `expected` follows by arithmetic. */
async function write(): Promise<void> {
  for (const [index, customer] of CUSTOMERS.entries()) {
    const to = CUSTOMERS[(index + 1) % CUSTOMERS.length] as number;
    const amount = writes.length + 1;
    for (const [operation, input] of [
      ["deposit", { customer, account: "checking", amount: 3 * amount }],
      ["transfer", { from: customer, to, amount }],
    ] as const) {
      const key = randomUUID();
      const { status, text } = await callUntilAnswered(cluster.caller, operation, input, { idempotencyKey: key });
      expect(status, text).toBe(200);
      writes.push({ key, operation, input, text });
    }
    for (const [account, change] of [
      [expected.get(customer), 2 * amount],
      [expected.get(to), amount],
    ] as const)
      if (account) account.checking += change;
  }
}

async function expectExactState(): Promise<void> {
  const balances = () => Promise.all(CUSTOMERS.map((customer) => balance(cluster.caller, customer)));
  expect(await balances()).toEqual([...expected.values()]);
  for (const { key, operation, input, text } of writes) {
    const again = await callUntilAnswered(cluster.caller, operation, input, { idempotencyKey: key });
    expect([again.text, again.headers["idempotent-replayed"]]).toEqual([text, "true"]);
  }
  expect(await balances()).toEqual([...expected.values()]);
}

beforeAll(async () => {
  cluster.data = await prepare(FIRST);
  await up(...SMALL);
  for (const customer of CUSTOMERS) expected.set(customer, await balance(cluster.caller, customer));
  await write();
});

const audited = (action: string) => redoubt("audit", "list", "--action", action);
const journalOf = (server: string) =>
  shellIn(namespace, "dirname $(ls $DATA/nodes/*/$SERVER/journal/0000000001.segment)", {
    DATA: cluster.data,
    SERVER: server,
  });

describe("layouts", () => {
  for (const [index, layout] of LAYOUTS.entries())
    test(`balances and repeated keys are exact after a restore into ${layout.name}`, async ({ skip }) => {
      skip(layout.needsMounts === true && !canMount, NO_MOUNTS);
      const file = join(scratch.data, `${index}.backup`);
      const key = index % 2 === 0 ? [] : ["--key-file", keyFile];
      const isStopped = index === 1;
      if (isStopped) await redoubt("down");
      const saved = await redoubt("backup", file, ...key);
      expect(saved).toMatchObject({ warnings: [], isEncrypted: key.length > 0 });
      if (!isStopped) await redoubt("down");
      cluster.data = await prepare(layout);
      expect(await redoubt("restore", file, ...key, "--allow-revoked-credentials")).toMatchObject({
        warnings: [expect.stringContaining("sessions"), expect.stringContaining("valid again")],
        moment: saved.moment,
      });
      await up();
      await expectExactState();
      await write();
    });
});

describe("operations", () => {
  test("a backup shows progress, passes verification, and appears in the audit log, status and metrics", async () => {
    const file = join(scratch.data, "manual.backup");
    const { stdout, stderr } = await attempt("backup", file);
    expect(stderr).toMatch(/saving the database manager\n[\s\S]*saving journals[\s\S]*verifying/);
    const { moment } = JSON.parse(stdout);
    expect((await redoubt("backup", "verify", file)).journals).toHaveLength(5);
    expect((await audited("backup.create"))[0]).toMatchObject({ subject: file, outcome: "succeeded" });
    expect((await redoubt("status")).backup).toMatchObject({ lastGoodAt: moment, nextAt: null, failure: null });
    expect(await cluster.metrics()).toContain(
      `redoubt_backup_last_success_timestamp_seconds ${Date.parse(moment) / 1_000}\n`,
    );
  });

  test("a real backup fails verification and restore without a journal, a key, rows or a bundle file", async () => {
    const variables = { FROM: join(scratch.data, "manual.backup"), TO: join(scratch.data, "removed.backup") };
    const entries = (await shellIn(namespace, "tar -tzf $FROM", variables)).split("\n");
    for (const part of ["/state-replica-2/", "secrets/user-key", "databases/manager/", "/execution.mjs"]) {
      const NAME = entries.find((name) => name.includes(part)) as string;
      const remove =
        "gunzip <$FROM >$TO.tar; truncate -s %10240 $TO.tar; tar --delete -f $TO.tar $NAME; gzip -1 <$TO.tar >$TO";
      await shellIn(namespace, remove, { ...variables, NAME });
      await expectRefusal(["backup", "verify", variables.TO], `${NAME} is missing`);
    }
    const restore = await cluster.with({ data: join(scratch.data, "refused") }).command(["restore", variables.TO]);
    expect([restore.code, existsSync(join(scratch.data, "refused"))]).toEqual([1, false]);
  });

  test("a full disk is named, and leaves neither a backup nor a restored folder", async ({ skip }) => {
    skip(!canMount, NO_MOUNTS);
    const DISK = join(scratch.data, "small");
    await shellIn(namespace, "mkdir $DISK; mount -t tmpfs -o size=64k,mode=755 small $DISK", { DISK });
    await expectRefusal(["backup", `${DISK}/b`], `cannot write ${DISK}/b: its disk is full`);
    expect((await audited("backup.create"))[0]).toMatchObject({ subject: `${DISK}/b`, outcome: "failed" });
    const restore = await cluster.with({ data: DISK }).command(["restore", join(scratch.data, "manual.backup")]);
    expect([restore.code, restore.stderr]).toEqual([1, expect.stringMatching(/small\/postgres.*No space left/s)]);
    expect(await shellIn(namespace, "ls -A $DISK", { DISK })).toBe("");
  });

  test("a backup that is killed during the pause leaves no file, is audited, and the cluster goes on", async () => {
    const file = join(scratch.data, "killed.backup");
    const { child, ended } = cluster.spawn(["backup", file], { detached: true });
    child.stderr?.on("data", (text: string) => {
      if (text.includes("taking a snapshot")) process.kill(-(child.pid as number), "SIGKILL");
    });
    await ended;
    await write();
    const entry = await soon("an audit entry", async () =>
      (await audited("backup.create")).find(({ subject }: { subject: string }) => subject === file),
    );
    expect([entry.outcome, existsSync(file)]).toEqual(["failed", false]);
  });
});

describe("schedules, spare servers and lost data", () => {
  test("a schedule prunes only its own backups, and a failure opens an incident", async () => {
    const folder = join(scratch.data, "scheduled");
    const key = join(scratch.data, "scheduled.key");
    writeFileSync(key, randomBytes(32));
    const schedule = () =>
      redoubt("backup", "schedule", "--every", "1m", "--keep", "1", "--folder", folder, "--key-file", key);
    const nextGood = (after: string | null) =>
      soon("a scheduled backup", async () => {
        const { lastGood } = await redoubt("backup", "list");
        return lastGood?.isScheduled && lastGood.file !== after && lastGood.file;
      });
    await schedule();
    const first = await nextGood(null);
    const foreign = basename(first).replace(/-\d{4}(?=\d{4}T)/, "-1999");
    writeFileSync(join(folder, foreign), "not ours");
    await schedule();
    const second = await nextGood(first);
    expect(readdirSync(folder).sort()).toEqual([foreign, basename(second)]);
    await expectRefusal(["backup", "verify", second, "--key-file", keyFile], "is the wrong key");
    await redoubt("backup", "verify", second, "--key-file", key);
    rmSync(key);
    await soon("an incident", async () =>
      JSON.stringify(await cluster.incidents()).includes("scheduled backup failed"),
    );
    expect((await redoubt("status")).backup.failure).toBe(`cannot read ${key}: it does not exist`);
    expect(await cluster.metrics()).toContain("redoubt_backup_failed 1\n");
    expect(existsSync(second)).toBe(true);
    await redoubt("backup", "schedule", "--off");
  });

  test("rejuvenation leaves no spare replica or master on disk, also the second time", async () => {
    const spares = () =>
      shellIn(
        namespace,
        "ls -d $DATA/nodes/*/state-replica-[45] $DATA/nodes/*/state-master-[45] $DATA/postgres/master-[45] || :",
        {
          DATA: cluster.data,
        },
      );
    for (const round of [1, 2]) {
      const rejuvenated = redoubt("server", "rejuvenate", "state-replica-1");
      await soon(`spare replicas in round ${round}`, async () => (await spares()).includes("state-replica-5"));
      await rejuvenated;
      await soon("no spare replicas", async () => (await spares()) === "");
    }
    await redoubt("degree", "apply", "state-master", "--count", "5");
    await soon("the new masters' databases in a backup", async () => {
      const { file } = await redoubt("backup", join(scratch.data, `${randomUUID()}.backup`));
      return (await redoubt("backup", "verify", file)).databases.includes("master-5");
    });
    await redoubt("degree", "apply", "state-master", "--count", "3");
    await soon("no spare masters", async () => (await spares()) === "");
    await expectExactState();
  });

  test("lost journals are refused by backup, and their replicas do not count as up", async () => {
    const journals = await Promise.all([1, 2, 3].map((number) => journalOf(`state-replica-${number}`)));
    await redoubt("down");
    const file = join(scratch.data, "degraded.backup");
    await shellIn(namespace, "rm -r $JOURNAL/*", { JOURNAL: journals[0] as string });
    await expectRefusal(["backup", file], "state-replica-1: nodes/");
    expect((await redoubt("backup", file, "--allow-degraded")).warnings).toEqual([
      expect.stringContaining("state-replica-1"),
    ]);
    for (const JOURNAL of journals) await shellIn(namespace, "rm -rf $JOURNAL/*", { JOURNAL });
    cluster.spawn(["up", "--detach"]);
    const status = await soon("three replicas without data", async () => {
      const seen = await cluster.status();
      const lost = seen.servers.filter(({ role, state }) => role === "lost its data" && state === "starting");
      return lost.length === 3 && seen;
    });
    expect(status.degrees["state-replica"]).toMatchObject({ live: 0, faultsToleratedNow: 0 });
    expect((await attempt("status", "--check")).code).toBe(1);
    await expectRefusal(["backup", `${file}.2`, "--allow-degraded"], "only 0 of 3 state-replica journals are complete");
    // The backup of the stopped cluster is audited now.
    expect(await audited("backup.create")).toContainEqual(
      expect.objectContaining({ subject: file, outcome: "succeeded" }),
    );
    await redoubt("down");
    cluster.data = await prepare({ name: "plain", script: ":" });
    await redoubt("restore", file, "--allow-revoked-credentials");
    await up();
    await expectExactState();
    await soon("three replicas up", async () => (await cluster.status()).degrees["state-replica"].live === 3);
    expect(await audited("backup.restore")).toContainEqual(expect.objectContaining({ subject: file }));
  });
});
