/** What the tests of repairs share. */
import { expect } from "vitest";
import type { LocalCluster } from "../harness/local-cluster.ts";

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

/** These tests compare with a cluster that never saw the attack, and so never refused a request because of it. */
export const plan = (cluster: LocalCluster, ...args: string[]): Promise<Repair> =>
  cluster.redoubt("repair", ...args, "--run-refused", "--limit", "10000");

export async function apply(cluster: LocalCluster, { id }: Pick<Repair, "id">): Promise<Repair> {
  const repair: Repair = await cluster.redoubt("repair", "apply", String(id), "--reason", "a test", "--include-later");
  expect(repair.state).toBe("applied");
  return repair;
}

export const undo = async (cluster: LocalCluster, { id }: Pick<Repair, "id">): Promise<Repair> =>
  apply(cluster, await plan(cluster, "undo", String(id)));

/** Checks the whole history with the current version's tests. */
export async function checkHistory(cluster: LocalCluster): Promise<{ readonly id: string; readonly failed: string[] }> {
  const { value } = await cluster.attempt("history", "check");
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
