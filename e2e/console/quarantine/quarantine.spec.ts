import type { Page } from "@playwright/test";
import { ApplicationFolders, HELD_STATEMENTS } from "../../applications/application-folders.ts";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { attack, endTrialOfImports, reworded } from "../../support/attack.ts";
import { tabTo } from "../../support/keyboard.ts";
import { openLive } from "../../support/log-in.ts";
import { decide } from "../../support/review.ts";
import { expect, test } from "../../support/test.ts";

const shownLimitMs = 2_000;

const rowOf = (page: Page, client: string) =>
  page.getByRole("table", { name: "Quarantine" }).getByRole("row").filter({ hasText: client });

/** A pattern from an earlier test's attack would stop the next one before it runs. */
async function forgetPatterns(cluster: LocalCluster): Promise<void> {
  const { learning, list } = cluster.api.signatures;
  for (const { requestId } of await cluster.quarantine())
    await expect.poll(async () => (await learning.query({ requestId }))?.state ?? "none").not.toMatch(/queued|running/);
  for (const { kind, signatureId } of await list.query())
    if (kind === "learned") await cluster.redoubt("signature", "remove", signatureId);
}

test("@quick an attack is on the open quarantine page within two seconds of its 403, without a reload", async ({
  page,
  cluster,
}) => {
  const client = "mallory";
  await forgetPatterns(cluster);
  await openLive(page, "/quarantine");
  await page.evaluate(() => Reflect.set(window, "loadedOnce", true));

  const row = rowOf(page, client);
  const [reply, shownAtMs] = await Promise.all([
    attack(cluster, { client, address: "127.9.0.7" }),
    row.waitFor().then(() => performance.now()),
  ]);
  expect(reply.status, reply.text).toBe(403);
  const delayMs = Math.round(shownAtMs - reply.answeredAtMs);
  test.info().annotations.push({ type: "shown after the 403", description: `${delayMs} ms` });
  expect(delayMs, "milliseconds from the 403 to the row").toBeLessThanOrEqual(shownLimitMs);
  expect(await page.evaluate(() => Reflect.get(window, "loadedOnce")), "the page was not loaded again").toBe(true);

  await row.getByRole("link").click();
  await expect(page.getByRole("region", { name: "Verdict" })).toContainText(
    /import-statement.*mallory from 127\.9\.0\.7/,
  );
  await expect(page.getByRole("complementary", { name: "Decision" })).toContainText("New");
  const listed = await cluster.redoubt("quarantine", "list");
  const { check } = listed.find((entry: { client: string }) => entry.client === client);
  expect(check, "the failed check is named").toMatch(/[a-z]{3}/);
  await expect(row).toContainText(`failed the check "${check}"`);
  const pages = page.getByRole("navigation", { name: "Pages", exact: true });
  await expect(pages.getByRole("link", { name: "Quarantine" })).toContainText(/[1-9]\d* open/);

  await pages.getByRole("link", { name: "Overview" }).click();
  const events = page.getByRole("list", { name: "Recent events" });
  await expect(events.getByText(/Quarantined .*mallory from 127\.9\.0\.7/)).toBeVisible();
  await expect(events.getByText(/Blocked 127\.9\.0\.7 and client mallory/)).toBeVisible();
  await expect(page.getByRole("region", { name: "Topology" })).toContainText(/[1-9]\d* quarantined or invalid/);
});

/** Markup, a terminal's escape sequence and a right-to-left override. */
const hostile = `<img src=x onerror="document.title='owned'"><script>document.title='owned'</script>\u001b[31m\u202egnp.exe`;

