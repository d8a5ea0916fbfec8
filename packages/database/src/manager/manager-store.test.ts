import { describe, expect, test } from "vitest";
import { at, later, useTwoManagers } from "../testing/two-managers.test-support.ts";
import type { NewQuarantinedRequest } from "./quarantine.ts";
import type { ManagerStore } from "./store.ts";

const managers = useTwoManagers();

const request = (requestId: string, fields: Partial<NewQuarantinedRequest> = {}): NewQuarantinedRequest => ({
  requestId,
  attempt: 1,
  operation: "import-statement",
  title: "Import a statement for customer 7",
  client: "client-2",
  host: "127.9.0.7",
  reason: "acceptance-test",
  check: "onlyChanges",
  class: "malformed",
  severity: "low",
  detail: { changed: ["account/1"] },
  payload: new TextEncoder().encode('{"customer":7}'),
  at,
  held: false,
  expiresAt: null,
  signatureId: null,
  finding: "attack",
  ...fields,
});

const add = (...fields: Parameters<typeof request>) => managers.store.quarantine.addAll([request(...fields)]);

describe("quarantine", () => {
  test("of two users who decide the same request, one succeeds and the other learns who did", async () => {
    const requestId = "a1".repeat(32);
    await add(requestId);
    const decide = (each: ManagerStore, decidedBy: string) =>
      each.quarantine.transition(requestId, ["new", "claimed"], { to: "released", decidedBy, decidedAt: later(5) });
    const outcomes = await Promise.all([decide(managers.store, "ada"), decide(managers.other, "ben")]);
    const [winner, loser] = outcomes[0]?.ok ? outcomes : [...outcomes].reverse();
    expect(winner).toMatchObject({ ok: true, value: { state: "released", decidedAt: later(5) } });
    expect(loser).toMatchObject({ ok: false, error: { code: "conflict", current: { state: "released" } } });
    expect(await managers.store.quarantine.transition("b2".repeat(32), ["new"], { to: "claimed" })).toEqual({
      ok: false,
      error: { code: "not-found" },
    });
  });

  test("a request is added once, and its payload cannot prevent that", async () => {
    const requestId = "c3".repeat(32);
    const hostile = {
      operation: "nul\0",
      title: "\uD800 half",
      detail: { "k\0": ["\0", { deep: "\uDC00" }], __proto__: 1 },
    };
    expect(await managers.store.quarantine.addAll([request(requestId, hostile)])).toEqual([]);
    expect(await managers.store.quarantine.addAll([request(requestId, { operation: "other" })])).toHaveLength(1);
    const row = await managers.store.quarantine.get(requestId);
    expect(row).toMatchObject({
      operation: "nul\uFFFD",
      title: "\uFFFD half",
      detail: { "k\uFFFD": ["\uFFFD", { deep: "\uFFFD" }] },
    });
    expect(row).not.toHaveProperty("payload");
    expect(new TextDecoder().decode((await managers.store.quarantine.payload(requestId)) ?? undefined)).toBe(
      '{"customer":7}',
    );
  });

  test("filters, totals and counts agree; unqualified requests are kept apart", async () => {
    await add("d4".repeat(32), { host: "127.9.0.8", at: later(10) });
    await add("d5".repeat(32), { host: "127.9.0.8", at: later(20), reason: "leak" });
    for (const [index, digit] of ["e", "f"].entries()) {
      await add(digit.repeat(64), { class: "unqualified", at: later(index) });
    }
    const found = await managers.store.quarantine.list({ host: "127.9.0.8", limit: 1 });
    expect(found.items.map(({ requestId }) => requestId)).toEqual(["d5".repeat(32)]);
    expect(found.total).toBe(2);
    const next = await managers.store.quarantine.list({ host: "127.9.0.8", limit: 1, before: later(20) });
    expect(next.items.map(({ requestId }) => requestId)).toEqual(["d4".repeat(32)]);
    const leaks = await managers.store.quarantine.list({
      host: "127.9.0.8",
      reasons: ["leak"],
      states: ["new"],
      limit: 9,
    });
    expect(leaks.total).toBe(1);
    expect(await managers.store.quarantine.counts("unqualified")).toEqual({ new: 2 });
    expect(
      (await managers.store.quarantine.list({ class: "unqualified", limit: 9 })).items.map(
        ({ requestId }) => requestId,
      ),
    ).toEqual(["f".repeat(64), "e".repeat(64)]);
  });

  test("notes are stored with a request, with their author", async () => {
    await add("a6".repeat(32));
    expect(await managers.store.quarantine.addNote("a6".repeat(32), { at, by: "ada", text: "looks odd" })).toBe(true);
    expect((await managers.store.quarantine.get("a6".repeat(32)))?.notes).toEqual([
      { at: at.toISOString(), by: "ada", text: "looks odd" },
    ]);
  });
});

