import { call, callUntilAnswered } from "../../harness/http.ts";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { openLive } from "../../support/log-in.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

const count = 200;
const first = 300;
/** More than any account has, so each transfer needs the one before it. */
const amount = 1_000_000;
const name = "hold-the-chain";

/** The last transfer repeats the first, whose money is gone by then. */
async function holdChain(cluster: LocalCluster): Promise<void> {
  const expression = `operation == "transfer" && input.amount == ${amount}`;
  const rule = { name, expression, action: "hold", mode: "enforce" } as const;
  await cluster.api.rules.save.mutate({ rule, skipBacktest: true, reason: "review the chain" });
  await callUntilAnswered(cluster.caller, "deposit", { customer: first, account: "checking", amount });
  const { key } = await cluster.api.clients.add.mutate({ client: "payroll" });
  const caller = { ...cluster.caller, key, localAddress: "127.9.8.1" };
  await expect.poll(async () => (await call(caller, "balance", { customer: first })).status).toBe(200);
  for (let index = 0; index < count; index++) {
    const from = first + (index % (count - 1));
    expect((await call(caller, "transfer", { from, to: from + 1, amount })).status).toBe(202);
  }
}

test("@long 200 held requests are released in their order, each with its result", async ({ page, cluster }) => {
  test.setTimeout(600_000);
  const dialog = page.getByRole("dialog");
  await holdChain(cluster);
  await cluster.api.rules.remove.mutate({ name, reason: "all are held" });
  await expect
    .poll(async () => (await cluster.api.quarantine.list.query({ finding: "rule" })).undecided.rule)
    .toBe(count);
  await page.goto("/");
  await expect(page.getByText(`${count} requests stopped by a rule`)).toBeVisible();

  await openLive(page, "/quarantine?by=cause&finding=rule");
  const rows = page.getByRole("table", { name: "Quarantine" }).getByRole("row").filter({ hasText: "payroll" });
  await expect(rows).toHaveText([/Show all 200.* left.*Stopped by a rule/]);
  await page.getByRole("checkbox", { name: "Select all" }).check();
  await page.getByRole("button", { name: "Run them…" }).click();
  await expect(dialog.getByRole("listitem")).toHaveText([
    /^Runs 200 requests/,
    /^The 200 requests run one after another/,
    /^The sender has sent the same again .* Running both would do it twice/,
  ]);
  await dialog.getByLabel("Reason").fill("the payroll is honest");
  // The live feed empties the table before the reply arrives.
  await page.route(/quarantine\.decide/, async (route) => {
    const response = await route.fetch({ timeout: 60_000 });
    await expect(page.getByText("Nothing matches these filters")).toBeVisible();
    await route.fulfill({ response });
  });
  await dialog.getByRole("button", { name: "Run them" }).click();

  await expect(page.getByRole("heading", { name: "Release of 200 requests" })).toBeVisible({ timeout: 60_000 });
  await expect(page.getByText("Finished, 1 without success")).toBeVisible({ timeout: 480_000 });
  const results = page.getByRole("table", { name: "Results" }).locator("tbody tr");
  await expect(results).toHaveText([
    ...Array.from({ length: count - 1 }, (_, index) => new RegExp(`${first + index} .*Succeeded \\(200\\)`)),
    /Refused by the application \(422\)/,
  ]);
  await expectAccessible(page, "the results of a release");
  const entries = await cluster.redoubt("audit", "list", "--text", "the payroll is honest");
  expect(entries).toMatchObject([{ outcome: "succeeded" }]);

  await results.last().getByRole("link").click();
  await expect(page.getByRole("complementary", { name: "Decision" })).toContainText("Refused by the application (422)");
  const viewer = await cluster.redoubt("token", "add", "no-titles");
  const input = encodeURIComponent(JSON.stringify({ json: { finding: "rule", limit: 1 } }));
  const seen = await fetch(`http://127.0.0.1:${cluster.portBase + 2}/trpc/quarantine.list?input=${input}`, {
    headers: { authorization: `Bearer ${viewer.token}` },
  });
  expect((await seen.json()).result.data.json.items[0].title).toMatch(/^Transfer \D+$/);
});

test("@long with the two-person rule turned on in the console, a release waits for an approver", async ({
  page,
  cluster,
}) => {
  const dialog = page.getByRole("dialog");
  const section = page.getByRole("region", { name: "Two-person rule" });
  const rule = {
    name: "hold-one",
    expression: 'operation == "deposit" && input.amount == 4321',
    action: "hold",
    mode: "enforce",
  } as const;
  await cluster.api.rules.save.mutate({ rule, skipBacktest: true, reason: "review one deposit" });
  const held = await call(cluster.caller, "deposit", { customer: first, account: "checking", amount: 4321 });
  await cluster.api.rules.remove.mutate({ name: rule.name, reason: "it is held" });
  try {
    await openLive(page, "/rules");
    await section.getByRole("button", { name: "Change…" }).click();
    await dialog.getByLabel("Screening rule").check();
    await dialog.getByLabel("Reason").fill("four eyes on money");
    await expectAccessible(page, "the two-person rule");
    await dialog.getByRole("button", { name: "Save" }).click();
    await expect(section).toContainText("On: a second person");
    const value = await cluster.redoubt("quarantine", "release", String(held.headers["redoubt-request-id"]));
    expect(value.state).toBe("waiting-second");
  } finally {
    await cluster.redoubt("quarantine", "two-person", "off");
    await cluster.redoubt("quarantine", "release", String(held.headers["redoubt-request-id"]));
  }
});
