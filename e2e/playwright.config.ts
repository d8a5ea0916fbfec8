/** Browser tests: one real cluster, one browser, one test after the other. */
import { defineConfig } from "@playwright/test";
import { NO_PATTERNS } from "./support/attack.ts";
import { browserOptions } from "./support/browser.mjs";

const minuteMs = 60_000;

// The parts browser, browser-pages and browser-more.
const tasks = { grep: /@quick/, metadata: { flags: [] } };
const pages = { grepInvert: /@quick|@long/, metadata: { flags: NO_PATTERNS } };
const long = { grep: /@long/, metadata: { flags: NO_PATTERNS } };

export default defineConfig({
  testDir: "console",
  outputDir: "test-results",
  globalSetup: "./support/global-setup.ts",
  // They share a cluster, and what one of them does to it is for the others to see.
  workers: 1,
  fullyParallel: false,
  retries: 0,
  ...(process.env.REDOUBT_LONG_TESTS === "yes" ? long : process.env.E2E_PAGES ? pages : tasks),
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
