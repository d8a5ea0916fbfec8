/** A page on another origin uses the API from Chromium, which enforces CORS. */
import { strict as assert } from "node:assert";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { chromium } from "@playwright/test";
import { check } from "../cluster/harness.mjs";
import { browserOptions } from "../support/browser.mjs";
import { passwordFor } from "./passwords.mjs";

/**
 * @param {import("./api.mjs").Api} api
 */
export function checkBrowser(api) {
  return check("a page on another origin registers, logs in, publishes and lists articles", async () => {
    const html = readFileSync(new URL("page.html", import.meta.url));
    const browser = await chromium.launch(await browserOptions());
    const server = createServer((_, response) => response.writeHead(200, { "content-type": "text/html" }).end(html));
    try {
      await once(server.listen(0, "127.0.0.1"), "listening");
      const origin = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
      const page = await browser.newPage();
      await page.goto(`${origin}/?api=${encodeURIComponent(api.url)}`);
      await usePage(page);
      return `${origin} to ${api.url}`;
    } finally {
      await browser.close();
      server.close();
    }
  });
}

/** @param {import("@playwright/test").Page} page */
async function usePage(page) {
  /** Returns what the page reports. @param {string} name */
  const press = async (name) => {
    await page.getByRole("button", { name }).click();
    return (await page.getByRole("status").filter({ hasText: /./ }).textContent()) ?? "";
  };
  await page.getByLabel("Username").fill("visitor");
  await page.getByLabel("Email").fill("visitor@example.com");
  await page.getByLabel("Password").fill(passwordFor("visitor"));
  await page.getByLabel("Title").fill("From the browser");
  // The page can read errors too: the regulator's own and the application's.
  assert.match(await press("Publish"), /^401: ./);
  assert.equal(await press("Register"), "Registered visitor");
  assert.match(await press("Register"), /^422: ./);
  assert.equal(await press("Log in"), "Logged in as visitor");
  assert.equal(await press("Publish"), "Published");
  assert.equal(await press("List"), "Listed");
  assert.equal(await page.getByRole("listitem").first().textContent(), "From the browser by visitor");
  assert.equal(await press("Delete"), "Deleted");
}