test("a payload is displayed inertly; a confirmation and a release appear live and are audited", async ({
  page,
  context,
  cluster,
}) => {
  const decision = page.getByRole("complementary", { name: "Decision" });
  const title = await test.step("two attacks with markup in them", async () => {
    for (const [client, address] of [
      ["trudy", "127.9.0.17"],
      ["oscar", "127.9.0.18"],
    ] as const) {
      const reply = await attack(cluster, { client, address, body: reworded(`${client} ${hostile}`) });
      expect(reply.status, reply.text).toBe(403);
    }
    await page.goto("/quarantine");
    await rowOf(page, "trudy").getByRole("link").click();
    await expect(page.getByRole("region", { name: "Verdict" })).toContainText("trudy");
    await expect(page).toHaveTitle(/^Quarantine/);
    return page.title();
  });

  await test.step("the failure is stated once, and the evidence is there on request", async () => {
    await expect(page.getByRole("region", { name: "Verdict" })).toContainText(
      /Unsafe input.*Sent bytrudy.*Would have changedaccount\/7Why it was stoppedIt failed the check "conserves": the sum/,
    );
    await expect(page.getByRole("region", { name: "Review" }).getByText(/sum over account objects/)).toHaveCount(1);
    await page.getByRole("button", { name: "Evidence" }).click();
    await expect(page.getByRole("region", { name: "Runs" })).toContainText("It failed on 3 different servers");
    for (const name of ["Replay", "Request", "History"]) {
      await expect(page.getByRole("region", { name, exact: true })).toContainText(/\w{3}/);
    }
    for (const name of ["Run it…", "Unblock sender…", "Reject…", "Reject and block…"]) {
      await expect(decision.getByRole("button", { name })).toBeVisible();
    }
  });

  await test.step("the trace shows that three servers failed on it, so the request is at fault", async () => {
    await page.getByRole("link", { name: "Request trace" }).click();
    await expect(page).toHaveURL(/\/requests\//);
    const fault = page.getByRole("region", { name: "Fault attribution" });
    await expect(fault).toContainText(/The request.*It failed the check "conserves"/);
    const attempts = page.getByRole("table", { name: "Attempts" });
    const servers = await attempts.getByRole("link", { name: /^execution-server-\d/ }).allTextContents();
    expect(new Set(servers).size, servers.join()).toBe(3);
    await expect(attempts.getByText(/failed/).first()).toBeVisible();
    await expect(page.getByRole("list", { name: "Answers" })).toContainText("403");
    await page.getByText(/^Hops \(/).click();
    await expect(page.getByRole("table", { name: "Hops" })).toContainText("no change with this ID can be verified");
    await page.goBack();
    await expect(page.getByRole("region", { name: "Verdict" })).toBeVisible();
  });

  await test.step("the payload is shown inert in all three forms", async () => {
    await page.getByRole("button", { name: "Show payload" }).click();
    await expect(decision.getByLabel("Reason"), "one reason serves the whole review").toBeFocused();
    await decision.getByLabel("Reason").fill("looking for the crafted field");
    await page.keyboard.press("Enter");
    const payload = page.getByRole("region", { name: "Payload", exact: true });
    for (const form of ["Text", "Formatted"]) {
      await payload.getByRole("tab", { name: form }).click();
      // By name: while one form fades out there are two panels.
      const panel = payload.getByRole("tabpanel", { name: form });
      await expect(panel).toContainText("<img src=x onerror=");
      await expect(panel).toContainText("__proto__");
      const shown = await panel.textContent();
      for (const character of ["\u001b", "\u202e"]) expect(shown, "as it is").not.toContain(character);
    }
    await payload.getByRole("tab", { name: "Hex" }).click();
    await expect(payload.getByRole("tabpanel", { name: "Hex" })).toContainText("000000");
    await expect(page.locator("img[src=x]")).toHaveCount(0);
    expect(await page.title(), "no script of the payload ran").toBe(title);
  });

  const list = await context.newPage();
  await openLive(list, "/quarantine?state=all");
  await test.step("a confirmation shows on the other page without a reload", async () => {
    await decision.getByLabel("Reason").clear();
    const dialog = page.getByRole("dialog");
    await decision.getByRole("button", { name: "Reject and block…" }).click();
    await dialog.getByRole("button", { name: "Reject and block" }).click();
    await expect(dialog.getByText("Expected a reason of at least 3 characters.")).toBeVisible();
    await dialog.getByLabel("Reason").fill("a real attack");
    await dialog.getByRole("button", { name: "Reject and block" }).click();
    await expect(page.getByRole("region", { name: "Review" })).toContainText("Rejected and blocked");
    await expect(rowOf(list, "trudy")).toContainText("Rejected and blocked");
  });
  await test.step("and so does a release", async () => {
    await page.goto("/quarantine");
    await rowOf(page, "oscar").getByRole("link").click();
    await decide(page, "Unblock sender", "a colleague's exercise");
    await expect(decision).toContainText("Unblocked without a run");
    await expect(rowOf(list, "oscar")).toContainText("Unblocked without a run");
  });
  await test.step("the audit log has both decisions and its hash chain is intact", async () => {
    await list.goto("/audit");
    const log = list.getByRole("table", { name: "Audit log" });
    await expect(log.getByRole("row").filter({ hasText: "a real attack" })).toContainText(cluster.access.email);
    await expect(log.getByRole("row").filter({ hasText: "a colleague's exercise" })).toContainText("release");
    await expect(log.getByRole("row").filter({ hasText: "looking for the crafted field" })).toBeVisible();
    await list.getByRole("button", { name: "Verify" }).click();
    await expect(list.getByRole("status").filter({ hasText: /chain|intact|entries/i })).toBeVisible();
  });
});

/** Deploys a version on the command line. The page shows it without a reload, and offers a rollback. */
async function rollBackByKeyboard(page: Page, cluster: LocalCluster): Promise<void> {
  const folders = new ApplicationFolders();
  const versions = page.getByRole("table", { name: "Versions" });
  const serving = versions.getByRole("row").filter({ hasText: "serves" });
  const dialog = page.getByRole("dialog", { name: "Roll back to version 1" });
  try {
    await openLive(page, "/applications");
    await expect(serving).toContainText("bank 1");
    await expect(page.getByText("No version to go back to")).toBeVisible();
    await cluster.redoubt("app", "deploy", folders.make(2, []));
    await expect(serving).toContainText("bank 2");
    await expect(page.getByRole("table", { name: "Operations" }).getByRole("row", { name: /^transfer/ })).toContainText(
      "conserves",
    );

    await tabTo(page, page.getByRole("button", { name: "Roll back to version 1" }));
    await page.keyboard.press("Enter");
    await expect(dialog).toContainText("No version of any object is changed or lost.");
    await tabTo(page, dialog.getByLabel("Reason"));
    await page.keyboard.type("rehearsed by keyboard");
    await expect(dialog.getByRole("button", { name: "Roll back to version 1" })).toBeDisabled();
    await tabTo(page, dialog.getByLabel("Type bank 1 to confirm"));
    await page.keyboard.type("bank 1");
    await tabTo(page, dialog.getByRole("button", { name: "Roll back to version 1" }));
    await page.keyboard.press("Enter");
    await expect(dialog).toHaveCount(0);
    await expect(serving).toContainText("bank 1");
    await page.goto("/audit");
    const entry = page.getByRole("table", { name: "Audit log" }).getByRole("row").filter({ hasText: "rehearsed" });
    await expect(entry).toContainText(cluster.access.email);
  } finally {
    folders.remove();
  }
}

test("a request is reviewed and a version is rolled back with the keyboard alone @long", async ({ page, cluster }) => {
  const client = "eve";
  const decision = page.getByRole("complementary", { name: "Decision" });
  const reply = await attack(cluster, { client, address: "127.9.0.27", body: reworded(client) });
  expect(reply.status, reply.text).toBe(403);
  await openLive(page, "/");

  await tabTo(
    page,
    page.getByRole("navigation", { name: "Pages", exact: true }).getByRole("link", { name: /^Quarantine/ }),
  );
  await page.keyboard.press("Enter");
  await tabTo(page, page.getByRole("button", { name: "Filters" }));
  await page.keyboard.press("Enter");
  await tabTo(page, page.getByLabel("Client", { exact: true }));
  await page.keyboard.type(client);
  await expect(page.getByRole("table", { name: "Quarantine" }).getByRole("row")).toHaveText([new RegExp(client)]);
  await tabTo(page, rowOf(page, client).getByRole("link"));
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(/\/quarantine\/[0-9a-f]{64}\?client=eve$/);
  await tabTo(page, decision.getByLabel("Reason"));
  await page.keyboard.type("found and judged by keyboard");
  await tabTo(page, decision.getByRole("button", { name: "Reject and block…" }));
  await page.keyboard.press("Enter");
  const submit = page.getByRole("dialog").getByRole("button", { name: "Reject and block" });
  await expect(submit).toBeEnabled();
  await tabTo(page, submit);
  await page.keyboard.press("Enter");
  await expect(decision).toContainText("found and judged by keyboard");
  await expect(decision).toContainText("Rejected and blocked");
  await rollBackByKeyboard(page, cluster);
});

test("held requests show their deadline; one is rejected, and one is released and fails again @long", async ({
  page,
  context,
  cluster,
}) => {
  const folders = new ApplicationFolders();
  const decision = page.getByRole("complementary", { name: "Decision" });
  const list = await context.newPage();
  const review = async (client: string, choice: string) => {
    await page.goto("/quarantine");
    await rowOf(page, client).getByRole("link").click();
    await expect(decision).toContainText(/Held until .+: its client waits\. Then it is rejected for good\./);
    await expect(decision, "a held one always runs when it is released").not.toContainText("Unblock sender");
    await decide(page, choice, `${client} was asked`);
  };
  try {
    await test.step("two requests are held", async () => {
      await cluster.redoubt("app", "deploy", folders.make(3, HELD_STATEMENTS));
      await endTrialOfImports(cluster, { client: "trent", address: "127.9.0.49" });
      for (const [client, address] of [
        ["peggy", "127.9.0.47"],
        ["victor", "127.9.0.48"],
      ] as const) {
        const reply = await attack(cluster, { client, address, body: reworded(client) });
        expect(reply.status, reply.text).toBe(202);
      }
      await openLive(list, "/quarantine?state=all");
      for (const client of ["peggy", "victor"]) await expect(rowOf(list, client)).toContainText(/\d+ [dhms] left/);
    });
    await test.step("a confirmed request is no longer shown as held on either page", async () => {
      await review("peggy", "Reject and block");
      await expect(decision).toContainText("Rejected and blocked");
      await expect(decision).not.toContainText("Held until");
      await expect(rowOf(list, "peggy")).toContainText("Rejected and blocked");
      await expect(rowOf(list, "peggy")).not.toContainText(" left");
    });
    await test.step("a released request runs, fails again, and returns for review as rejected", async () => {
      await review("victor", "Run it");
      await expect(rowOf(list, "victor")).not.toContainText(" left");
      await expect(rowOf(list, "victor").getByRole("checkbox")).toBeEnabled();
      await expect(decision).not.toContainText("Held until");
      await expect(decision.getByRole("button", { name: "Unblock sender…" })).toBeVisible();
    });
  } finally {
    folders.remove();
    await cluster.redoubt("app", "rollback");
  }
});
