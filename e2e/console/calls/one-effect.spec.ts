import type { Locator, Page } from "@playwright/test";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { send } from "../../harness/http.ts";
import { openLive } from "../../support/log-in.ts";
import { expect, test } from "../../support/test.ts";

const presses: Record<string, (button: Locator, page: Page, cluster: LocalCluster) => Promise<unknown>> = {
  "a double click": (button) => button.dblclick(),
  "two clicks before the page has rendered": (button) =>
    button.evaluate((element: HTMLElement) => [element.click(), element.click()]),
  async "a click whose answer is lost"(button, page) {
    await page.route("**/clients.rotate", (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await button.click();
  },
};

for (const [index, [name, press]] of Object.entries(presses).entries())
  test(`${name} rotates a key once`, async ({ page, cluster }) => {
    const client = `rotated-${index}`;
    const { key } = await cluster.api.clients.add.mutate({ client, roles: [] });
    await openLive(page, `/clients/${client}`);
    await page.getByRole("button", { name: `Rotate key of ${client}` }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Accept the current key for").fill("1h");
    await press(dialog.getByRole("button", { name: "Rotate key" }), page, cluster);
    for (const each of [key, (await dialog.getByLabel("New key").textContent()) ?? ""]) {
      const caller = { url: cluster.caller.url, key: each };
      expect((await send(caller, "/v1/operations/balance", { body: '{"customer":5}' })).status).toBe(200);
    }
    const { entries } = await cluster.api.audit.list.query({ action: "clients.rotate", text: client });
    expect(entries).toHaveLength(1);
  });
