import type { Page } from "@playwright/test";
import { closeScratch, openScratch } from "../../../tooling/setup/scratch.mjs";
import { call, type Caller } from "../../harness/http.ts";
import { LocalCluster } from "../../harness/local-cluster.ts";
import { logIn, openLive } from "../../support/log-in.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

const reason = "a test of the inbox";
const KEYS_MAX = 4;

const rowsOf = (page: Page) => page.getByRole("table", { name: "Quarantine" }).getByRole("row");
const titleOf = (page: Page) => page.getByRole("region", { name: "Verdict" }).getByRole("heading");

async function holdDeposits({ api }: LocalCluster, name: string, customer: number, holdSeconds: number) {
  const expression = `operation == "deposit" && input.customer == ${customer}`;
  const rule = { name, expression, action: "hold", mode: "enforce", holdSeconds } as const;
  await api.rules.save.mutate({ rule, skipBacktest: true, reason });
}

async function newCaller(cluster: LocalCluster, client: string): Promise<Caller> {
  const caller = { ...cluster.caller, key: (await cluster.api.clients.add.mutate({ client })).key };
  await expect.poll(async () => (await call(caller, "balance", { customer: 1 })).status).toBe(200);
  return caller;
}

async function deposit(caller: Caller, customer: number, amount: number, status = 202): Promise<string> {
  const reply = await call(caller, "deposit", { customer, account: "checking", amount });
  expect(reply.status, reply.text).toBe(status);
  return String(reply.headers["redoubt-request-id"]);
}

test("ten held requests are decided with at most four keys each, while the list changes", async ({ page, cluster }) => {
  test.slow();
  const { api } = cluster;
  const dialog = page.getByRole("dialog");
  const stateOf = async (requestId: string) => (await api.quarantine.item.query({ requestId })).state;
  const caller = await newCaller(cluster, "inbox");
  await holdDeposits(cluster, "inbox", 660, 3_600);
  await holdDeposits(cluster, "inbox-urgent", 661, 1_800);
  const held: string[] = [];
  for (let amount = 901; amount <= 910; amount++) held.push(await deposit(caller, 660, amount));
  await openLive(page, "/quarantine?client=inbox");
  await expect(rowsOf(page)).toHaveCount(10);

  await page.keyboard.press("?");
  await expect(dialog).toContainText("Reject and block");
  await expectAccessible(page, "the shortcuts");
  await page.keyboard.press("r");
  await page.keyboard.press("Escape");
  await expect(dialog, "a key does nothing behind a dialog").toHaveCount(0);

  await page.keyboard.press("p");
  await page.keyboard.type("rude words for all shortcuts: jkxb");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("region", { name: "Formatted payload" }).locator("mark")).toHaveText(['"customer": 660']);
  await expectAccessible(page, "the inbox");

  let urgent = "";
  await page.evaluate(() => {
    const count = ({ key, target }: KeyboardEvent) => {
      const isTyped = target instanceof HTMLInputElement && key.length === 1;
      if (!isTyped) Reflect.set(window, "keys", Reflect.get(window, "keys") + 1);
    };
    window.addEventListener("keydown", count, true);
  });
  for (const [index, requestId] of held.entries()) {
    await page.evaluate(() => Reflect.set(window, "keys", 0));
    await expect(titleOf(page)).toContainText(String(901 + index));
    // A more urgent request takes the first row, but neither the place of the open one nor its decision.
    if (index === 0) {
      urgent = await deposit(caller, 661, 999);
      await expect(rowsOf(page).first()).toContainText("999");
    }
    if (index > 0) await expect(titleOf(page)).toBeFocused();
    await page.keyboard.press(index % 2 === 0 ? "r" : "d");
    await expect(dialog.getByRole("rowheader")).toHaveText([new RegExp(requestId.slice(0, 12))]);
    await expect(dialog.getByLabel("Reason")).toBeFocused();
    await page.keyboard.type("checked by phone");
    await page.keyboard.press("Enter");
    await expect(dialog).toHaveCount(0);
    expect(await page.evaluate(() => Reflect.get(window, "keys"))).toBeLessThanOrEqual(KEYS_MAX);
  }
  await expect(titleOf(page), "the end of the list leads to its start").toContainText("999");
  await expect(page.getByRole("region", { name: "Review" }).getByRole("status")).toContainText(/Rejected:.*910/);
  await expect
    .poll(() => Promise.all([...held, urgent].map(stateOf)))
    .toEqual([...held.map((_, index) => (index % 2 === 0 ? "released" : "rejected")), "new"]);

  await cluster.redoubt("quarantine", "reject", urgent);
  await expect(page.getByRole("complementary", { name: "Decision" })).toContainText("Decided by");
  await page.keyboard.press("r");
  await expect(dialog, "what somebody else has decided cannot be run").toHaveCount(0);
  for (const name of ["inbox", "inbox-urgent"]) await api.rules.remove.mutate({ name, reason });
});

