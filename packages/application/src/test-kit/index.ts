/** `redoubt/test`: tests and attacks an application without a cluster. */
import { useClusterTimeZoneAndLocale } from "./env.ts";

export * from "./arbitraries.ts";
export { type AttackOptions, attack } from "./attack/attack.ts";
export { attackFolder } from "./attack/folder.ts";
export type { Scenarios } from "./attack/scenarios.ts";
export type * from "./attack/types.ts";
export type { CallAnswer } from "./outbox.ts";
export * from "./requests.ts";
export * from "./test-kit.ts";

// An application may compute dates or create formatters while it is imported.
useClusterTimeZoneAndLocale();