describe("degrees", () => {
  const decision = (wanted: number, decidedBy: string) =>
    ({ wanted, faults: null, deciderKind: "person", decidedBy, at }) as const;

  test("of two changes based on the same version, the second gets the first one's decision", async () => {
    const first = await managers.store.degrees.ensure("execution-server", {
      ...decision(3, "default"),
      deciderKind: "policy",
    });
    expect(first).toMatchObject({ wanted: 3, version: 1 });
    expect(await managers.other.degrees.ensure("execution-server", decision(9, "late"))).toEqual(first);
    expect(await managers.store.degrees.change("execution-server", 1, decision(5, "ada"))).toMatchObject({
      ok: true,
      value: { wanted: 5, version: 2 },
    });
    expect(await managers.other.degrees.change("execution-server", 1, decision(4, "ben"))).toMatchObject({
      ok: false,
      error: { code: "conflict", current: { wanted: 5, decidedBy: "ada", version: 2 } },
    });
    expect(await managers.store.degrees.change("no-such", 1, decision(1, "ada"))).toEqual({
      ok: false,
      error: { code: "not-found" },
    });
  });

  test("only one of two callers who apply a plan starts it", async () => {
    const plan = {
      id: "plan-1",
      component: "execution-server",
      fromCount: 3,
      toCount: 5,
      faults: null,
      degreeVersion: 2,
    };
    const made = {
      steps: [{ action: "start" }],
      verdicts: {},
      requestedBy: "ada",
      createdAt: at,
      expiresAt: later(600),
    };
    await managers.store.degrees.addPlan({ ...plan, ...made });
    const planned = await managers.store.degrees.plan("plan-1");
    if (!planned) throw new Error("the plan is not there");
    const outcomes = await Promise.all([
      managers.store.degrees.apply(planned, decision(5, "ada")),
      managers.other.degrees.apply(planned, decision(5, "ben")),
    ]);
    expect(outcomes.filter(({ ok }) => ok)).toMatchObject([{ value: { id: "plan-1", state: "running" } }]);
    expect(outcomes.filter(({ ok }) => !ok)).toMatchObject([{ error: { code: "conflict", current: { version: 3 } } }]);
    expect((await managers.store.degrees.runningPlans()).map(({ id }) => id)).toEqual(["plan-1"]);
    const winner = outcomes[0]?.ok ? "ada" : "ben";
    expect(await managers.other.degrees.apply(planned, decision(5, winner))).toMatchObject({ ok: true });
    const lost = await managers.store.degrees.apply({ ...planned, degreeVersion: 3 }, decision(7, "eve")).catch(String);
    expect(lost).toMatch(/applied before/);
    expect(await managers.store.degrees.get("execution-server")).toMatchObject({ wanted: 5, version: 3 });
    await managers.store.degrees.changePlan("plan-1", ["running"], {
      state: "done",
      progress: { live: 5 },
      finishedAt: later(9),
    });
    expect(await managers.store.degrees.lastApplied("execution-server")).toMatchObject({
      state: "done",
      progress: { live: 5 },
    });
  });

  test("a new plan removes those that expired unapplied over a day ago", async () => {
    const { degrees } = managers.store;
    const day = 24 * 3_600;
    const add = (id: string, seconds: number) =>
      degrees.addPlan({
        id,
        component: "state-replica",
        fromCount: 3,
        toCount: 5,
        faults: null,
        degreeVersion: 1,
        steps: [],
        verdicts: {},
        requestedBy: "ada",
        createdAt: later(seconds),
        expiresAt: later(seconds + 600),
      });
    const ids = ["applied", "old", "recent", "new"];
    await add("applied", 0);
    await degrees.changePlan("applied", ["planned"], { state: "done", startedAt: later(1) });
    await add("old", 0);
    await add("recent", 1);
    await add("new", day + 601);
    const rows = await Promise.all(ids.map((id) => degrees.plan(id)));
    expect(rows.flatMap((row) => row?.id ?? [])).toEqual(["applied", "recent", "new"]);
  });
});

