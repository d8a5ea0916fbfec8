import { EventEmitter, once } from "node:events";
import { OUTBOX_PRINCIPAL } from "@redoubt/shared";
import { afterEach, describe, expect, test, vi } from "vitest";
import { Approvals } from "../../quarantine/approvals/approvals.ts";
import type { Actor } from "../../api/actor.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import type { RepairsParts } from "./repairs.ts";
import { ADMIN, TestRepairs } from "./testing/test-repairs.test-support.ts";

const APPROVER: Actor = { name: "bob", role: "approver", via: "console" };
const ORDER = { id: 1, reason: "test", includeLater: false, sendNewEffects: false };

/** Accounts a and b with 10 each, and an attack that gives a 100 more. */
async function attacked(overrides?: (own: RepairsParts) => Partial<RepairsParts>) {
  const run = new TestRepairs(overrides);
  const send = (operation: string, input: unknown, principal = "client") =>
    run.cluster.send({ key: String(run.cluster.changes.length), principal, operation, input });
  for (const id of ["a", "b"]) await send("open", { id });
  const attack = await send("mint", { to: "a", amount: 100 }, "attacker");
  return { run, send, attack, balances: () => run.cluster.values("account/") };
}

/** A repair of three parts. */
async function planLarge(overrides?: (own: RepairsParts) => Partial<RepairsParts>) {
  const { run, send } = await attacked(overrides);
  const [before, opened] = [run.cluster.objects(), []] as [unknown, Awaited<ReturnType<typeof send>>[]];
  for (let id = 0; id < 600; id++) opened.push(await send("open", { id: `n${id}` }));
  await run.plan(opened);
  return { run, repaired: before, recorded: run.cluster.objects() };
}

/** Calls `act` in place of the second part. */
const atSecondPart =
  (act: (send: () => ReturnType<RepairsParts["request"]>) => ReturnType<RepairsParts["request"]>) =>
  (own: RepairsParts) => {
    let calls = 0;
    const request: RepairsParts["request"] = (call) =>
      ++calls === 2 ? act(() => own.request(call)) : own.request(call);
    return { request };
  };

type Writes = readonly { object: string; before: string | null; after: string }[];

/** Re-executions make other writes, as those of another version would. */
const rewriting =
  (change: (writes: Writes) => Writes) =>
  ({ ports }: RepairsParts) => {
    const replay: typeof ports.replay = async (request) => {
      const outcome = await ports.replay(request);
      return outcome.kind === "passed" && outcome.result
        ? { ...outcome, result: { ...outcome.result, writes: change(outcome.result.writes) } }
        : outcome;
    };
    return { ports: { ...ports, replay } };
  };

afterEach(() => void vi.useRealTimers());

