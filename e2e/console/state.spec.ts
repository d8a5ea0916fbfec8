import type { Page } from "@playwright/test";
import { call, callUntilAnswered } from "../harness/http.ts";
import { openLive } from "../support/log-in.ts";
import { expect, test } from "../support/test.ts";

const replicas = ["state-replica-1", "state-replica-2", "state-replica-3"];

/** The page of a successful request shows each server's part and its duration. */
async function seeEveryHop(page: Page, requestId: string, server: string): Promise<void> {
  await expect(page).toHaveURL(`/requests/${requestId}`);
  await page.getByText(/^Hops \(/).click();
  const hops = page.getByRole("table", { name: "Hops" });
  const hop = (name: string, event: string) => hops.getByRole("row", { name: new RegExp(`\\d ms ${name} ${event}`) });
  await expect(hop(server, "dispatched")).toContainText("attempt 1 in epoch");
  const stored = hop("state-replica-\\d", "stored").filter({ hasText: "is durable" });
  await expect.poll(() => stored.count(), "two make it durable, a slow third may get it from them").toBeGreaterThan(1);
  await expect(hop("traffic-regulator-1", "answered")).toContainText("200, released");
  await expect(hop("state masters", "verified")).toContainText(/in slot \d+; counted the tests of state-replica-\d/);
  await expect(page.getByRole("table", { name: "Attempts" }).getByText(/^state-replica-\d passed$/)).toHaveCount(2);
  await expect(page.getByRole("list", { name: "Answers" })).toContainText("200");
  await expect(page.getByText("Fault attribution")).toHaveCount(0);
  await expect(page.getByText("Some details are missing")).toHaveCount(0);

  // The phases add up to the client's latency.
  const sum = page.getByRole("paragraph").filter({ hasText: "from admission to response" });
  const total = Number.parseFloat((await sum.textContent()) ?? "");
  const parts = await page.getByRole("list", { name: "Where the time went" }).getByRole("listitem").allTextContents();
  const took = parts.map((text) => Number.parseFloat(text.match(/([\d.]+) ms$/)?.[1] ?? "NaN"));
  expect(Math.abs(took.reduce((all, each) => all + each, 0) - total), `${parts} of ${total} ms`).toBeLessThan(1);

  // Search from any page by a prefix of the request ID, then follow the link to the versions that it wrote.
  const box = page.getByRole("searchbox", { name: "Search", exact: true });
  await openLive(page, "/nodes");
  await page.keyboard.press("/");
  await expect(box).toBeFocused();
  await page.keyboard.type(`${requestId.slice(0, 12)}\n`);
  await expect(page).toHaveURL(`/requests/${requestId}`);
  const versions = page.getByRole("table", { name: "Versions written" });
  await expect(versions.getByRole("row", { name: /account\/1/ })).toContainText("3 identical replicas");
  await versions.getByRole("link", { name: "account/1" }).click();
  await expect(page.getByRole("region", { name: /^Version \d/ }).getByTitle(requestId)).toBeVisible();
}

test("@long a new version is found by object, request and server, with its trace and equal C1 on three replicas", async ({
  page,
  cluster,
}) => {
  const deposit = async (): Promise<string> => {
    const input = { customer: 1, account: "checking", amount: 4200 };
    const reply = await callUntilAnswered(cluster.caller, "deposit", input);
    expect(reply.status, reply.text).toBe(200);
    return String(reply.headers["redoubt-request-id"]);
  };
  const rowOf = (table: string, requestId: string) =>
    page
      .getByRole("table", { name: table, exact: true })
      .getByRole("row")
      .filter({ has: page.getByTitle(requestId) });

  // The newest versions are live: this one appears on a page that is open already.
  await openLive(page, "/state?show=versions");
  await page.evaluate(() => Reflect.set(window, "loadedOnce", true));
  const requestId = await deposit();
  expect(requestId).toMatch(/^[0-9a-f]{64}$/);
  await expect(rowOf("Versions", requestId)).toContainText("account/1");
  await expect(rowOf("Versions", requestId)).toContainText(/execution-server-\d/);
  const server = (await rowOf("Versions", requestId).textContent())?.match(/execution-server-\d/)?.[0] ?? "";

  // By request id: what it changed and nothing else.
  await page.getByLabel("Request ID", { exact: true }).fill(requestId.toUpperCase());
  const summary = page.getByRole("region", { name: "The request" });
  await expect(summary).toContainText("deposit");
  await expect(page.getByRole("table", { name: "Versions" }).getByRole("row")).toHaveCount(2);
  expect(await page.evaluate(() => Reflect.get(window, "loadedOnce")), "the page was not loaded again").toBe(true);
  // The field still has the focus and the capitals. Leaving it must not cancel the navigation.
  await summary.getByRole("link", { name: "Every hop, verdict and version" }).click();
  await seeEveryHop(page, requestId, server);

  // By server and time.
  await page.goto("/state?show=versions");
  await page.getByLabel("Execution server").selectOption(server);
  await page.getByLabel("Until").fill("2001-01-01T00:00");
  await expect(page.getByText("No version matches")).toBeVisible();
  await page.getByLabel("Until").fill("");
  await expect(rowOf("Versions", requestId)).toBeVisible();

  // By name.
  await page.getByRole("navigation", { name: "What to find" }).getByRole("link", { name: "Objects" }).click();
  await page.getByLabel("Object name or prefix").fill("account/1");
  await page.getByRole("button", { name: "Find" }).click();
  await expect(page).toHaveURL("/state?prefix=account/1");
  await expect(page.getByRole("table", { name: "Objects" }).getByRole("rowheader").first()).toHaveText("account/1");
  await page.getByRole("button", { name: "Open" }).click();
  await expect(page).toHaveURL("/state/account%2F1");

  // The newest verified version is selected, and shows its client, execution server and testers.
  const detail = page.getByRole("region", { name: /^Version \d/ });
  await expect(detail.getByTitle(requestId)).toBeVisible();
  await expect(detail).toContainText("deposit");
  await expect(detail).toContainText(/Tested by.*state-replica-\d/);
  await expect(detail).toContainText("3 of 3 replicas store the same bytes.");

  // A new version appears in the timeline and the grid without a reload, and the selection stays.
  const grid = page.getByRole("table", { name: "Copies" });
  const chosen = grid.getByRole("row").filter({ has: page.getByRole("button", { pressed: true }) });
  const number = Number((await chosen.getByRole("button").textContent())?.split(" ")[0]);
  await chosen.getByRole("button").click();
  await deposit();
  const line = page.getByRole("listbox", { name: "Versions on the line" });
  await expect(line.getByRole("option", { name: new RegExp(`^Version ${number + 1}, verified$`) })).toBeVisible();
  await expect(detail.getByRole("heading")).toHaveText(`Version ${number}`);

  // The same C1 everywhere.
  await expect(grid.getByRole("columnheader")).toHaveText(["Version", "Status", ...replicas, "Decided"]);
  const cells = chosen.getByTitle(/^[0-9a-f]{64}$/);
  await expect(cells, "the checksums of three replicas").toHaveCount(replicas.length);
  const titles = await cells.evaluateAll((found) => found.map((each) => each.getAttribute("title")));
  expect(new Set(titles).size, "one and the same C1").toBe(1);
  await expect(page.getByText(/Copies of .* differ/)).toHaveCount(0);

  // Move along the timeline with the keyboard.
  await line.getByRole("option", { selected: true }).press("ArrowLeft");
  await expect(detail.getByRole("heading")).toHaveText(`Version ${number - 1}`);
  await expect(line.getByRole("option", { selected: true })).toBeFocused();
});

test("@long a pending request is cancelled from its page, and the result agrees with the client's response", async ({
  page,
  cluster,
}) => {
  // No server has this account in its cache, so the attempt waits for the replicas.
  const input = { customer: 5613, account: "checking", amount: 1 };
  const idempotencyKey = "to-be-cancelled";
  const dialog = page.getByRole("dialog");
  const pids = (await cluster.servers("state-replica")).map(({ pid }) => Number(pid));
  for (const pid of pids) process.kill(pid, "SIGSTOP");
  try {
    const waiting = await call(cluster.caller, "deposit", input, idempotencyKey);
    await openLive(page, `/requests/${waiting.headers["redoubt-request-id"]}`);
    await page.getByRole("button", { name: "Cancel request…" }).click();
    await dialog.getByLabel("Reason").fill("it is stuck");
    const sent = page.waitForRequest(/requests\.cancel/);
    await dialog.getByRole("button", { name: "Cancel request" }).click();
    await sent;
  } finally {
    for (const pid of pids) process.kill(pid, "SIGCONT");
  }
  // The command races with the replicas, so either outcome is right.
  const reply = await callUntilAnswered(cluster.caller, "deposit", input, { idempotencyKey });
  expect(reply.status).toBeLessThan(500);
  if (!reply.text.includes("/problems/cancelled")) await expect(dialog).toContainText("it had already taken effect");
  else await expect(page.getByText("It had no effect, and was cancelled by admin@")).toBeVisible();
});