describe("incidents", () => {
  const report = (id: string, text: string, seconds: number) => ({
    id,
    key: "node-down:node-3",
    kind: "node.state",
    title: "Node node-3 is down",
    severity: "critical" as const,
    subject: "node-3",
    evidence: { text },
    text,
    at: later(seconds),
  });

  test("reports of one key at the same time open one incident; after it closed, the next opens another", async () => {
    const reports = [managers.store, managers.other, managers.store, managers.other].map((each, index) =>
      each.incidents.report(report(`i${index}`, "silent", index)),
    );
    const outcomes = await Promise.all(reports);
    expect(outcomes.filter(({ opened }) => opened)).toHaveLength(1);
    const [open] = await managers.store.incidents.list({ limit: 9, openOnly: true });
    expect(open).toMatchObject({ count: 4, state: "open" });
    expect(open?.timeline).toHaveLength(4);

    expect(await managers.store.incidents.acknowledge(open?.id ?? "", "ada", later(5))).toBe(true);
    expect(await managers.store.incidents.acknowledge(open?.id ?? "", "ben", later(6))).toBe(false);
    expect(await managers.store.incidents.close("node-down:node-3", "back after 10 s", later(10))).toMatchObject({
      state: "closed",
      closedAt: later(10),
    });
    expect(await managers.store.incidents.close("node-down:node-3", "again", later(11))).toBeNull();
    expect(await managers.store.incidents.report(report("i9", "silent again", 20))).toMatchObject({ opened: true });
    expect((await managers.store.incidents.list({ limit: 9, openOnly: false })).map(({ state }) => state)).toEqual([
      "open",
      "closed",
    ]);
  });

  test("a flood of reports is counted but stays bounded", async () => {
    const flood = Array.from({ length: 230 }, (_, index) => ({
      ...report(`f${index}`, `report ${index}`, index),
      key: "flood",
    }));
    for (const each of flood) await managers.store.incidents.report(each);
    const incident = await managers.store.incidents.close("flood", "over", later(300));
    expect(incident?.count).toBe(230);
    expect(incident?.timeline).toHaveLength(201);
  });
});

describe("clients", () => {
  const ada = { id: "c-1", name: "ada", keyHash: "1".repeat(64), roles: ["teller"], createdBy: "local", createdAt: at };

  test("name and key are unique, also against revoked clients", async () => {
    expect(await managers.store.clients.add(ada)).toMatchObject({
      ok: true,
      value: { name: "ada", roles: ["teller"] },
    });
    expect(await managers.store.clients.revoke("ada", later(1))).toBe(true);
    expect(await managers.store.clients.revoke("ada", later(2))).toBe(false);
    expect(await managers.store.clients.add({ ...ada, id: "c-2", keyHash: "2".repeat(64) })).toEqual({
      ok: false,
      error: "taken",
    });
    expect(await managers.store.clients.add({ ...ada, id: "c-3", name: "eve" })).toEqual({ ok: false, error: "taken" });
    expect(await managers.store.clients.list()).toMatchObject([{ name: "ada", revokedAt: later(1) }]);
  });
});

