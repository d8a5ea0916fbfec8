import { readFileSync } from "node:fs";
import { call, callUntilAnswered } from "../harness/http.ts";
import { attack, reworded } from "../support/attack.ts";
import { openLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

test("@long a rule is written, backtested and enforced, then exported, removed and imported", async ({
  page,
  cluster,
}) => {
  test.setTimeout(240_000);
  const deposit = (amount: number) => ({ customer: 611, account: "checking", amount });
  const statusOf = async (amount: number) => (await call(cluster.caller, "deposit", deposit(amount))).status;
  const large = await callUntilAnswered(cluster.caller, "deposit", deposit(6_000));
  await callUntilAnswered(cluster.caller, "deposit", deposit(5));
  await attack(cluster, { client: "rhea", address: "127.9.0.71", body: reworded("rhea") });
  const dialog = page.getByRole("dialog");
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const confirm = async (action: string) => {
    await button(`${action}…`).click();
    await dialog.getByLabel("Reason").fill("<b>until the limit is checked</b>");
    await dialog.getByRole("button", { name: action }).click();
    await expect(dialog).toHaveCount(0);
  };

  await openLive(page, "/rules");
  await page.getByRole("link", { name: "New rule" }).click();
  await page.getByLabel("Name", { exact: true }).fill("large-deposits");
  const expression = page.getByRole("textbox", { name: "Expression" });
  await expression.fill('operation == "deposit" &&\n  inptu.amount > 5000');
  await expect(page.getByText("Line 2, column 3: unknown variable inptu")).toBeVisible();
  await expect(page.locator("mark")).toHaveText("inptu");
  await expectAccessible(page, "the rule editor");
  await expression.fill('operation == "deposit" && input.customer == 611 && input.amount > 5000 || client == "rhea"');
  await expect(page.getByText("The expression is valid.")).toBeVisible();
  await button("Save rule").click();

  await expect(page.getByRole("heading", { name: "large-deposits" })).toBeVisible();
  await expect(button("Enforce…")).toBeDisabled();
  await button("Run backtest").click();
  await expect(page.getByText("Some verified requests match.")).toBeVisible();
  const linksOf = (kind: string) => page.getByRole("table", { name: `Matching ${kind} requests` }).getByRole("link");
  await expect(linksOf("verified")).toHaveAttribute("href", `/requests/${large.headers["redoubt-request-id"]}`);
  await expect(linksOf("quarantined")).toHaveAttribute("href", /^\/quarantine\/[0-9a-f]{64}$/);
  expect(await statusOf(7_000), "shadow mode only counts").toBe(200);

  await confirm("Enforce");
  expect([await statusOf(7_000), await statusOf(5_000)]).toEqual([403, 200]);
  await expect(page.getByRole("table", { name: "Recent hits" }).getByRole("row")).toContainText([
    "Outcome",
    "Rejected",
    "Counted",
  ]);
  await expect(page.getByRole("table", { name: "History" })).toContainText("<b>until the limit is checked</b>");
  await expectAccessible(page, "a rule with its backtest");

  await page.getByRole("main").getByRole("link", { name: "Rules" }).click();
  const row = page.getByRole("table", { name: "Rules" }).getByRole("row", { name: /^large-deposits/ });
  await expect(row).toContainText(/Enforced.*Reject matching requests2.*console/);
  const download = page.waitForEvent("download");
  await button("Export").click();
  const buffer = readFileSync(await (await download).path());
  await row.getByRole("link").click();
  await confirm("Remove");
  expect(await statusOf(7_000), "removed").toBe(200);

  await page.getByRole("main").getByRole("link", { name: "Rules" }).click();
  await button("Import…").click();
  await dialog
    .getByLabel("File", { exact: true })
    .setInputFiles({ name: "rules.json", mimeType: "application/json", buffer });
  await expect(dialog).toContainText("Createdlarge-deposits");
  expect(await statusOf(7_000), "only previewed").toBe(200);
  await dialog.getByRole("button", { name: "Import" }).click();
  await expect(row).toContainText(/Enforced.*import/);
  expect(await statusOf(7_000), "imported").toBe(403);
  await row.getByRole("link").click();
  await confirm("Remove");
});
