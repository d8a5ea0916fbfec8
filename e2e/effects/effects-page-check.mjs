/** The console's Effects page in a browser: an administrator sets a destination, then retries and discards failed deliveries. */
import { strict as assert } from "node:assert";
import { join } from "node:path";
import { AxeBuilder } from "@axe-core/playwright";
import { chromium } from "@playwright/test";
import { browserOptions } from "../support/browser.mjs";
import { logIn, openLive } from "../support/log-in.mjs";

/**
 * Expects two failed deliveries of `placed`, which has no destination. Discards the first and retries the second.
 * @param {{ data: string }} place where screenshots are left
 * @param {import("../support/log-in.mjs").ConsoleAccess} access
 * @param {{ secret: string }} receivers
 * @param {string} webhookUrl
 */
export async function useEffectsPage(place, access, receivers, webhookUrl) {
  const browser = await chromium.launch(await browserOptions());
  try {
    const page = await (await browser.newContext({ viewport: { width: 1440, height: 900 } })).newPage();
    /** @type {string[]} */
    const thrown = [];
    page.on("pageerror", ({ message }) => thrown.push(message));
    /** @param {string} name */
    const press = (name) => page.getByRole("button", { name, exact: true }).click();
    await logIn(page, access);
    await openLive(page, `${access.url}/effects`);
    await page.getByRole("link", { name: "2 failed of placed" }).click();
    const deliveries = page.getByRole("table", { name: "Deliveries" });
    await deliveries.getByText("No webhook destination is configured for placed.").nth(1).waitFor();
    await examine(page, place, "failed");

    await press("Configure placed");
    await page.getByLabel("URL").fill("example.org");
    await press("Save");
    await page.getByText("expected a URL such as").waitFor();
    await examine(page, place, "webhook");
    await page.getByLabel("URL").fill(webhookUrl);
    await press("Save");
    receivers.secret = (await page.getByText(/^whsec_/).textContent()) ?? "";
    await examine(page, place, "secret");
    await press("Done");
    await press("Configure receipt");
    await page.getByLabel("Recipient domains").waitFor();
    await examine(page, place, "mail");
    await press("Cancel");

    await deliveries
      .getByRole("button", { name: /^Discard/ })
      .first()
      .click();
    await page.getByLabel("Reason").fill("sent by hand");
    await press("Discard");
    await page.getByRole("link", { name: "1 failed of placed" }).waitFor();
    await press("Retry all");
    await page.getByText("No failed deliveries").waitFor();
    assert.ok(!(await page.content()).includes("token-in-the-path"), "the page shows the URL's path");

    await page.setViewportSize({ width: 390, height: 844 });
    await page.getByRole("link", { name: /pending of reminder/ }).click();
    await deliveries.waitFor();
    await examine(page, place, "phone");
    assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "the page is too wide");
    assert.deepEqual(thrown, []);
  } finally {
    await browser.close();
  }
}

/**
 * Takes a screenshot, and requires that axe-core finds nothing in light and in dark.
 * @param {import("@playwright/test").Page} page
 * @param {{ data: string }} place
 * @param {string} name
 */
async function examine(page, { data }, name) {
  for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
    await page.emulateMedia({ colorScheme });
    await page.locator(colorScheme === "dark" ? "html.dark" : "html:not(.dark)").waitFor();
    await page.screenshot({ path: join(data, `effects-${name}.png`), animations: "disabled" });
    const axe = new AxeBuilder({ page }).setLegacyMode().withTags(["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"]);
    const { violations } = await axe.analyze();
    const found = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ target }) => target).join(", ")}`);
    assert.deepEqual(found, [], `${name}, ${colorScheme}: ${found.join("; ")}`);
  }
}
