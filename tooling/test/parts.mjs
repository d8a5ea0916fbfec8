/** The parts of the test suite, in order. */
import { ATTACK_TESTS, SLOW_UNIT_TESTS } from "./long-tests.mjs";

/**
 * @typedef {object} Part
 * @property {string} name
 * @property {number} minutes a limit for tests that hang
 * @property {string} [e2e] a folder of e2e/, or a file without `.e2e.ts`; the part is a project of e2e/vitest.config.ts
 * @property {string[]} [unit] files of unit tests; empty for all quick ones
 * @property {boolean} [browser] Playwright runs it
 * @property {string} [lock] a shared folder that it writes to; parts with the same one never overlap
 * @property {Record<string, string>} [env]
 * @property {string[]} [aliases] other names by which `--parts` selects it
 */

const LONG = { REDOUBT_LONG_TESTS: "yes" };
const RELEASES = "the builds of earlier releases";

/** @type {Part[]} what `npm test` runs */
export const usualParts = [
  { name: "set-up", minutes: 8 },
  { name: "check", minutes: 3 },
  { name: "unit", minutes: 15, unit: [] },
  { name: "simulate", minutes: 5, e2e: "simulator/seeds" },
  { name: "conduit", minutes: 4, e2e: "conduit/conduit" },
  { name: "browser", minutes: 10, browser: true },
];

/** @type {Part[]} */
const sharingFullParts = [
  { name: "cluster", minutes: 9, e2e: "service/cluster" },
  { name: "basic", minutes: 10, e2e: "service/basic" },
  { name: "accounts", minutes: 16, e2e: "access/accounts" },
  { name: "erasure-console", minutes: 12, e2e: "access/erasure-console" },
  { name: "client", minutes: 6, e2e: "conduit/client" },
  { name: "remote", minutes: 10, e2e: "access/remote" },
  { name: "sensitive", minutes: 12, e2e: "access/sensitive" },
  { name: "support", minutes: 6, e2e: "access/support" },
  { name: "users", minutes: 10, e2e: "access/users" },
  { name: "backup", minutes: 16, e2e: "backup/backup", aliases: ["recovery"] },
  { name: "backup-credentials", minutes: 8, e2e: "backup/credentials" },
  { name: "backup-layouts", minutes: 30, e2e: "backup/backup-layouts" },
  { name: "backup-s3", minutes: 50, e2e: "backup/s3" },
  { name: "failures", minutes: 12, e2e: "conduit/failures" },
  { name: "reads", minutes: 16, e2e: "conduit/reads" },
  { name: "containment", minutes: 16, e2e: "containment/containment" },
  { name: "convictions", minutes: 12, e2e: "containment/convictions" },
  { name: "author", minutes: 10, e2e: "deployment/author" },
  { name: "versions", minutes: 10, e2e: "deployment/versions" },
  { name: "effects", minutes: 16, e2e: "effects/effects" },
  { name: "providers", minutes: 20, e2e: "effects/providers" },
  { name: "lifecycle", minutes: 30, e2e: "lifecycle" },
  { name: "takeovers", minutes: 15, e2e: "failover/takeovers", env: { E2E_ATTEMPTS: "4" }, aliases: ["recovery"] },
  { name: "manager-takeovers", minutes: 15, e2e: "failover/manager-takeovers", env: { E2E_ATTEMPTS: "4" } },
  { name: "join", minutes: 10, e2e: "hosts/join" },
  { name: "settings", minutes: 16, e2e: "hosts/settings" },
  { name: "moves", minutes: 16, e2e: "hosts/moves" },
  { name: "hosts-short", minutes: 5, e2e: "hosts/short", aliases: ["hosts"] },
  { name: "test-hosts", minutes: 10, e2e: "hosts/network", aliases: ["hosts"] },
  { name: "hosts-five", minutes: 30, e2e: "hosts/five-hosts", aliases: ["hosts"] },
  { name: "hosts-replace", minutes: 24, e2e: "hosts/replace", aliases: ["hosts"] },
  { name: "hosts-backup", minutes: 24, e2e: "hosts/backup", aliases: ["hosts"] },
  { name: "hosts-rotation", minutes: 24, e2e: "hosts/rotation", aliases: ["hosts"] },
  { name: "health", minutes: 22, e2e: "monitoring/health" },
  { name: "incidents", minutes: 12, e2e: "monitoring/incidents" },
  { name: "outages", minutes: 40, e2e: "monitoring/outages" },
  { name: "tracing", minutes: 50, e2e: "monitoring/tracing" },
  { name: "repair", minutes: 60, e2e: "repair" },
  { name: "degrees", minutes: 10, e2e: "replication/degrees", env: { E2E_FAULTS: "1" } },
  { name: "degrees-changed", minutes: 40, e2e: "replication/change-degrees", aliases: ["degrees-staged"] },
  { name: "degrees-from-one", minutes: 12, e2e: "replication/degrees-from-one" },
  { name: "degrees-around-dead", minutes: 20, e2e: "replication/shrink-around-dead" },
  { name: "planned-steps", minutes: 15, e2e: "replication/planned-steps" },
  { name: "rejuvenation", minutes: 24, e2e: "replication/rejuvenation" },
  { name: "confinement", minutes: 10, e2e: "sandbox/confinement" },
  { name: "isolation", minutes: 10, e2e: "sandbox/isolation" },
  { name: "separation", minutes: 16, e2e: "sandbox/separation" },
  { name: "replay", minutes: 10, e2e: "screening/replay" },
  { name: "rules", minutes: 10, e2e: "screening/rules" },
  { name: "signatures", minutes: 12, e2e: "screening/signatures" },
  { name: "durable-parts", minutes: 60, e2e: "storage/durable-parts" },
  { name: "conflicts", minutes: 12, e2e: "storage/conflicts" },
  { name: "kept-data", minutes: 10, e2e: "storage/kept-data" },
  { name: "policies", minutes: 12, e2e: "conduit/policies" },
  { name: "external-databases", minutes: 15, e2e: "storage/external-databases" },
  { name: "files", minutes: 10, e2e: "files" },
  { name: "invariants", minutes: 15, e2e: "storage/invariants" },
  { name: "index-audits", minutes: 10, e2e: "storage/index-audits" },
  { name: "retention", minutes: 20, e2e: "storage/retention" },
  { name: "erased-values", minutes: 12, e2e: "storage/erasure" },
  { name: "stores", minutes: 20, e2e: "storage/stores", aliases: ["wipe"] },
  { name: "stored-backups", minutes: 20, e2e: "stored" },
  { name: "torture", minutes: 10, e2e: "torture" },
];

