import { send } from "../../harness/http.ts";
import { openLive } from "../../support/log-in.ts";
import { expect, test } from "../../support/test.ts";

test("a client that is held to a rate shows that rate, and its refused requests are listed", async ({
  page,
  cluster,
}) => {
  const client = "held-to-five";
  const caller = { url: cluster.caller.url, key: (await cluster.api.clients.add.mutate({ client, roles: [] })).key };
  await cluster.api.load.set.mutate({ scope: "caller", name: client, rate: { limit: 5, seconds: 1 } });
  const sending = setInterval(
    () => send(caller, "/v1/operations/balance", { body: '{"customer":5}' }).catch(String),
    50,
  );
  try {
    await openLive(page, "/load");
    const row = page.getByRole("table", { name: "Heaviest callers" }).getByRole("row", { name: client });
    await expect(row.locator('[data-label="Requests/s"]')).toHaveText(/^5(\.0)?$/);
  } finally {
    clearInterval(sending);
  }
  await openLive(page, "/");
  await page.getByRole("link", { name: "Refused requests" }).click();
  await expect(page.getByRole("row", { name: client }).first()).toContainText("429");
});

test("older requests repeat no row, and the digits of any of them are found", async ({ page, cluster }) => {
  const client = "paged";
  const caller = { url: cluster.caller.url, key: (await cluster.api.clients.add.mutate({ client, roles: [] })).key };
  const balance = () => send(caller, "/v1/operations/balance", { body: '{"customer":5}' });
  for (let round = 0; round < 20; round++) await Promise.all(Array.from({ length: 30 }, balance));
  await openLive(page, `/requests?client=${client}`);
  const [ids, older] = [
    page.getByRole("rowheader").getByRole("link"),
    page.getByRole("link", { name: "Older requests" }),
  ];
  const shown = await ids.allTextContents();
  while (await older.isVisible()) {
    const newest = (await ids.first().textContent()) ?? "";
    await older.click();
    await expect(ids.first()).not.toHaveText(newest);
    shown.push(...(await ids.allTextContents()));
  }
  expect([shown.length, new Set(shown).size]).toEqual([600, 600]);
  const oldest = shown.at(-1) ?? "";
  await page.getByRole("searchbox", { name: "Search", exact: true }).fill(oldest);
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(new RegExp(`/requests/${oldest.slice(0, 12)}`));
});
