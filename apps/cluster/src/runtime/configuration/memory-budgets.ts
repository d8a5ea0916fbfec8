/** The memory that each kind of server may spend on stored data, whatever the size of that data. */
import { UsageError } from "../command-errors.ts";

/** The defaults, by the name of the setting. */
export const MEMORY_BUDGETS = {
  replicaMemoryMiB: 96,
  masterMemoryMiB: 32,
} as const;

export type MemoryBudget = keyof typeof MEMORY_BUDGETS;

const [MIB_MIN, MIB_MAX] = [8, 2_048];

/** In bytes. @throws UsageError naming the setting */
export function memoryBudgetOf(settings: Readonly<Record<string, string | undefined>>, name: MemoryBudget): number {
  const mebibytes = Number(settings[name] ?? MEMORY_BUDGETS[name]);
  if (!Number.isInteger(mebibytes) || mebibytes < MIB_MIN || mebibytes > MIB_MAX)
    throw new UsageError(`${name}: a whole number from ${MIB_MIN} to ${MIB_MAX} expected`);
  return mebibytes * 1024 * 1024;
}
