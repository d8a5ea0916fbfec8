/** A job of each kind that works on the application's data, with the result that it must have. */
import { writeFileSync } from "node:fs";
import { withLocalIndexes } from "@redoubt/application/internal";
import type { ManagerStore } from "@redoubt/database";
import { expect } from "vitest";
import { z } from "zod";
import { ownProcessIdentity } from "../../../adapters/supervisor/process-identity.ts";
import { type RunRecord, writeRunRecord } from "../../../archive/backup-records.ts";
import { Accounts } from "../../application/data-export/accounts.test-support.ts";
import { Verifications } from "../../application/data-export/verifications.ts";
import { Clinic, DAY_MS } from "../../application/erasure/clinic.test-support.ts";
import { HistoryChecks } from "../../application/history/checks.ts";
import { StoredHistory } from "../../application/history/stored-history.test-support.ts";
import { RepairStore } from "../../application/repairs/repair-store.ts";
import { contract } from "../../application/repairs/testing/market.test-support.ts";
import { TestRepairs } from "../../application/repairs/testing/test-repairs.test-support.ts";
import { IndexBuilds } from "../../application/versions/index-builds.ts";
import { ReviewJobs } from "../../quarantine/review/review-jobs.ts";
import type { Boot } from "../../testing/interruptions.test-support.ts";
import { Backups } from "../backups/backups.ts";
import { ada, audit } from "./server-jobs.test-support.ts";

/**
 * @param since what an upgrade from 0.4.0 has left: pages that are stored for local indexes, or a build whose version needs
 * the pages of an index that is local in the active one
 */
export function indexBuild(since?: "stored pages" | "outdated plan"): Boot {
  const [settings, handled, orders] = [new Map<string, unknown>(), new Set<string>(), { regulator: 0, recorded: 0 }];
  const store = { settings: { set: (key: string, value: unknown) => void settings.set(key, structuredClone(value)) } };
  const answer = ({ prefix, since }: { prefix: string; since: number }) => {
    return { count: 1, markerVersion: 1, slot: 1, objects: since === 0 ? [`${prefix}1`] : [] };
  };
  const call = ({ input }: { input: Record<string, string[]> }) => {
    const names = Object.values(input).flat();
    for (const name of names) handled.add(`${name} under ${orders.regulator}`);
    return { status: 200, bodyText: JSON.stringify({ serial: 1, done: names.length, conflicts: [] }) };
  };
  return async ({ jobs, database, outside, send }) => {
    const state = { askAny: (query: never) => outside(() => answer(query)) };
    const parts = { jobs, state, database: database(store), request: (sent: never) => outside(() => call(sent)) };
    const publish = () => send(() => Object.assign(orders, { regulator: builds.proposed?.order ?? orders.regulator }));
    const builds: IndexBuilds = new IndexBuilds({ ...parts, folder: "" } as never, {
      order: () => orders.recorded,
      status: () => ({ order: orders.regulator }) as never,
      notLoadedOn: () => [],
      publish,
      contractOf: (hash) => (hash === "active" ? withLocalIndexes({ ...contract, operations: {} }) : contract),
      deployed: () => (since === "outdated plan" ? ["active"] : []),
      pageRemover: async () => (since === "stored pages" ? { builder: "remover", prefixes: ["$index/a/"] } : undefined),
      commit: () => outside(() => void Object.assign(orders, { recorded: 1 })),
    });
    builds.open({ settings });
    if (since === "stored pages")
      return { start: () => undefined, check: () => expect([...handled]).toEqual(["$index/a/1 under 0"]) };
    const choice = { order: 1, current: "new", trialRequests: 0 };
    const scope = { scanned: ["a/", "b/"], obsolete: ["$index/old/"], abandoned: ["$index/new/"] };
    const names = { by: "ada", source: "new", builder: "builder", builds: [], drops: [] };
    return {
      start: () => builds.start({ ...names, action: "deployed", startedAt: 1, version: 2, choice, scope }),
      check() {
        if (since === "outdated plan")
          return void expect([...handled, orders.recorded]).toEqual(["$index/new/1 under 0", 0]);
        expect([...handled]).toEqual(["a/1 under 0", "b/1 under 0", "$index/old/1 under 1"]);
        expect([orders.recorded, builds.describe()]).toMatchObject([1, { state: "done", isCleaning: false }]);
      },
    };
  };
}

