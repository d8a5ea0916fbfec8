import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/** Tests that start real clusters. They run the built product, one file at a time. See cluster/harness.mjs. */
export default defineConfig({
  root: fileURLToPath(new URL("..", import.meta.url)),
  resolve: { conditions: ["source"] },
  ssr: { resolve: { conditions: ["source", "node", "default"] } },
  test: {
    include: ["e2e/**/*.e2e.{ts,mjs}"],
    pool: "forks",
    fileParallelism: false,
    // Every wait in these tests has its own timeout, and tooling/test/parts.mjs limits each file.
    testTimeout: 0,
    hookTimeout: 0,
    disableConsoleIntercept: true,
    reporters: ["verbose"],
    hideSkippedTests: true,
  },
});
