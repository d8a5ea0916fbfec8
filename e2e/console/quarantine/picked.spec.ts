/** A decision starts from what was picked, and its sender learns of a later run. */
import type { Page } from "@playwright/test";
import { type Caller, call, send } from "../../harness/http.ts";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { openLive } from "../../support/log-in.ts";
import { decide } from "../../support/review.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

const reason = "a test of what was picked";

const rowsOf = (page: Page) => page.getByRole("table", { name: "Quarantine" }).getByRole("row");
const depositOf = (customer: number, amount: number) => ({ customer, account: "checking", amount });

/** Holds deposits of these clients and amounts, by a rule that is gone afterwards. */
async function hold(cluster: LocalCluster, customer: number, deposits: [client: string, amount: number][]) {
  const { api } = cluster;
  const expression = `operation == "deposit" && input.customer == ${customer}`;
  const rule = { name: `picked-${customer}`, expression, action: "hold", mode: "enforce" } as const;
  await api.rules.save.mutate({ rule, skipBacktest: true, reason });
  const callers = new Map<string, Caller>();
  const held: { requestId: string; caller: Caller; retry: () => ReturnType<typeof call> }[] = [];
  for (const [client, amount] of deposits) {
    const caller = callers.get(client) ?? { ...cluster.caller, key: (await api.clients.add.mutate({ client })).key };
    callers.set(client, caller);
    const idempotencyKey = `held-${held.length}`;
    const retry = () => call(caller, "deposit", depositOf(customer, amount), idempotencyKey);
    await expect.poll(async () => (await retry()).status).toBe(202);
    const requestId = String((await retry()).headers["redoubt-request-id"]);
    await expect(() => api.quarantine.item.query({ requestId })).toPass();
    held.push({ requestId, caller, retry });
  }
  await api.rules.remove.mutate({ name: rule.name, reason });
  const states = () =>
    Promise.all(held.map(async ({ requestId }) => (await api.quarantine.item.query({ requestId })).state));
  return { held, states, check: rule.name };
}

test("@slow a filter limits Apply to all, keys decide the selected rows, and Enter waits for the preview", async ({
  page,
  cluster,
}) => {
  const [dialog, decision] = [page.getByRole("dialog"), page.getByRole("complementary", { name: "Decision" })];
  const { held, states, check } = await hold(cluster, 670, [
    ["picked-a", 5],
    ["picked-a", 5],
    ["picked-b", 5],
    ["picked-b", 6],
  ]);
  await openLive(page, "/quarantine?by=payload&client=picked-a");
  await expect(decision.getByLabel("Apply to all 2 undecided requests")).toBeChecked();
  await decision.getByRole("button", { name: "Run them…" }).click();
  await expect(dialog.locator("tbody tr")).toHaveText([/picked-a/, /picked-a/]);
  await dialog.getByLabel("Reason").fill("a reason that is cancelled");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await decision.getByRole("button", { name: "Reject…" }).click();
  await expect(dialog.getByLabel("Reason")).toHaveValue("");

  await openLive(page, `/quarantine?check=${check}`);
  await expect(decision.getByLabel("Reason")).toHaveValue("");
  for (const index of [2, 3]) await rowsOf(page).nth(index).getByRole("checkbox").check();
  let answerPreview = (): void => undefined;
  const gate = new Promise<void>((resolve) => {
    answerPreview = resolve;
  });
  await page.route(/quarantine\.preview/, (route) => gate.then(() => route.continue()));
  await page.keyboard.press("d");
  await expect(dialog).toContainText("Reject 2 requests?");
  await dialog.getByLabel("Reason").fill(reason);
  await page.keyboard.press("Enter");
  await expect(dialog).toContainText("Waiting for the preview");
  answerPreview();
  await expect.poll(states).toEqual(["new", "new", "rejected", "rejected"]);

  await cluster.redoubt("quarantine", "reject", held[0]?.requestId ?? "");
  await openLive(page, "/incidents?state=open");
  await expect(page.getByText(`1 request held for review by the rule "${check}"`)).toBeVisible();
  await cluster.redoubt("quarantine", "reject", held[1]?.requestId ?? "");
});

test("after Reject, Reopen and Run it, the client gets the reply and both traces link to each other", async ({
  page,
  cluster,
}) => {
  test.slow();
  const [dialog, decision] = [page.getByRole("dialog"), page.getByRole("complementary", { name: "Decision" })];
  const [request] = (await hold(cluster, 671, [["pays-twice", 7]])).held;
  if (!request) throw new Error("nothing was held");
  const { requestId, caller, retry } = request;
  await openLive(page, `/quarantine/${requestId}`);
  await decide(page, "Reject", "by mistake");
  await expect.poll(async () => (await retry()).status).toBe(403);
  expect((await call(caller, "deposit", depositOf(671, 7))).status).toBe(200);
  await decide(page, "Reopen", "it was fine");
  await expect(decision).toContainText(`Reopened by ${cluster.access.email}: “it was fine”`);

  await decision.getByRole("button", { name: "Run it…" }).click();
  await expect(dialog).toContainText(/was told that 1 request had been rejected.*sent the same again.*has succeeded/);
  await dialog.getByLabel("Reason").fill(reason);
  await expect(dialog.getByRole("button", { name: "Run it" })).toBeDisabled();
  await dialog.getByLabel("although the sender has sent the same again").check();
  await expectAccessible(page, "a run that repeats a request");
  await dialog.getByRole("button", { name: "Run it" }).click();
  await expect.poll(async () => (await retry()).status).toBe(200);
  const polled = JSON.parse((await send(caller, `/v1/requests/${requestId}`, { method: "GET" })).text);
  expect(polled).toMatchObject({ requestId, state: "verified", status: 200 });

  await openLive(page, `/requests/${requestId}`);
  await expect(page.getByText(`${cluster.access.email} ran this request after its rejection`)).toBeVisible();
  await page.getByRole("link", { name: "Trace of that run" }).click();
  await expect(page).toHaveURL(`/requests/${polled.runId}`);
  await expect(page.getByText(`${cluster.access.email} started this run`)).toBeVisible();
  await page.getByRole("link", { name: "Trace of the rejected request" }).click();
  await expect(page).toHaveURL(`/requests/${requestId}`);
});
