import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { ATTACK_TESTS, SLOW_UNIT_TESTS } from "./tooling/test/long-tests.mjs";

/** What takes minutes is run by `npm run test:full` alone, which sets REDOUBT_LONG_TESTS. Unit tests read every workspace package from its sources (the "source" export condition), so no build is needed first. */
export default defineConfig({
  resolve: { conditions: ["source"] },
  ssr: { resolve: { conditions: ["source", "node", "default"] } },
  test: {
    include: ["{apps,packages,examples,bench,tooling,e2e}/**/*.test.{ts,tsx}"],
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
    pool: "threads",
    // Files of one thread share their modules: loading them again for each of 260 files takes longer than most tests. No module here keeps
    // state that a test changes.
    isolate: false,
    // Left to itself vitest takes one core fewer than there are: of two, half.
    maxWorkers: Math.max(2, availableParallelism() - 1),
  },
});