describe("a plan", () => {
  test("shows outcomes, dependencies, callers and values, and changes nothing", async () => {
    const { run, send, attack, balances } = await attacked();
    const spent = await send("pay", { from: "a", to: "b", amount: 50 });
    await send("pay", { from: "b", to: "a", amount: 1 }, "other");
    const plan = await run.plan([attack]);
    expect(
      plan.requests.map(({ description, dependsOn }) => [description, dependsOn.map((edge) => edge.requestId)]),
    ).toEqual([
      ["selected", []],
      ["now refused: Not possible", [attack?.requestId]],
      ["still succeeds, with another reply", [spent?.requestId]],
    ]);
    expect(plan.callers.map(({ principal }) => principal)).toEqual(["attacker", "client", "other"]);
    const { objects } = await run.repairs.values({ id: 1, offset: 0, limit: 1, unmask: false });
    expect(objects).toEqual([
      { object: "account/a", change: "changed", fields: [{ field: "/balance", before: "61", after: "11" }] },
    ]);
    expect(balances()).toEqual([{ balance: 61 }, { balance: 59 }]);
  });

  test.each([
    [false, 110],
    [true, 70],
  ])("runs a refused request only if asked to (%s), and a later repair keeps that", async (runRefused, balance) => {
    const { run, send, balances } = await attacked();
    const other = await send("open", { id: "c" });
    const theft = await send("pay", { from: "a", to: "b", amount: 110 });
    await send("pay", { from: "a", to: "b", amount: 40 });
    run.options = { runRefused };
    await run.apply(await run.plan([theft]));
    expect(balances()[0]).toEqual({ balance });
    run.options = {};
    await run.apply(await run.plan([other]));
    expect(balances()).toEqual([{ balance }, { balance: 120 - balance }]);
  });

  test("can redo a request on a fixed version, which a later repair keeps and an undo reverts", async () => {
    const fixed = rewriting((writes) =>
      writes.map((write) => ({ ...write, after: write.after.replace("110", "109") })),
    );
    const { run, send, attack, balances } = await attacked(fixed);
    const other = await send("mint", { to: "b", amount: 1 });
    run.options = { redo: true };
    expect((await run.apply(await run.plan([attack]))).counts).toMatchObject({ removed: 0, reexecuted: 1 });
    run.options = {};
    await run.apply(await run.plan([other]));
    expect(balances()).toEqual([{ balance: 109 }, { balance: 10 }]);
    await run.apply(await run.undo(1));
    expect(balances()).toEqual([{ balance: 110 }, { balance: 10 }]);
  });

  test("that redoes requests leaves the refused ones among them refused", async () => {
    const { run, send, balances } = await attacked();
    const theft = await send("pay", { from: "a", to: "b", amount: 110 });
    const refused = await send("pay", { from: "a", to: "b", amount: 40 });
    await run.apply(await run.plan([theft]));
    run.options = { redo: true };
    expect((await run.apply(await run.plan([refused]))).state).toBe("applied");
    expect(balances()).toEqual([{ balance: 110 }, { balance: 10 }]);
  });

  test("leaves a request alone that only shares an index page", async () => {
    const { run, send } = await attacked();
    const attack = await send("offer", { id: "1", name: "p", owner: "a", price: 1 });
    const unrelated = await send("offer", { id: "2", name: "q", owner: "b", price: 1 });
    const pages = (change: typeof attack) =>
      change?.writes.map(({ object }) => object).filter((object) => object.startsWith("$index/"));
    expect(pages(unrelated)).toEqual(pages(attack));
    expect((await run.plan([attack])).counts).toMatchObject({ examined: 2, removed: 1, reexecuted: 0 });
  });

  test("does not believe a server that fails a request, and avoids it afterwards", async () => {
    let lies = 0;
    const { run, send, attack } = await attacked(({ ports }) => ({
      ports: {
        ...ports,
        replay: async (request) => {
          if (request.past?.avoid.includes("liar")) return ports.replay(request);
          lies++;
          return { kind: "threw", check: "thrown", detail: "", server: "liar", incarnation: "", testers: [], ms: 0 };
        },
      },
    }));
    for (const amount of [1, 2]) await send("pay", { from: "a", to: "b", amount });
    expect((await run.plan([attack])).counts).toMatchObject({ reexecuted: 2, conflicts: 0 });
    expect(lies).toBe(1);
  });

  test("with a conflict is applied only if it drops conflicts", async () => {
    const { run, send } = await attacked();
    for (const [id, name] of ["1p", "2q"]) await send("offer", { id, name, owner: "a", price: 1 });
    const attack = await send("rename", { id: "1", name: "r" });
    await send("rename", { id: "2", name: "p" });
    await expect(run.apply(await run.plan([attack]))).rejects.toThrow("1 of the re-executed requests fail");
    await run.apply(await run.plan([attack], true));
    expect(run.cluster.values("item/")).toMatchObject([{ name: "p" }, { name: "q" }]);
  });

  test("keeps no values beyond the retention horizon", async () => {
    const { run, attack } = await attacked();
    await run.apply(await run.plan([attack]));
    await run.undo(1);
    await run.store?.eraseBefore(0);
    expect((await run.repairs.show(1, 10)).objects).toHaveLength(1);
    await run.store?.eraseBefore(Number.POSITIVE_INFINITY);
    expect(await run.repairs.show(1, 10)).toMatchObject({ state: "applied", objects: [], counts: { objects: 1 } });
    expect(await run.repairs.show(2, 10)).toMatchObject({ state: "cancelled", objects: [] });
  });

  test("keeps no values of an erased object", async () => {
    const { run, attack } = await attacked();
    await run.apply(await run.plan([attack]));
    const [{ object } = { object: "" }] = (await run.repairs.show(1, 10)).objects;
    expect(await run.store?.mentioning(new Set([`${object}0`]))).toEqual([]);
    await run.store?.erasePlans(await run.store.mentioning(new Set([object])));
    expect(await run.repairs.show(1, 10)).toMatchObject({ state: "applied", objects: [] });
  });

  test("is refused once another repair has been written", async () => {
    const { run, attack } = await attacked();
    const stale = await run.plan([attack]);
    await run.apply(await run.plan([attack]));
    expect(await run.apply(stale)).toMatchObject({
      state: "planned",
      notice: expect.stringContaining("Repair 2 was written"),
    });
    expect(run.pausedFor).toBeUndefined();
  });
});