/** @type {Part[]} what `npm run test:full` adds: every other behaviour */
export const fullParts = [
  ...sharingFullParts,
  { name: "browser-pages", minutes: 30, browser: true, env: { E2E_PAGES: "yes" } },
  { name: "browser-more", minutes: 60, browser: true, env: LONG },
  // Drills time the failover of a silent server, which the regulator postpones while all cores are busy.
  { name: "drills", minutes: 60, e2e: "containment/drills" },
  // Five replicas under load use both cores, and a new one fetches its history slowly while no core is idle.
  { name: "joining", minutes: 20, e2e: "replication/joining" },
  // These three compare the speed of one period with that of another.
  { name: "cells", minutes: 15, e2e: "hosts/cells" },
  { name: "import-export", minutes: 40, e2e: "storage/import-export" },
  { name: "index-builds", minutes: 100, e2e: "storage/index-builds" },
  { name: "attack", minutes: 24, unit: ATTACK_TESTS, env: LONG },
  { name: "unit-more", minutes: 40, unit: SLOW_UNIT_TESTS, env: LONG },
];

/** @type {Part[]} */
const sharingReleaseParts = [
  {
    name: "upgrade-short",
    minutes: 16,
    lock: RELEASES,
    e2e: "upgrade",
    env: { E2E_RELEASE: "740c09da", E2E_UPGRADE: "running" },
  },
  { name: "upgrade-rolling", minutes: 16, e2e: "deployment/rolling-upgrade" },
  { name: "upgrade-bundle", minutes: 20, lock: RELEASES, e2e: "deployment/stored-bundle" },
  { name: "upgrade-examples", minutes: 10, e2e: "deployment/examples" },
  { name: "upgrade-indexes", minutes: 15, lock: RELEASES, e2e: "storage/moved-indexes" },
  { name: "upgrade-ff5652bd", minutes: 40, lock: RELEASES, e2e: "upgrade", env: { E2E_RELEASE: "ff5652bd" } },
  {
    name: "upgrade-0.2.0",
    minutes: 40,
    lock: RELEASES,
    e2e: "upgrade",
    env: { E2E_RELEASE: "740c09da" },
    aliases: ["upgrade-740c09da"],
  },
  { name: "upgrade-0.3.0", minutes: 40, lock: RELEASES, e2e: "upgrade", env: { E2E_RELEASE: "2d2ba435" } },
  { name: "repair-ff5652bd", minutes: 60, lock: RELEASES, e2e: "repair/bank", env: { E2E_RELEASE: "ff5652bd" } },
  ...[1, 2, 3, 4, 5].map((shard) => ({
    name: `lifecycle-pairs-${shard}`,
    minutes: 110,
    e2e: "lifecycle",
    env: { E2E_SHARD: `${shard}/5` },
    aliases: ["lifecycle-pairs"],
  })),
  { name: "hosts-growth", minutes: 40, lock: RELEASES, e2e: "hosts/growth", aliases: ["hosts"] },
  { name: "package", minutes: 10, e2e: "package" },
  { name: "chart", minutes: 20, e2e: "kubernetes/chart" },
  { name: "takeovers-more", minutes: 30, e2e: "failover/takeovers" },
  { name: "manager-takeovers-more", minutes: 30, e2e: "failover/manager-takeovers" },
  { name: "degrees-more", minutes: 16, e2e: "replication/degrees", env: { E2E_FAULTS: "2" } },
  { name: "containment-more", minutes: 40, e2e: "containment/containment", env: { E2E_ATTEMPTS: "100" } },
  { name: "torture-more", minutes: 50, e2e: "torture", env: { E2E_CYCLES: "100" } },
];

