/** What the tests of repairs share. */
import { expect } from "vitest";
import { type Place, redoubtJson } from "../cluster/place.mjs";

const LIMIT_MS = 600_000;

export interface Repair {
  readonly id: number;
  readonly state: string;
  readonly notice: string | null;
  readonly pausedMs: number;
  readonly parts: { readonly written: number; readonly total: number };
  readonly counts: Readonly<Record<"removed" | "reexecuted" | "changedOutcomes" | "conflicts" | "objects", number>>;
  readonly requests: readonly Readonly<Record<"requestId" | "operation" | "outcome" | "description", string>>[];
  readonly effects: readonly { readonly name: string; readonly fate: string }[];
}

export const run = async (place: Place, ...args: string[]) =>
  (await redoubtJson(place, args, { limitMs: LIMIT_MS })).value;

/** These tests compare with a cluster that never saw the attack, and so never refused a request because of it. */
export const plan = (place: Place, ...args: string[]): Promise<Repair> =>
  run(place, "repair", ...args, "--run-refused", "--limit", "10000");

export async function apply(place: Place, { id }: Pick<Repair, "id">): Promise<Repair> {
  const repair: Repair = await run(place, "repair", "apply", String(id), "--reason", "a test", "--include-later");
  expect(repair.state).toBe("applied");
  return repair;
}

export const undo = async (place: Place, { id }: Pick<Repair, "id">): Promise<Repair> =>
  apply(place, await plan(place, "undo", String(id)));

/** Checks the whole history with the current version's tests. */
export async function checkHistory(place: Place): Promise<{ readonly id: string; readonly failed: string[] }> {
  const { value } = await redoubtJson(place, ["history", "check"], { limitMs: LIMIT_MS, mayFail: true });
  return { id: value.id, failed: value.failed.map(({ requestId }: { requestId: string }) => requestId) };
}

/** Calls `each` again and again while `work` runs. */
export async function meanwhile<Value>(each: () => Promise<void>, work: () => Promise<Value>): Promise<Value> {
  let isOver = false;
  const repeat = async (): Promise<void> => {
    while (!isOver) await each();
  };
  const finished = work().finally(() => {
    isOver = true;
  });
  return (await Promise.all([finished, repeat()]))[0];
}