describe("effects", () => {
  const fatesOf = ({ effects }: { effects: { name: string; fate: string }[] }) =>
    effects.map(({ name, fate }) => `${name} ${fate}`).sort();

  test("of a removed request are dropped, listed as delivered, or reverted", async () => {
    const { run, send, balances } = await attacked();
    const delivered = await send("donate", { from: "a" });
    await run.cluster.deliver();
    const plan = await run.plan([delivered, await send("donate", { from: "b" })]);
    expect(fatesOf(plan)).toEqual(["bonus dropped", "bonus reverted", "receipt delivered", "receipt dropped"]);
    await run.apply(plan);
    expect([balances(), run.cluster.values("$outbox/")]).toEqual([[{ balance: 110 }, { balance: 10 }], []]);
  });

  test.each([false, true])("that a re-execution changes are sent only on request (%s)", async (sendNewEffects) => {
    const { run, send, attack } = await attacked();
    await send("donate", { from: "a" });
    const plan = await run.plan([attack]);
    expect(fatesOf(plan)).toEqual(["receipt dropped", "receipt new"]);
    await run.apply(plan, { sendNewEffects });
    const receipts = sendNewEffects ? [{ payload: { amount: 10 } }] : [];
    expect(run.cluster.values("$effect/")).toEqual([{ payload: { amount: 1, to: "a" } }, ...receipts]);
  });

  test("are not sent again if only their position changes", async () => {
    const { run, send, attack } = await attacked(
      rewriting((writes) => {
        const ids = writes.flatMap(({ object }) => (object.startsWith("$effect/") ? [object.slice(8)] : []));
        return JSON.parse(JSON.stringify(writes).replace(/[0-9a-f]{32}/g, (id) => ids[1 - ids.indexOf(id)] ?? id));
      }),
    );
    await send("donate", { from: "a" });
    await run.cluster.deliver();
    expect(fatesOf(await run.plan([attack]))).toEqual(["receipt delivered", "receipt new"]);
  });

  test("with a corrected payload get a new key, and a later repair does not send them again", async () => {
    const { run, send, attack } = await attacked();
    const other = await send("mint", { to: "b", amount: 1 });
    await send("donate", { from: "a" });
    const [spent] = run.cluster.values("$outbox/") as [{ id: string }];
    await run.cluster.deliver();
    await run.apply(await run.plan([attack]), { sendNewEffects: true });
    expect(run.cluster.values("$outbox/")).toMatchObject([
      { name: "receipt", id: expect.not.stringMatching(spent.id) },
    ]);
    await run.cluster.deliver();
    await run.apply(await run.plan([other]), { sendNewEffects: true });
    expect(run.cluster.values("$outbox/")).toEqual([]);
  });

  test("that were attempted are not called undelivered, and need another review", async () => {
    const { run, send } = await attacked();
    const plan = await run.plan([await send("donate", { from: "a" })]);
    const [{ id }] = run.cluster.values("$outbox/") as [{ id: string }];
    const update = [{ id, state: "pending", due: 2_000, attempts: 1, error: "504", closedKeys: 0 }];
    await send("$outbox-record", { remove: [], update, nonce: "" }, OUTBOX_PRINCIPAL);
    const stopped = await run.apply(plan);
    expect([stopped.state, fatesOf(stopped)]).toEqual(["planned", ["bonus dropped", "receipt attempted"]]);
  });
});

