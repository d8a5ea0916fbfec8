/** Browser tests: one real cluster, one browser, one test after the other. */
import { defineConfig } from "@playwright/test";
import { browserOptions } from "./support/browser.mjs";

const minuteMs = 60_000;

export default defineConfig({
  testDir: "console",
  outputDir: "test-results",
  globalSetup: "./support/global-setup.ts",
  // They share a cluster, and what one of them does to it is for the others to see.
  workers: 1,
  fullyParallel: false,
  retries: 0,
  // Those take minutes: `npm run test:full` has them.
  ...(process.env.REDOUBT_LONG_TESTS === "yes" ? { grep: /@long/ } : { grepInvert: /@long/ }),
  forbidOnly: true,
  timeout: 2 * minuteMs,
  expect: { timeout: minuteMs },
  reporter: "list",
  use: {
    launchOptions: await browserOptions(),
    viewport: { width: 1440, height: 900 },
    actionTimeout: minuteMs,
    navigationTimeout: minuteMs,
    screenshot: "only-on-failure",
    // Recording traces slows every test down, and CI keeps no files.
    trace: process.env.CI === "true" ? "off" : "retain-on-failure",
  },
});
