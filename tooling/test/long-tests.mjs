/** Test files that only `npm run test:full` runs, so that `npm test` stays within 30 minutes on 2 cores. */

/** Each bundles and tries every mutant of an example. */
export const ATTACK_TESTS = ["examples/bank/attack.test.ts", "examples/conduit/attack.test.ts"];

/** Each takes five seconds or more. */
export const SLOW_UNIT_TESTS = [
  "apps/cluster/src/adapters/postgres/start-postgres.test.ts",
  "apps/cluster/src/applications/bundle-application.test.ts",
  "apps/cluster/src/applications/queries-against-postgres.test.ts",
  "apps/cluster/src/backup/hosts/backup-of-hosts.test.ts",
  "apps/cluster/src/configuration-manager/repairs/oracle.test.ts",
  "apps/cluster/src/launch/postgres-build.test.ts",
  "apps/cluster/src/launch/prepare.test.ts",
  "apps/cluster/src/state-master/database/metadata-retention.test.ts",
  "packages/application/src/test-kit/attack/scenarios.test.ts",
  "packages/database/src/master/retention.test.ts",
  "packages/protocol/src/testing/test-network.test.ts",
  "packages/protocol/src/traffic-regulator/lifecycle/reroute.test.ts",
  "packages/simulator/src/broken-cores.test.ts",
  "packages/simulator/src/lost-disks.test.ts",
  "packages/simulator/src/scenario.test.ts",
  "packages/simulator/src/shapes.test.ts",
  "packages/simulator/src/versions.test.ts",
  "packages/simulator/src/worlds/attacks/board-attacks.test.ts",
  "packages/simulator/src/worlds/attacks/first-lie.test.ts",
  "packages/simulator/src/worlds/attacks/forgotten-keys.test.ts",
  "packages/simulator/src/worlds/attacks/poisoning.test.ts",
  "packages/simulator/src/worlds/batches/batches.test.ts",
  "packages/simulator/src/worlds/derived-reads.test.ts",
  "packages/simulator/src/worlds/index-builds.test.ts",
  "packages/simulator/src/worlds/outages/one-down.test.ts",
  "packages/simulator/src/worlds/outages/replica-outages.test.ts",
  "packages/simulator/src/worlds/rival-creations.test.ts",
  "packages/simulator/src/worlds/worlds.test.ts",
  "tooling/docs/reference/pages.test.ts",
];