describe("applying", () => {
  test("stops for a review if a later request gets another outcome", async () => {
    const { run, send, attack, balances } = await attacked();
    const plan = await run.plan([attack]);
    await send("pay", { from: "a", to: "b", amount: 50 });
    expect(await run.apply(plan)).toMatchObject({ state: "planned", revision: 2, counts: { changedOutcomes: 1 } });
    await expect(run.repairs.apply({ ...ORDER, revision: 1 }, ADMIN)).rejects.toThrow("has changed since it was shown");
    expect((await run.apply(plan)).state).toBe("applied");
    expect(balances()).toEqual([{ balance: 10 }, { balance: 10 }]);
  });

  test("needs another person under the two-person rule", async () => {
    const { run, attack, balances } = await attacked(() => ({ needsTwoPersons: () => true }));
    const plan = await run.plan([attack]);
    await expect(run.repairs.approve(1, "test", APPROVER)).rejects.toThrow("no administrator is asking");
    expect((await run.apply(plan)).state).toBe("awaiting-approval");
    await expect(run.repairs.approve(1, "test", { ...APPROVER, name: ADMIN.name })).rejects.toThrow("another person");
    expect(balances()[0]).toEqual({ balance: 110 });
    expect((await run.outcomeOf(run.repairs.approve(1, "test", APPROVER))).state).toBe("applied");
  });

  test("shows its options in the inbox, and is a plan again once it is declined", async () => {
    const { run, attack } = await attacked(() => ({ needsTwoPersons: () => true }));
    const { id } = await run.plan([attack]);
    await run.repairs.apply({ id, reason: "theft", includeLater: true, sendNewEffects: false }, ADMIN);
    const approvals = new Approvals({
      repairs: run.repairs,
      erasures: { awaitingApproval: [] } as never,
      quarantine: { asks: { list: async () => [] } } as never,
    });
    const [asked] = await approvals.all();
    expect(asked?.details.at(-1)).toContain("Includes later requests");
    const order = { approvalId: asked?.approvalId ?? "", reason: "too broad" };
    await approvals.answer("declined", order, APPROVER);
    expect(run.repairs.list()).toMatchObject([{ state: "planned", requested: null }]);
    await expect(approvals.answer("approved", order, APPROVER)).rejects.toThrow("nothing with this ID");
  });

  test("resumes after a crash, with requests paused from the start", async () => {
    const { run, repaired } = await planLarge(
      atSecondPart(async (send) => {
        run.repairs.jobs.close();
        return send();
      }),
    );
    expect((await run.apply({ id: 1 })).state).toBe("applying");
    expect(run.pausedFor).toBe(1);
    const next = run.restart();
    expect(run.pausedFor).toBe(1);
    await run.idle();
    expect([next.list()[0]?.state, run.pausedFor, run.cluster.objects()]).toEqual(["applied", undefined, repaired]);
  });

  test("is abandoned with an alert if a restore has lost its parts, and can be undone", async () => {
    const { run, recorded } = await planLarge(
      atSecondPart(async (send) => {
        run.repairs.jobs.close();
        return send();
      }),
    );
    const backup = await run.store?.planned(1);
    await run.apply({ id: 1 });
    if (backup) await run.store?.setDocument(1, backup);
    run.restart();
    await run.idle();
    expect([run.repairs.list()[0]?.state, run.pausedFor, run.incidents.size]).toEqual(["abandoned", undefined, 1]);
    await run.apply(await run.undo(1));
    expect(run.cluster.objects()).toEqual(recorded);
  });

  test("is rolled back with an alert if a part is refused", async () => {
    const { run, recorded } = await planLarge(
      atSecondPart(async () => ({ status: 500, bodyText: '{"title":"Broken"}', outcome: "closed" })),
    );
    expect(await run.apply({ id: 1 })).toMatchObject({ state: "failed", notice: "500 Broken" });
    expect([run.pausedFor, run.cluster.objects()]).toEqual([undefined, recorded]);
    expect(run.incidents.get("repair:1")?.title).toBe("Repair 1 failed and was rolled back");
  });

  test("is rolled back if an administrator cancels it", async () => {
    const order = { id: 1, reason: "test", force: false };
    const { run, recorded } = await planLarge(
      atSecondPart(async (send) => {
        await expect(run.repairs.cancel(order, APPROVER)).rejects.toThrow("Only an administrator");
        await run.repairs.cancel(order, ADMIN);
        return send();
      }),
    );
    expect((await run.apply({ id: 1 })).state).toBe("cancelled");
    expect([run.pausedFor, run.cluster.objects()]).toEqual([undefined, recorded]);
  });

  test("raises an alert when it is stuck, and can be abandoned and undone", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    const { run, recorded } = await planLarge(
      atSecondPart(async () => {
        vi.advanceTimersByTime(20_000);
        expect(run.incidents.get("repair:1")?.title).toContain("stuck");
        await run.repairs.cancel({ id: 1, reason: "test", force: true }, ADMIN);
        expect(run.pausedFor).toBeUndefined();
        return { status: 200, bodyText: "{}", outcome: "replied" };
      }),
    );
    expect((await run.apply({ id: 1 })).state).toBe("abandoned");
    expect(run.cluster.objects()).not.toEqual(recorded);
    await run.apply(await run.undo(1));
    expect([run.cluster.objects(), run.incidents.size]).toEqual([recorded, 0]);
  });
});

