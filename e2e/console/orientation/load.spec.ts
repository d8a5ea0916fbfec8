import { send } from "../../harness/http.ts";
import { openLive } from "../../support/log-in.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

test("@long a caller is listed by its load, and a rate limit applies until it is removed", async ({
  page,
  cluster,
}) => {
  const { key } = await cluster.api.clients.add.mutate({ client: "crawler", roles: [] });
  const balance = async () =>
    (await send({ url: cluster.caller.url, key }, "/v1/operations/balance", { body: '{"customer":5}' })).status;
  await expect.poll(balance).toBe(200);
  await openLive(page, "/load");
  await expect(page.getByRole("table", { name: "Heaviest operations" })).toContainText("balance");
  await page.getByRole("button", { name: "Adjust caller crawler" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Requests at most").fill("0");
  await dialog.getByLabel("Within").fill("1h");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(dialog).toContainText(/a whole number from 1/);
  await expectAccessible(page, "the dialog for a rate limit");
  await dialog.getByLabel("Requests at most").fill("1");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(dialog).toBeHidden();
  expect([await balance(), await balance()]).toEqual([200, 429]);
  await expect(page.getByRole("table", { name: "Weights and rate limits" })).toContainText("at most 1 in 3600 s");
  await expectAccessible(page, "the load");

  await cluster.redoubt("load", "remove", "caller", "crawler");
  expect(await balance()).toBe(200);
});
