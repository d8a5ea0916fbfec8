import type { Page } from "@playwright/test";
import { ApplicationFolders, EXPLOIT_AMOUNT, WEAK_BANK } from "../applications/application-folders.ts";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import { balance } from "../load/bank.ts";
import { openLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

const ACCOUNTS = Array.from({ length: 30 }, (_, index) => 901 + index);
const HONEST_TRANSFERS = 120;

interface Transfer {
  readonly from: number;
  readonly to: number;
  readonly amount: number;
}

/** The checking balances of a bank that is sent only the honest transfers. */
class HonestBank {
  readonly #caller: Caller;
  readonly balances: number[];

  constructor(caller: Caller, balances: number[]) {
    this.#caller = caller;
    this.balances = balances;
  }

  async transfer(input: Transfer): Promise<void> {
    expect((await callUntilAnswered(this.#caller, "transfer", input)).status).toBe(200);
    const [from, to] = [ACCOUNTS.indexOf(input.from), ACCOUNTS.indexOf(input.to)];
    if ((this.balances[from] ?? 0) < input.amount) return;
    this.balances[from] = (this.balances[from] ?? 0) - input.amount;
    this.balances[to] = (this.balances[to] ?? 0) + input.amount;
  }
}

const balancesOf = (caller: Caller): Promise<number[]> =>
  Promise.all(ACCOUNTS.map(async (customer) => (await balance(caller, customer)).checking));

async function confirm(page: Page, action: string, reason: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByRole("button", { name: action, exact: true }).click();
  await expect(dialog).toBeHidden();
}

async function expectUsable(page: Page, what: string): Promise<void> {
  await expectAccessible(page, what);
  for (const [width, colorScheme] of [
    [390, "dark"],
    [1440, "dark"],
    [1440, "light"],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
    await page.screenshot({ path: test.info().outputPath(`${what} ${width} ${colorScheme}.png`), fullPage: true });
  }
}

async function searchAndCheck(page: Page, attack: string): Promise<void> {
  await openLive(page, "/applications");
  await page.getByRole("button", { name: "Check the history" }).click();
  await expect(page.getByText(/^1 change fails the tests of version/)).toBeVisible();
  await expect(page.getByRole("table", { name: "Changes that fail" }).getByRole("rowheader")).toHaveText([
    attack.slice(0, 10),
  ]);

  const search = page.getByRole("region", { name: "1. Search the changes" });
  await search.getByLabel("Client").fill("forger");
  await search.getByRole("button", { name: "Search" }).click();
  await expect(search.getByRole("rowheader")).toHaveCount(2);
  await search.getByRole("button", { name: "Details" }).first().click();
  await search.getByRole("button", { name: "Show before and after" }).click();
  await confirm(page, "Show", "to see what it did");
  await expect(search.getByRole("table", { name: "State changes" })).toContainText("account/902");
  await expectUsable(page, "history");
}

async function apply(page: Page, reason: string): Promise<void> {
  await page.getByRole("button", { name: "Apply…" }).click();
  await confirm(page, "Apply", reason);
  await expect(page.getByText("Applied", { exact: true })).toBeVisible();
}

test("@long money that a weak test let through is found, removed, and the repair undone", async ({ page, cluster }) => {
  test.setTimeout(8 * 60_000);
  const folders = new ApplicationFolders();
  const { current } = await cluster.api.applications.status.query();
  const deploy = (folder: string) => cluster.redoubt("app", "deploy", folder);
  try {
    await deploy(folders.make(71, WEAK_BANK));
    const forger = { ...cluster.caller, key: (await cluster.redoubt("client", "add", "forger")).key };
    const honest = new HonestBank(cluster.caller, await balancesOf(cluster.caller));
    const created = await callUntilAnswered(forger, "transfer", { from: 901, to: 902, amount: EXPLOIT_AMOUNT });
    expect((await callUntilAnswered(forger, "transfer", { from: 902, to: 903, amount: 600_000 })).status).toBe(200);
    await honest.transfer({ from: 903, to: 904, amount: 300_000 });
    for (let index = 0; index < HONEST_TRANSFERS; index++) {
      const first = index % 10 === 0 ? 903 : 911;
      await honest.transfer({ from: first + (index % 4), to: first + 4 + (index % 3), amount: 1 + index });
    }
    await deploy(folders.make(72, []));

    await searchAndCheck(page, created.headers["redoubt-request-id"] as string);
    await page.getByRole("button", { name: "Plan to remove 1 failing change" }).click();
    await expect(page.getByRole("button", { name: "Apply…" })).toBeVisible();
    const graph = page.getByRole("region", { name: "Graph of the affected requests" });
    await expect(graph.getByRole("button", { name: /Removed/ })).toHaveCount(1);
    await expect(graph.getByRole("button", { name: /Other outcome/ })).toHaveCount(2);
    await graph.getByRole("button", { name: /by forger Other outcome/ }).click();
    await expect(page.getByRole("region", { name: "Affected requests", exact: true })).toContainText(
      /refused.*account\/902/,
    );
    await page.getByRole("button", { name: "Show before and after" }).click();
    await confirm(page, "Show", "to review the plan");
    await expectUsable(page, "plan");

    await honest.transfer({ from: 904, to: 930, amount: 7 });
    const damaged = await balancesOf(cluster.caller);
    expect(damaged).not.toEqual(honest.balances);
    await apply(page, "forged money");
    expect(await balancesOf(cluster.caller)).toEqual(honest.balances);

    await page.getByRole("button", { name: "Plan to undo it" }).click();
    await apply(page, "to see the earlier state again");
    expect(await balancesOf(cluster.caller)).toEqual(damaged);
  } finally {
    folders.remove();
    await cluster.api.applications.rollback.mutate({ to: current, reason: "the test is over" }).catch(() => undefined);
  }
});
