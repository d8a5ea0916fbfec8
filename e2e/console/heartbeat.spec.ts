import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { confirm } from "../support/confirm.ts";
import { openLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

test("@slow @long a heartbeat is set up in the console, shows a failure, and is turned off", async ({ page }) => {
  const monitor = createServer((request, response) => {
    response.writeHead(request.url === "/ping/secret" ? 200 : 404, { connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  await once(monitor, "listening");
  const origin = `http://127.0.0.1:${(monitor.address() as AddressInfo).port}`;
  try {
    await openLive(page, "/alerts/channels");
    await page.getByRole("button", { name: "Set up the heartbeat" }).click();
    const dialog = page.getByRole("dialog");
    const send = async (address: string) => {
      await dialog.getByLabel("Heartbeat URL").fill(address);
      await dialog.getByRole("button", { name: "Save and send" }).click();
    };
    await send("no address");
    await expect(dialog).toContainText("expected an http or https URL");
    await send(`${origin}/mistyped`);
    await expect(dialog).toContainText("404 Not Found");
    await expectAccessible(page, "the heartbeat dialog");
    await send(`${origin}/ping/secret`);
    await expect(dialog).toHaveCount(0);
    await expect(page.getByText(`${origin}/… every 1 m`)).toBeVisible();
    await expect(page.getByText("Last accepted")).toBeVisible();

    await page.getByRole("button", { name: "Change the heartbeat" }).click();
    await dialog.getByRole("button", { name: "Turn off" }).click();
    await confirm(page);
    await expect(page.getByRole("button", { name: "Set up the heartbeat" })).toBeVisible();
  } finally {
    monitor.close();
  }
});
