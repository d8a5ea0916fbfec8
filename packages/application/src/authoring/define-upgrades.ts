/** The functions that convert stored objects to a newer version of their schema (docs/develop/versions.md). */

/** For each object type and target version, a pure, synchronous function that converts a value of the previous version. */
export type Upgrades = Readonly<Record<string, Readonly<Record<number, (value: never) => unknown>>>>;

/** Returns the functions as they are. Export them as `upgrades` from acceptance.ts, and optionally from execution.ts. */
export const defineUpgrades = (upgrades: Upgrades): Upgrades => upgrades;
