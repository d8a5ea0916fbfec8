/**
 * The memory that each kind of server may spend on stored data, whatever the size of that data. A budget includes the
 * garbage for which the heap leaves room beside each cached object.
 */
import type { ServerComponent } from "@redoubt/shared";
import { HEAP_GROWTH } from "../../engine-flags.ts";
import { UsageError } from "../command-errors.ts";

/** The defaults, by the name of the setting. */
export const MEMORY_BUDGETS = {
  replicaMemoryMiB: 192,
  masterMemoryMiB: 96,
  executionMemoryMiB: 96,
  leakCheckMemoryMiB: 32,
} as const;

export type MemoryBudget = keyof typeof MEMORY_BUDGETS;

const [MIB_MIN, MIB_MAX] = [8, 2_048];

/** In bytes. @throws UsageError naming the setting */
export function memoryBudgetOf(settings: Readonly<Record<string, string | undefined>>, name: MemoryBudget): number {
  const mebibytes = Number(settings[name] ?? MEMORY_BUDGETS[name]);
  if (!Number.isInteger(mebibytes) || mebibytes < MIB_MIN || mebibytes > MIB_MAX)
    throw new UsageError(`--setting ${name}: a whole number from ${MIB_MIN} to ${MIB_MAX} expected`);
  return mebibytes * 1024 * 1024;
}

/** Sixteenths of a budget: as they are for native memory, and as the live objects that fit in them for the heap. */
const native = (budget: number, sixteenths: number): number => (budget * sixteenths) / 16;
const onHeap = (budget: number, sixteenths: number): number => native(budget, sixteenths) / HEAP_GROWTH;

/** The core also caches index pages, in half as much again as it has for heads. */
export const replicaShares = (budget: number) => ({
  caches: { headBytesMax: onHeap(budget, 4), filterBytes: native(budget, 1) },
  store: { commitBytes: onHeap(budget, 4) / 2, bufferBytes: native(budget, 5) / 2 },
});

export const masterShares = (budget: number) => ({
  cacheBytes: onHeap(budget, 6),
  store: { commitBytes: onHeap(budget, 5) / 2, bufferBytes: native(budget, 5) / 2 },
});

export const executionShares = (budget: number) => ({ cacheBytes: onHeap(budget, 13), parsedBytes: onHeap(budget, 3) });

export const BUDGET_USES: Readonly<
  Record<MemoryBudget, { readonly purpose: string; readonly components: readonly ServerComponent[] }>
> = {
  replicaMemoryMiB: { purpose: "each replica's cached objects and store", components: ["state-replica"] },
  masterMemoryMiB: { purpose: "each master's cached metadata and store", components: ["state-master"] },
  executionMemoryMiB: { purpose: "each execution server's cached objects", components: ["execution-server"] },
  leakCheckMemoryMiB: { purpose: "each replica's index of confidential values", components: ["state-replica"] },
};

/** None for a setting that is no budget. */
export const usersOfBudget = (name: string): readonly string[] => BUDGET_USES[name as MemoryBudget]?.components ?? [];

/** @throws UsageError naming the setting */
export function checkBudgets(settings: Readonly<Record<string, string | undefined>>): void {
  for (const name of Object.keys(MEMORY_BUDGETS)) memoryBudgetOf(settings, name as MemoryBudget);
}
