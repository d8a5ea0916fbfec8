import { openLive } from "../support/log-in.ts";
import { openMailServer } from "../support/mail-server.ts";
import { open } from "../support/navigation.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

const ADDRESS = "carol@localhost";

test.beforeEach(({ cluster }) => cluster.acknowledgeIncidents());

test("@long an e-mail address is verified, receives alerts, and unsubscribes by link without a login", async ({
  page,
  browser,
  cluster,
}) => {
  // An earlier test may have left its mail server.
  await cluster.api.senders.setMail.mutate(null);
  const server = await openMailServer();
  try {
    await openLive(page, "/alerts/channels");
    await page.getByRole("button", { name: "Set up the mail server" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Security").selectOption("Opportunistic TLS");
    await dialog.getByLabel("Server", { exact: true }).fill("127.0.0.1");
    await dialog.getByLabel("Port").fill(String(server.port));
    await dialog.getByLabel("From address").fill("Redoubt <root@localhost>");
    await expect(dialog.getByLabel("Security").getByRole("option")).toHaveText([
      "STARTTLS",
      "Implicit TLS",
      "Opportunistic TLS",
      "None",
    ]);
    await dialog.getByText("Certificate options").click();
    await expectAccessible(page, "the mail server");
    await dialog.getByRole("button", { name: "Save and connect" }).click();
    await expect(dialog).toHaveCount(0);

    await open(page, "Alerts");
    await page.getByLabel("E-mail address").fill(ADDRESS);
    await page.getByRole("button", { name: "Subscribe" }).click();
    await expect.poll(() => server.mails.length).toBe(1);
    const code = /The code is (\d{6})/.exec(server.mails[0] ?? "")?.[1] ?? "";
    await page.getByLabel(`Verification code for ${ADDRESS}`).fill(code);
    const subscription = page
      .getByRole("table", { name: "Subscriptions" })
      .getByRole("row")
      .filter({ hasText: ADDRESS });
    await subscription.getByRole("button", { name: "Verify" }).click();
    await expect(subscription).toContainText("active");
    await page.getByRole("button", { name: `Send test to ${ADDRESS}` }).click();
    await expect.poll(() => server.mails.length).toBe(2);

    const headers = (server.mails[1] ?? "").replace(/\n\s+/g, " ");
    expect(headers, "one-click needs HTTPS").not.toMatch(/^List-Unsubscribe-Post:/im);
    const link = /^List-Unsubscribe: <([^>]+)>$/im.exec(headers)?.[1] ?? "";
    const { add, verify } = cluster.api.subscriptions;
    const { subscriptionId } = await add.mutate({ channel: "email", address: ADDRESS, minimumSeverity: "critical" });
    await expect.poll(() => server.mails.length).toBe(3);
    await verify.mutate({ subscriptionId, code: /The code is (\d{6})/.exec(server.mails[2] ?? "")?.[1] ?? "" });
    const elsewhere = await browser.newPage({ storageState: { cookies: [], origins: [] } });
    await elsewhere.goto(link);
    await expect(subscription, "programs open links, too").toContainText(["active", "active"]);
    await elsewhere.getByRole("button", { name: "Unsubscribe" }).click();
    await expect(elsewhere.getByText("It has 1 other subscription.")).toBeVisible();
    await elsewhere.getByRole("button", { name: "Unsubscribe from all" }).click();
    await expect(elsewhere.getByText("this address gets no more alerts")).toBeVisible();
    await elsewhere.close();
    await page.reload();
    await expect(subscription).toHaveCount(0);
    await openLive(page, "/audit?action=subscriptions.unsubscribe");
    await expect(page.getByRole("table", { name: "Audit log" })).toContainText(
      /anonymous.*unsubscribe link.*Unsubscribe \w{8} \(email to …@localhost, of /,
    );
  } finally {
    await server.close();
  }
});
