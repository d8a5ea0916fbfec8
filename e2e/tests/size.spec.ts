import { openLive } from "../support/log-in.mjs";
import { expect, test } from "../support/test.ts";

const BYTES_MAX = 200_000;

test("the first page after the log-in takes at most 200 KB of JavaScript, compressed as sent", async ({ page }) => {
  await openLive(page, "/");
  const scripts = await page.evaluate(() =>
    (performance.getEntriesByType("resource") as PerformanceResourceTiming[])
      .filter(({ name }) => new URL(name).pathname.endsWith(".js"))
      .map(({ name, encodedBodySize }) => ({ name: new URL(name).pathname, bytes: encodedBodySize })),
  );
  const sizes = scripts.map(({ name, bytes }) => `${bytes} ${name}`).join("\n");
  expect(scripts.length, "scripts were loaded").toBeGreaterThan(0);
  expect(
    scripts.reduce((sum, { bytes }) => sum + bytes, 0),
    sizes,
  ).toBeLessThanOrEqual(BYTES_MAX);
});
