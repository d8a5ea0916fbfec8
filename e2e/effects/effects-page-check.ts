/** The console's Effects page in a browser: an administrator sets a destination, then retries and discards failed deliveries. */
import { strict as assert } from "node:assert";
import { join } from "node:path";
import type { Page } from "@playwright/test";
import type { ConsoleAccess } from "../harness/cluster.ts";
import { inBrowser, logIn, openLive } from "../support/log-in.ts";
import { expectAccessible } from "../support/test.ts";

/**
 * Expects two failed deliveries of `placed`, which has no destination. Discards the first and retries the second.
 * @param place where screenshots are left
 */
export async function useEffectsPage(
  place: { data: string },
  access: ConsoleAccess,
  receivers: { secret: string },
  webhookUrl: string,
) {
  await inBrowser(async (page) => {
    const thrown: string[] = [];
    page.on("pageerror", ({ message }) => thrown.push(message));
    const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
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
    await page.getByRole("dialog").getByRole("button", { name: "Retry all" }).click();
    await page.getByText("No failed deliveries").waitFor();
    assert.ok(!(await page.content()).includes("token-in-the-path"), "the page shows the URL's path");

    await page.setViewportSize({ width: 390, height: 844 });
    await page.getByRole("link", { name: /pending of reminder/ }).click();
    await deliveries.waitFor();
    await examine(page, place, "phone");
    assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "the page is too wide");
    assert.deepEqual(thrown, []);
  });
}

/** Takes a screenshot, and requires that axe-core finds nothing in light and in dark. */
async function examine(page: Page, { data }: { data: string }, name: string) {
  await page.screenshot({ path: join(data, `effects-${name}.png`), animations: "disabled" });
  await expectAccessible(page, name);
}
