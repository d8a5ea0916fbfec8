import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { ATTACK_TESTS, SLOW_UNIT_TESTS } from "./tooling/test/long-tests.mjs";

/** These replace modules with `vi.mock`, which is reliable only if no other file shares them. */
const MOCKING_TESTS = [
  "apps/cluster/src/configuration-manager/cluster/jobs/interruptions.test.ts",
  "apps/cluster/src/traffic-regulator/end-users/gate.test.ts",
  "apps/console/src/server/first-administrator.test.ts",
];
const WORKERS = "apps/cluster/src/workers/start/bundle-workers.ts";
const ALL_TESTS = ["{apps,packages,examples,bench,tooling,e2e}/**/*.test.{ts,tsx}"];

/** What takes minutes is run by `npm run test:full` alone, which sets REDOUBT_LONG_TESTS. Unit tests read every workspace package from its sources (the "source" export condition), so no build is needed first. */
export default defineConfig({
  resolve: { conditions: ["source"] },
  ssr: { resolve: { conditions: ["source", "node", "default"] } },
  test: {
    projects: [
      // Files of one worker share their modules, because loading them again for each file takes longer than most tests.
      {
        extends: true,
        test: { name: "shared", include: ALL_TESTS, exclude: MOCKING_TESTS, isolate: false, globalSetup: WORKERS },
      },
      { extends: true, test: { name: "isolated", include: MOCKING_TESTS } },
    ],
    exclude: [
      ...(process.env.REDOUBT_LONG_TESTS ? [] : [...ATTACK_TESTS, ...SLOW_UNIT_TESTS]),
      "tooling/lint/fixtures/**",
      "**/node_modules/**",
      "**/dist/**",
      "**/.next/**",
    ],
    setupFiles: ["tooling/test/property-seed.mjs"],
    // Only a test that hangs should reach this: the slowest take 20 s on a busy machine.
    testTimeout: 60_000,
    expect: { poll: { timeout: 10_000 } },
    // Some hooks bundle an application or start a database, beside other test files.
    hookTimeout: 60_000,
    // Not threads: a process that one thread spawns briefly holds the others' sockets, so a closed port would still be in use.
    pool: "forks",
    // Left to itself vitest takes one core fewer than there are: of two, half.
    maxWorkers: Math.max(2, availableParallelism() - 1),
  },
});
