import { openLive } from "../support/log-in.ts";
import { expect, test } from "../support/test.ts";

const BYTES_MAX = 250_000;

test("@quick the first page after the log-in takes at most 250 kB of JavaScript, compressed as sent", async ({
  page,
}) => {
  await openLive(page, "/");
  await expect(page.locator("canvas"), "the charts have loaded their library").toHaveCount(4);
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
