/** The functions that convert stored objects to a newer version of their schema (docs/develop/versions.md). */

/** By object type and target version: converts a value from the previous version. Pure and synchronous. */
export type Upgrades = Readonly<Record<string, Readonly<Record<number, (value: never) => unknown>>>>;

/** Returns the functions as they are; a named export `upgrades` of acceptance.ts, and optionally of execution.ts. */
export const defineUpgrades = (upgrades: Upgrades): Upgrades => upgrades;