/** @param stage `restored`: the next manager also gets the database from before the repair was applied */
export async function repair(stage: "plan" | "apply" | "restored"): Promise<Boot> {
  const run = new TestRepairs();
  const open = (id: string) => run.cluster.send({ key: id, principal: "client", operation: "open", input: { id } });
  await open("honest");
  const repaired = run.cluster.objects();
  await run.plan([await open("a"), await open("b")]);
  const [recorded, backup] = [run.cluster.objects(), new Map(run.settings)];
  return async ({ jobs, outside, database }) => {
    if (stage === "restored") for (const [key, value] of backup) run.settings.set(key, value);
    const store = new RepairStore(database(run.tables));
    const repairs = run.restart((own) => ({ jobs, store, request: (call) => outside(() => own.request(call)) }));
    const order = { id: 1, reason: "test", includeLater: false, sendNewEffects: false };
    return {
      start: () =>
        stage === "plan" ? repairs.plan({ check: "" }, { dropConflicts: false }, ada) : repairs.apply(order, ada),
      check() {
        const state = repairs.list()[0]?.state;
        const allowed = {
          plan: ["planned", "failed"],
          apply: ["applied"],
          restored: ["planned", "abandoned", "applied"],
        };
        expect(allowed[stage]).toContain(state);
        expect(run.pausedFor).toBeUndefined();
        if (state === "abandoned") expect(run.incidents.get("repair:1")?.title).toContain("abandoned");
        else expect(run.cluster.objects()).toEqual(state === "applied" ? repaired : recorded);
      },
    };
  };
}

export function erasure(store: ManagerStore, isScheduled: boolean): Boot {
  const clinic = new Clinic(store);
  clinic.register("a");
  clinic.leave("a");
  if (isScheduled) clinic.now += 31 * DAY_MS;
  return async ({ jobs, outside }) => {
    // Being killed at a read of the database is like being killed at the next write.
    const killable = <Table extends object>(table: Table): Table =>
      new Proxy(table, {
        get(target, name: string) {
          const call = (...args: unknown[]) => Reflect.apply(Reflect.get(target, name) as () => unknown, target, args);
          return /^(add|update|leaveOut|finish|record)$/.test(name)
            ? (...args: unknown[]) => outside(() => call(...args))
            : call;
        },
      });
    const tables = { ...store, erasures: killable(store.erasures), deletions: killable(store.deletions) };
    const erasures = await clinic.open({ jobs, database: { answering: (work) => work(tables) } }, outside);
    return {
      start: () => isScheduled || erasures.run({ selection: { users: ["a"] }, reason: "on request" }, ada),
      async check() {
        expect(clinic.erased).toEqual(["$credential/a 1", "user/a 1"]);
        expect(await erasures.list({ limit: 9 })).toMatchObject([{ state: "done", receipt: { versions: 2 } }]);
        expect([await store.deletions.count(), clinic.audited[0]?.action]).toEqual([0, "erasures.finish"]);
      },
    };
  };
}

/** The test replaces the judge with one that fails every change. */
export function historyCheck(): Boot {
  const stored = new StoredHistory();
  for (const operation of ["genesis", "pay", "pay"]) stored.add([{ operation }]);
  const applications = {
    current: "a",
    deployed: ["a"],
    bundle: () => ({ contract }),
  };
  let checked: unknown;
  const set = (_key: string, hash: string): void => {
    checked = hash;
  };
  return async ({ jobs, outside, database }) => {
    const parts = { jobs, applications, history: stored.reader, database: database({ settings: { set } }) };
    const checks = new HistoryChecks({ ...parts, removed: () => outside(() => new Set()) } as never);
    checks.jobs.open();
    return {
      start: () => checks.start({}, ada),
      check: () =>
        expect([checked, jobs.of()[0]?.stored.detail]).toEqual([
          "a",
          "2 changes checked (100 %): 2 failed, 0 not judged",
        ]),
    };
  };
}