test("the next order is accepted as soon as a repair is shown as ended, while that is still being stored", async () => {
  const database = new EventEmitter();
  const { run, attack } = await attacked(({ store }) => {
    const update = store.update.bind(store);
    store.update = async (record, changes) => {
      await update(record, changes);
      if (database.emit(record.state)) await once(database, "stored");
    };
    // The database answers only once somebody waits for the job.
    const untilJobEnds = async (_ms: number, signal: AbortSignal) => {
      database.emit("stored");
      await once(signal, "abort");
    };
    return { jobs: new TestJobs(undefined, { sleep: untilJobEnds }) };
  });
  const { repairs } = run;
  const shown = async (started: Promise<unknown>, state: string) => {
    await started;
    void run.idle();
    await once(database, state);
    expect(repairs.jobs.running).toHaveLength(1);
  };
  await run.plan([attack]);
  await shown(repairs.apply(ORDER, ADMIN), "applied");
  await shown(repairs.undo(1, { dropConflicts: false }, ADMIN), "planned");
  await shown(repairs.apply({ ...ORDER, id: 2 }, ADMIN), "applied");
  expect(await run.plan([attack])).toMatchObject({ id: 3, state: "planned" });
});

test("an approval does not cover options that were asked for while it waited", async () => {
  const { run, attack } = await attacked(() => ({ needsTwoPersons: () => true }));
  await run.apply(await run.plan([attack]));
  const again = run.repairs.apply({ ...ORDER, sendNewEffects: true }, ADMIN);
  await expect(run.repairs.approve(1, "test", APPROVER)).rejects.toThrow("asked for again");
  expect(await again).toMatchObject({ state: "awaiting-approval" });
});