/** The cluster holds at most 4,000 requests. The other 1,000 repeat a payload that a reviewer has blocked. */
async function fillQueue(cluster: LocalCluster): Promise<void> {
  const { api } = cluster;
  await holdDeposits(cluster, "many", 1, 7_200);
  const blocked = await deposit(await newCaller(cluster, "first"), 1, 77_777);
  await expect(() => api.quarantine.confirm.mutate({ requestId: blocked, reason })).toPass();
  const repeater = await newCaller(cluster, "repeater");
  await cluster.redoubt("block", "allow-list", "add", "repeater", "--client", "--for", "1h");
  const senders = await Promise.all([1, 2, 3, 4].map((number) => newCaller(cluster, `sender-${number}`)));
  await Promise.all(
    [...senders, repeater].map(async (caller, index) => {
      for (let sent = 1; sent <= 1_000; sent++)
        await (index < 4 ? deposit(caller, 1, index * 1_000 + sent) : deposit(caller, 1, 77_777, 403));
    }),
  );
}

test("@long with 5,000 requests in the queue, only the visible rows are rendered", async ({ page }) => {
  test.setTimeout(600_000);
  const cluster = new LocalCluster(await openScratch("inbox"));
  const rows = rowsOf(page);
  const expectOnlyVisibleRows = async () => {
    await expect(rows.nth(9)).toBeInViewport();
    expect(await rows.count()).toBeLessThanOrEqual(25);
    expect(await page.locator("main *").count()).toBeLessThan(1_000);
  };
  try {
    const { started } = await cluster.start();
    await fillQueue(cluster);
    // While the manager catches up, the cluster stays healthy and a request can be opened.
    const states = new Set<string>();
    const recorded = async () => {
      const { total, items } = await cluster.api.quarantine.list.query({ states: ["new"], limit: 1 });
      for (const { requestId } of items) await cluster.api.quarantine.item.query({ requestId });
      states.add((await cluster.api.cluster.status.query()).health.state);
      return total;
    };
    await test.step("the manager records them", () =>
      expect.poll(recorded, { timeout: 120_000, intervals: [2_000] }).toBe(5_000));
    expect([...states]).toEqual(["ok"]);
    await page.context().clearCookies();
    await logIn(page, started.console);
    await openLive(page, `${started.console.url}/quarantine`);
    const table = page.getByRole("table", { name: "Quarantine" });
    await expect(table).toHaveAttribute("aria-rowcount", "5000");
    await expectOnlyVisibleRows();

    await rows.first().getByRole("checkbox").check();
    await page.mouse.wheel(0, 56 * 2_500);
    await expect(table.locator('[aria-rowindex="2505"]')).toContainText(" left");
    await expectOnlyVisibleRows();
    await table.locator('[aria-rowindex="2505"]').getByRole("link").click();
    for (let step = 1; step <= 60; step++) {
      await page.keyboard.press("j");
      await expect(page.getByText(`${(2_505 + step).toLocaleString("en-GB")} of 5,000`)).toBeVisible();
    }
    await expect(table.locator('[aria-rowindex="2565"]')).toBeInViewport();
    await expectAccessible(page, "a long queue");

    await expect(page.getByText("1 request selected")).toBeVisible();
    const [top] = (await cluster.api.quarantine.groups.query({ by: "request", limit: 1 })).groups;
    await cluster.redoubt("quarantine", "reject", top?.first.requestId ?? "");
    await expect(page.getByText("1 request selected"), "a tick out of view ends with its request").toHaveCount(0);
    await page.mouse.wheel(0, 56 * 5_000);
    await expect(table.locator('[aria-rowindex="4999"]')).toContainText("repeater");
    await expectOnlyVisibleRows();
  } finally {
    await closeScratch(cluster, { keepFolder: false });
  }
});
