/** A page on another origin uses the API from Chromium, which enforces CORS. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Page } from "@playwright/test";
import { expect } from "vitest";
import { check } from "../harness/suite.ts";
import { inBrowser } from "../support/log-in.ts";
import type { Api } from "./api.ts";
import { passwordFor } from "./passwords.ts";

export function checkBrowser(api: Api) {
  return check("a page on another origin registers, logs in, publishes and lists articles", async () => {
    const html = readFileSync(new URL("page.html", import.meta.url));
    const server = createServer((_, response) => response.writeHead(200, { "content-type": "text/html" }).end(html));
    try {
      await once(server.listen(0, "127.0.0.1"), "listening");
      const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      await inBrowser((page) => page.goto(`${origin}/?api=${encodeURIComponent(api.url)}`).then(() => usePage(page)));
      return `${origin} to ${api.url}`;
    } finally {
      server.close();
    }
  });
}

async function usePage(page: Page) {
  /** Returns what the page reports. */
  const press = async (name: string) => {
    await page.getByRole("button", { name }).click();
    return (await page.getByRole("status").filter({ hasText: /./ }).textContent()) ?? "";
  };
  await page.getByLabel("Username").fill("visitor");
  await page.getByLabel("Email").fill("visitor@example.com");
  await page.getByLabel("Password").fill(passwordFor("visitor"));
  await page.getByLabel("Title").fill("From the browser");
  // The page can read errors too: the regulator's own and the application's.
  expect(await press("Publish")).toMatch(/^401: ./);
  expect(await press("Register")).toBe("Registered visitor");
  expect(await press("Register")).toMatch(/^422: ./);
  expect(await press("Log in")).toBe("Logged in as visitor");
  expect(await press("Publish")).toBe("Published");
  expect(await press("List")).toBe("Listed");
  expect(await page.getByRole("listitem").first().textContent()).toBe("From the browser by visitor");
  expect(await press("Delete")).toBe("Deleted");
}
