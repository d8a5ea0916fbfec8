/** Test files that only `npm run test:full` runs, so that `npm test` stays within 30 minutes on 2 cores. */

/** Each bundles and tries every mutant of an example. */
export const ATTACK_TESTS = ["examples/bank/attack.test.ts", "examples/conduit/attack.test.ts"];

/** Each takes more than half a minute. */
export const SLOW_UNIT_TESTS = [
  "apps/cluster/src/adapters/postgres/start-postgres.test.ts",
  "packages/simulator/src/broken-cores.test.ts",
  "packages/simulator/src/lost-disks.test.ts",
  "packages/simulator/src/shapes.test.ts",
];
