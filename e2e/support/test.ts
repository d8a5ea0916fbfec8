/**
 * The `test` of every file here: logged in, at the console of the run's cluster, and failing when a page throws, or when
 * the content security policy had to refuse something: nothing of ours needs refusing, so it was somebody's payload.
 */
import { AxeBuilder } from "@axe-core/playwright";
import { test as base, expect, type Page } from "@playwright/test";
import { LocalCluster } from "../harness/local-cluster.ts";

interface Fixtures {
  cluster: LocalCluster;
  /** Collects what went wrong in any page of the test. */
  pageProblems: string[];
}

/** A busy machine far away: the CPU is six times slower, and each request takes 500 ms longer. */
export async function slowDown(page: Page): Promise<void> {
  const session = await page.context().newCDPSession(page);
  await session.send("Emulation.setCPUThrottlingRate", { rate: 6 });
  await session.send("Network.enable");
  const conditions = { offline: false, latency: 500, downloadThroughput: -1, uploadThroughput: -1 };
  await session.send("Network.emulateNetworkConditions", conditions);
}

export const test = base.extend<Fixtures>({
  page: async ({ page }, use, info) => {
    if (info.tags.includes("@slow") || process.env.E2E_SLOW === "yes") {
      info.slow();
      await slowDown(page);
    }
    await use(page);
  },
  cluster: async ({ browserName: _ }, use) => {
    const started = JSON.parse(process.env.REDOUBT_BROWSER_RUN ?? "");
    await use(Object.assign(new LocalCluster(started), started));
  },
  baseURL: async ({ cluster }, use) => use(cluster.access.url),
  storageState: async ({ cluster }, use) => use(`${cluster.data}/browser-session.json`),
  pageProblems: [
    async ({ context }, use) => {
      const problems: string[] = [];
      context.on("weberror", (problem) => problems.push(`thrown: ${problem.error().message}`));
      context.on("console", (message) => {
        if (message.text().includes("Content Security Policy")) problems.push(message.text());
      });
      await use(problems);
      expect(problems, "nothing is thrown in a page and nothing is refused by its policy").toEqual([]);
    },
    { auto: true },
  ],
});

export { expect };

const accessibilityRules = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"];
/** Cluster tests call `expectAccessible` outside Playwright's runner, where the default is only five seconds. */
const THEME_LIMIT_MS = 60_000;

/** The page as it stands has no fault that axe-core knows of, in light and in dark. */
export async function expectAccessible(
  page: Page,
  what: string,
  colorSchemes: readonly ("light" | "dark")[] = ["light", "dark"],
): Promise<void> {
  for (const colorScheme of colorSchemes) {
    await page.emulateMedia({ colorScheme });
    const isDark = colorScheme === "dark";
    const showsDark = (): Promise<boolean> => page.evaluate(() => document.documentElement.classList.contains("dark"));
    await expect.poll(showsDark, { timeout: THEME_LIMIT_MS }).toBe(isDark);
    // There are no frames, so it may look in the page itself, which takes half the time; in the dark only the colours are others.
    const runOnly = isDark ? ["color-contrast"] : accessibilityRules;
    const axe = new AxeBuilder({ page })
      .setLegacyMode()
      .options({ runOnly, resultTypes: ["violations"], preload: false });
    const { violations } = await axe.analyze();
    const found = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ target }) => target.join(" ")).join(", ")}`);
    expect(found, `${what}, ${colorScheme}`).toEqual([]);
  }
}