describe("screening", () => {
  const block = { kind: "address", value: "127.9.0.7", reason: "quarantined request", at } as const;

  test("unblocking an address lifts all its blocks, and expired ones are inactive", async () => {
    await managers.store.screening.block({ ...block, id: "b1", requestId: "1".repeat(64), expiresAt: null });
    await managers.store.screening.block({ ...block, id: "b2", requestId: "2".repeat(64), expiresAt: later(60) });
    await managers.store.screening.block({
      ...block,
      id: "b3",
      value: "127.9.0.8",
      requestId: "2".repeat(64),
      expiresAt: null,
    });
    const standing = async (now: Date) => (await managers.store.screening.activeBlocks(now)).map(({ id }) => id).sort();
    expect(await standing(at)).toEqual(["b1", "b2", "b3"]);
    expect(await standing(later(60))).toEqual(["b1", "b3"]);
    const lifted = await managers.store.screening.liftBlocks("address", "127.9.0.7", "ada", later(5));
    expect(lifted.map(({ id }) => id).sort()).toEqual(["b1", "b2"]);
    expect((await managers.store.screening.liftBlocksOf("2".repeat(64), "ada", later(6))).map(({ id }) => id)).toEqual([
      "b3",
    ]);
    expect(await standing(at)).toEqual([]);
  });

  test("a signature counts the requests it stopped, and is revoked when its source request is released", async () => {
    const requestId = "3".repeat(64);
    const signature = {
      id: "s1",
      operation: "deposit",
      pattern: { path: "amount" },
      mode: "enforce",
      requestId,
    } as const;
    await managers.store.screening.addSignature({
      ...signature,
      createdBy: "regulator",
      createdAt: at,
      expiresAt: null,
    });
    expect(await managers.store.screening.signatures()).toMatchObject([{ id: "s1", stopped: 0 }]);
    for (const digits of ["b1", "b2"]) await add(digits.repeat(32), { reason: "signature", signatureId: "s1" });
    expect(await managers.store.screening.signatures()).toMatchObject([{ id: "s1", stopped: 2 }]);
    expect((await managers.store.screening.revokeSignaturesOf(requestId, later(2))).map(({ id }) => id)).toEqual([
      "s1",
    ]);
    expect(await managers.store.screening.signatures()).toEqual([]);
  });

  test("a revoked signature is reactivated when learned again; a duplicate report changes nothing", async () => {
    const { screening } = managers.store;
    const pattern = { kind: "exact-digest" };
    const signature = {
      id: "s2",
      operation: "deposit",
      pattern,
      mode: "enforce",
      createdBy: "r",
      expiresAt: null,
    } as const;
    const [first, second] = [
      { ...signature, requestId: "4".repeat(64), createdAt: at },
      { ...signature, requestId: "5".repeat(64), createdAt: later(2) },
    ];
    expect(await screening.addSignature(first)).toBe(true);
    await screening.revokeSignaturesOf(first.requestId, later(1));
    expect(await screening.addSignature(first)).toBe(false);
    expect(await screening.signatures()).toEqual([]);
    expect(await screening.addSignature(second)).toBe(true);
    expect(await screening.addSignature(first)).toBe(false);
    expect(await screening.signatures()).toMatchObject([second]);
  });
});

describe("settings", () => {
  test("two managers that initialise a setting concurrently get the same value", async () => {
    const ensured = await Promise.all([
      managers.store.settings.ensure("cluster-name", "one", "local", at),
      managers.other.settings.ensure("cluster-name", "two", "local", at),
    ]);
    expect(ensured[0]).toBe(ensured[1]);
    await managers.store.settings.set("profile", { name: "optimized" }, "local", at);
    expect(await managers.other.settings.get("profile")).toEqual({ name: "optimized" });
    expect(await managers.store.settings.get("never-set")).toBeUndefined();
  });
});