/** @type {Part[]} what `npm run test:release` adds: old releases, packages, Kubernetes, soak runs, mutants and seeds */
export const releaseParts = [
  ...sharingReleaseParts,
  // The pause of an upgrade depends on the CPU time that it gets, so only a part that runs alone limits it.
  { name: "upgrade-0.4.0", minutes: 40, e2e: "upgrade", env: { E2E_RELEASE: "eaa15223", E2E_TIMED: "yes" } },
  { name: "upgrade", minutes: 40, e2e: "upgrade", env: { E2E_TIMED: "yes" } },
  { name: "upgrade-742ba4d", minutes: 40, e2e: "upgrade", env: { E2E_RELEASE: "742ba4d", E2E_TIMED: "yes" } },
  { name: "history", minutes: 40, e2e: "history" },
  { name: "package-git", minutes: 30, e2e: "package", env: { E2E_FROM_GIT: "yes" } },
  { name: "kubernetes", minutes: 60, e2e: "kubernetes/kubernetes" },
  { name: "kubernetes-upgrade", minutes: 60, e2e: "kubernetes/upgrade" },
  { name: "hosts-upgrade", minutes: 20, e2e: "hosts/upgrade", aliases: ["hosts"] },
  { name: "hosts-failover", minutes: 50, e2e: "hosts/failover", aliases: ["hosts"] },
  { name: "busy", minutes: 24, e2e: "containment/busy" },
  { name: "under-attack", minutes: 52, e2e: "containment/under-attack" },
  { name: "learning", minutes: 30, e2e: "screening/learning" },
  { name: "retention-bench", minutes: 120, e2e: "storage/retention-soak" },
  { name: "soak", minutes: 240, e2e: "storage/soak" },
  { name: "mutants", minutes: 60, e2e: "simulator/mutants" },
  { name: "simulate-more", minutes: 60, e2e: "simulator/seeds", env: { E2E_SEEDS: "3000", E2E_FROM: "201" } },
];

export const allParts = [...usualParts, ...fullParts, ...releaseParts];

/** These may run side by side. The others use every core, as Chromium does, or measure speed. */
export const sharingParts = [...sharingFullParts, ...sharingReleaseParts];
