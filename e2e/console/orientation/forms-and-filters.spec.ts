/** What every form and filter does, tried on a slow machine. */
import type { Page } from "@playwright/test";
import { callUntilAnswered } from "../../harness/http.ts";
import { openLive } from "../../support/log-in.ts";
import { expect, slowDown, test } from "../../support/test.ts";

/** Holds back the answers of a procedure until the returned function is called. */
async function holdBack(page: Page, procedure: string): Promise<() => void> {
  let release = () => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  await page.route(
    ({ pathname }) => pathname.split(/[/,]/).includes(procedure),
    (route) => released.then(() => route.continue()),
  );
  return release;
}

for (const [path, label, name] of [
  ["/clients", "Name, role or state", "q"],
  ["/blocks", "Search", "text"],
  ["/requests", "Client", "client"],
  ["/quarantine", "Client", "client"],
  ["/audit", "User", "actor"],
] as const)
  test(`@slow the filter of ${path} keeps what is typed with pauses`, async ({ page }) => {
    await openLive(page, path);
    if (path === "/quarantine") await page.getByRole("button", { name: "Filters" }).click();
    const field = page.getByRole("main").getByRole("textbox", { name: label, exact: true });
    await field.pressSequentially("shop-a", { delay: 330 });
    await expect(page).toHaveURL(`${path}?${name}=shop-a`);
    await expect(field).toHaveValue("shop-a");
    await page.reload();
    await expect(field).toHaveValue("shop-a");
  });

test("@slow a filter that is still being typed survives the choice of another, and Clear empties both", async ({
  page,
}) => {
  await openLive(page, "/blocks");
  const field = page.getByRole("main").getByRole("textbox", { name: "Search" });
  await field.fill("shop");
  await page.getByLabel("Type").selectOption("client");
  await expect(page).toHaveURL((url) => url.searchParams.get("text") === "shop" && url.searchParams.has("type"));
  await page.getByRole("button", { name: "Clear" }).click();
  await expect(page).toHaveURL("/blocks");
  await expect(field).toHaveValue("");
});

test("@slow a link to an older version shows that version in a new tab", async ({ context, cluster }) => {
  const deposit = () => callUntilAnswered(cluster.caller, "deposit", { customer: 77, account: "checking", amount: 1 });
  const requestId = String((await deposit()).headers["redoubt-request-id"]);
  for (let count = 0; count < 70; count++) await deposit();
  const { versions } = await cluster.api.state.versions.query({ requestId });
  const { number, epoch, slot } = versions.find(({ object }) => object === "account/77") ?? {};
  const page = await context.newPage();
  await slowDown(page);
  for (const rest of [`&slot=${slot}`, ""]) {
    await page.goto(`/state/account%2F77?version=${number}.${epoch}${rest}`);
    await expect(page.getByRole("region", { name: /^Version \d/ }).getByTitle(requestId)).toBeVisible();
  }
  await page.goto("/state/account%2F77?version=9999.1");
  await expect(page.getByText("Version 9999 was not found")).toBeVisible();
});

test("@slow the Replace dialog stays open while its replica goes down and up", async ({ page, cluster }) => {
  const name = "state-replica-3";
  const replace = page.getByRole("button", { name: `Replace ${name}`, includeHidden: true });
  await openLive(page, "/replication");
  await cluster.redoubt("server", "stop", name, "--kill");
  try {
    await replace.click();
  } finally {
    await cluster.redoubt("server", "start", name);
  }
  await expect(replace).toHaveCount(0);
  await expect(page.getByRole("dialog", { name: `Replace ${name}` })).toBeVisible();
});

test("@slow Enter waits for the preview, and a cancelled reason does not return", async ({ page, cluster }) => {
  const host = "203.0.113.9";
  await cluster.api.blocks.block.mutate({ host, reason: "a test of forms" });
  await openLive(page, "/blocks");
  const dialog = page.getByRole("dialog");
  const row = page.getByRole("row", { name: host, includeHidden: true });
  const release = await holdBack(page, "blocks.preview");
  await row.getByRole("button").click();
  await dialog.getByLabel("Reason").fill("not meant");
  await dialog.getByRole("button", { name: "Cancel" }).click();

  await row.getByRole("button").click();
  await expect(dialog.getByLabel("Reason")).toHaveValue("");
  await dialog.getByLabel("Reason").fill("meant");
  await dialog.getByRole("button", { name: "Unblock" }).press("Enter");
  await expect(dialog).toContainText("Waiting for the preview");
  release();
  await expect(row).toHaveCount(0);
  const entries = await cluster.redoubt("audit", "list", "--action", "hosts.unblock");
  expect(entries).toContainEqual(expect.objectContaining({ subject: host, reason: "meant", outcome: "succeeded" }));
});

test("@slow an error appears at its field, in the field's unit", async ({ page, cluster }) => {
  await cluster.api.clients.add.mutate({ client: "shop-forms" });
  await openLive(page, "/clients");
  await page.getByRole("button", { name: "Rotate key of shop-forms" }).click();
  const dialog = page.getByRole("dialog");
  const keep = dialog.getByLabel("Accept the current key for");
  for (const [typed, error] of [
    ["soon", "expected a duration such as 30m, 6h or 7d"],
    ["90d", "expected at most 30d"],
  ] as const) {
    await keep.fill(typed);
    await keep.press("Enter");
    await expect(keep).toHaveAccessibleDescription(error);
    await expect(keep).toBeFocused();
    await expect(dialog.getByRole("alert")).toHaveCount(0);
  }
  await keep.fill("6h");
  await keep.press("Enter");
  await expect(dialog.getByLabel("New key")).toBeVisible();

  await openLive(page, "/storage?action=retention");
  const size = dialog.getByLabel("Size limit per replica");
  await size.fill("1MiB");
  await size.press("Enter");
  await expect(size).toHaveAccessibleDescription("expected at least 16 MiB");

  await openLive(page, "/history");
  await page.getByLabel("Request ID").fill("xyz");
  await page.keyboard.press("Enter");
  await expect(page.getByLabel("Request ID")).toHaveAccessibleDescription(/^expected a request ID/);
});

test("@slow a + or − that is disabled says why", async ({ page }) => {
  await openLive(page, "/replication");
  const fewer = page.getByRole("button", { name: "State masters: fewer" });
  const more = page.getByRole("button", { name: "State masters: more" });
  await expect(fewer).toBeDisabled();
  await expect(fewer).toHaveAccessibleDescription("3 is the minimum.");
  await more.click();
  await more.click();
  await expect(more).toHaveAccessibleDescription("7 is the maximum.");
  // A touch screen shows no tooltip.
  await more.click({ force: true });
  await expect(page.getByRole("status").filter({ hasText: "7 is the maximum." })).toBeVisible();
});
