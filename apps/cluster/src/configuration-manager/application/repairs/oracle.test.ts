/** After a repair, the state is that of a fresh cluster which was sent only the other requests, in the same order, and without the refused ones unless the plan runs them. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { HistoryChange } from "../history/stream-types.ts";
import { type Call, MemoryCluster } from "./testing/memory-cluster.test-support.ts";
import { TestRepairs } from "./testing/test-repairs.test-support.ts";

const user = fc.constantFrom("a", "b", "c", "d");
const id = fc.constantFrom("1", "2", "3", "4", "5", "6", "7", "8");
const name = fc.constantFrom("p", "q", "r", "s", "t", "u", "v");
const amount = fc.integer({ min: 0, max: 14 });
const calling = (operation: string, weight: number, fields: Record<string, fc.Arbitrary<unknown>>) => ({
  weight,
  arbitrary: fc.record(fields).map((input) => ({ operation, input })),
});
const request = fc.oneof(
  calling("open", 1, { id: user }),
  calling("mint", 1, { to: user, amount }),
  calling("pay", 3, { from: user, to: user, amount }),
  calling("offer", 4, { id, name, owner: fc.constantFrom("a", "b"), price: amount }),
  calling("rename", 2, { id, name }),
  calling("buy", 2, { owner: fc.constantFrom("a", "b"), buyer: user }),
);
/** `attack`: the repair that removes it, or 0. */
const steps = (minLength: number, maxLength: number, ...attacks: number[]) =>
  fc.array(fc.record({ request, attack: fc.constantFrom(0, 0, 0, 0, 0, ...attacks) }), {
    minLength,
    maxLength,
    size: "max",
  });
type Steps = ReturnType<typeof steps> extends fc.Arbitrary<infer Value> ? Value : never;

class Run extends TestRepairs {
  readonly #stored: { readonly call: Call; readonly attack: number; readonly change: HistoryChange }[] = [];

  async send(given: Steps): Promise<void> {
    for (const { request: each, attack } of given) {
      const call = { ...each, principal: "client", key: String(this.#stored.length) };
      const change = await this.cluster.send(call);
      if (change) this.#stored.push({ call, attack, change });
    }
  }

  /** Attack 1 begins with a deposit, and attack 2 with the account of c. */
  begin(): Promise<void> {
    const open = (account: string) => ({
      request: { operation: "open", input: { id: account } },
      attack: account === "c" ? 2 : 0,
    });
    return this.send([
      ...["a", "b", "c"].map(open),
      { request: { operation: "mint", input: { to: "a", amount: 20 } }, attack: 1 },
    ]);
  }

  /** Drops history up to the first request of this attack. */
  dropBefore(attack: number): void {
    this.cluster.horizon = this.#stored.find((each) => each.attack === attack)?.change.position ?? "";
  }

  planWithout(attack: number) {
    return this.plan(
      this.#stored.filter((each) => each.attack === attack).map(({ change }) => change),
      true,
    );
  }

  async applyAndCompare(plan: { readonly id: number }, ...removed: number[]) {
    const applied = await this.apply(plan, { includeLater: true });
    expect([applied.state, applied.notice, this.pausedFor]).toEqual(["applied", null, undefined]);
    const oracle = new MemoryCluster();
    for (const { call, attack, change } of this.#stored)
      if (!removed.includes(attack) && (this.options.runRefused || JSON.parse(change.reply).status === 200))
        await oracle.send(call);
    expect(this.cluster.objects()).toEqual(oracle.objects());
    return applied;
  }
}

test("500 random histories, with requests between plan and apply", { timeout: 180_000 }, async () => {
  const outcomes = new Set<string>();
  const property = fc.property(steps(10, 30, 1), steps(0, 8), fc.boolean(), async (history, later, runRefused) => {
    const run = new Run();
    run.options = { runRefused };
    await run.begin();
    await run.send(history);
    const plan = await run.planWithout(1);
    await run.send(later);
    for (const { outcome } of (await run.applyAndCompare(plan, 1)).requests) outcomes.add(outcome);
  });
  await fc.assert(property, { numRuns: 500 });
  expect([...outcomes].sort()).toEqual(["changed-outcome", "changed-reply", "conflict", "removed", "same-reply"]);
});

test("repairs that overlap, and are undone in either order", { timeout: 180_000 }, async () => {
  const property = fc.property(
    steps(5, 20, 1, 2),
    steps(0, 6, 2),
    steps(0, 6),
    fc.boolean(),
    fc.boolean(),
    async (history, between, later, isFirstUndoneFirst, runRefused) => {
      const run = new Run();
      run.options = { runRefused };
      await run.begin();
      await run.send(history);
      await run.applyAndCompare(await run.planWithout(1), 1);
      await run.send(between);
      await run.applyAndCompare(await run.planWithout(2), 1, 2);
      await run.send(later);
      const [first, second] = isFirstUndoneFirst ? [1, 2] : [2, 1];
      await run.applyAndCompare(await run.undo(first), second);
      await run.applyAndCompare(await run.undo(second));
    },
  );
  await fc.assert(property, { numRuns: 60 });
});

test("repairs that overlap, while retention drops what the earlier ones selected", { timeout: 180_000 }, async () => {
  const mint = (attack: number): Steps => [{ request: { operation: "mint", input: { to: "b", amount: 9 } }, attack }];
  const property = fc.property(
    fc.tuple(steps(3, 12, 1), steps(3, 12, 1, 3), steps(3, 12, 1, 3, 4), steps(0, 6, 4)),
    fc.boolean(),
    fc.boolean(),
    async ([first, second, third, later], undoesFirst, runRefused) => {
      const run = new Run();
      run.options = { runRefused };
      await run.begin();
      await run.send([...first, ...mint(3), ...second, ...mint(4), ...third]);
      await run.applyAndCompare(await run.planWithout(1), 1);
      run.dropBefore(3);
      await run.applyAndCompare(await run.planWithout(3), 1, 3);
      await run.send(later);
      const removed = undoesFirst ? [3] : [1, 3];
      if (undoesFirst) await run.applyAndCompare(await run.undo(1), ...removed);
      run.dropBefore(4);
      const last = await run.applyAndCompare(await run.planWithout(4), ...removed, 4);
      await run.applyAndCompare(await run.undo(last.id), ...removed);
    },
  );
  await fc.assert(property, { numRuns: 60 });
});