export function indexVerification(bundles: string): Boot {
  const accounts = new Accounts(bundles);
  const { hash, contract } = accounts.version({ schema: z.strictObject({ iban: z.string() }), unique: [["iban"]] });
  for (let id = 0; id < 600; id++) accounts.write(contract, `account/${id}`, `{"iban":"DE${id}"}`);
  accounts.stored.set("account/7", '{"iban":"DE8"}');
  const applications = { current: hash, contractOf: () => contract };
  return async ({ jobs, outside }) => {
    const pagesAt: typeof accounts.history.pagesAt = async function* (...asked) {
      for await (const page of accounts.history.pagesAt(...asked)) yield outside(() => page);
    };
    const parts = { jobs, applications, bundles, history: { ...accounts.history, pagesAt } };
    const verifications = new Verifications({ ...parts, isDeploying: () => false, hasTraffic: () => true } as never);
    verifications.jobs.open();
    return {
      start: () => verifications.start(undefined, ada),
      check: () => expect(jobs.of()[0]?.stored.detail).toMatch(/^1 of 1 differ/),
    };
  };
}

export function release(): Boot {
  const row = { results: [] as { outcome: string }[] };
  const reviewJobs = {
    add: (job: object, results: object[]) =>
      Object.assign(row, job, { results: results.map((each, position) => ({ ...each, position })) }),
    get: () => row,
    unfinished: () => (row.results.some(({ outcome }) => outcome === "waiting") ? [row] : []),
    finish: ({ position }: { position: number }, ending: object) => Object.assign(row.results[position] ?? {}, ending),
  };
  const pending = new Set(["1", "2"]);
  const effects = {
    requestIds: [...pending],
    runs: [...pending].map((id) => ({ requestId: id, runsAs: id })),
    skipped: [],
  };
  return async ({ jobs, outside, database }) => {
    const readLog = (log: string, _limit: number, id: string) =>
      outside(() => ({ entries: log === "L2" || pending.delete(id) ? [{ status: 200 }] : [] }));
    const store = { reviewJobs, quarantine: { getAll: () => [] } };
    const reviews = new ReviewJobs({ jobs, database: database(store), regulator: { readLog } } as never);
    await reviews.open();
    return {
      start: () => reviews.start("release", "ada", effects as never),
      check: () => expect(row.results.map(({ outcome }) => outcome)).toEqual(["replied", "replied"]),
    };
  };
}

export function backup(data: string, isVerified = false): Boot {
  const at = new Date(1e12).toISOString();
  const result = { endedAt: at, error: null, moment: at, bytes: 1, warnings: [] };
  /** What the backup's process has yet to write, one record each second. */
  const records: RunRecord[] = [];
  const advance = () => records.splice(0, 1).map((record) => writeRunRecord(data, record));
  const runProcess = ({ file, requested: { id } }: { file: string; requested: { id: string } }) => {
    const about = { action: "backup.create", isScheduled: false, isEncrypted: false, user: "", startedAt: at } as const;
    const record = { ...about, id, file, process: ownProcessIdentity() };
    writeFileSync(file, "1");
    records.push(record, record, { ...record, result });
    advance();
    return new Promise(() => undefined);
  };
  return async ({ jobs, outside }) => {
    const parts = { data, jobs, cluster: { name: "a" }, incidents: { close: () => undefined }, mayStart: () => true };
    const backups = new Backups({ ...parts, runProcess, runVerification: () => outside(() => null) } as never);
    backups.start({ append: () => outside(audit.append) });
    jobs.clock.repeat(advance, 1_000, new AbortController().signal);
    return {
      async start() {
        backups.startNow(ada);
        while (isVerified && backups.isRunning) await jobs.step();
        if (isVerified) await backups.verify(backups.show().lastGood?.id ?? "", ada);
      },
      check: () =>
        expect(backups.show().history).toMatchObject([
          { error: null, ...(isVerified && { verification: { error: null } }) },
        ]),
    };
  };
}
