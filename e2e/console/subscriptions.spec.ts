import { confirm } from "../support/confirm.ts";
import { openLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";
import { openWebhookReceiver } from "../support/webhook-receiver.ts";

test("@slow a subscription is edited in place and paused, and a new address has to be verified", async ({
  page,
  cluster,
}) => {
  const receiver = await openWebhookReceiver();
  try {
    const subscriptionId = await cluster.subscribe(receiver);
    await openLive(page, "/alerts");
    const { host } = new URL(receiver.url);
    const row = page
      .getByRole("table", { name: "Subscriptions" })
      .getByRole("row")
      .filter({ hasText: `${host}/` });
    const dialog = page.getByRole("dialog", { name: "Edit subscription" });

    await row.getByRole("button", { name: "Edit" }).click();
    await dialog.getByLabel("Severity").selectOption("Critical only");
    await dialog.getByLabel("Notify").selectOption("If unacknowledged for 15 min");
    await expect(dialog.getByLabel("New address"), "another owner's address").toHaveCount(0);
    await dialog.getByRole("button", { name: "Save" }).click();
    await expect(row).toContainText(/Critical only.*15 min.*active/);
    await row.getByRole("button", { name: "Pause" }).click();
    const until = page.getByRole("dialog").getByLabel("Until");
    await until.fill("2020-01-01T00:00");
    await until.press("Enter");
    await expect(until).toHaveAccessibleDescription("expected a time in the future");
    await until.fill("");
    await until.press("Enter");
    await expect(row).toContainText(/paused.*until it is resumed/);
    await row.getByRole("button", { name: "Resume" }).click();
    await expect(row).toContainText("active");
    await cluster.api.subscriptions.remove.mutate({ subscriptionId });

    await page.getByLabel("Channel").selectOption("Webhook");
    await page.getByLabel("Webhook URL").fill(`${receiver.url}?old`);
    await page.getByRole("button", { name: "Subscribe" }).click();
    await row.getByRole("button", { name: `Edit ${receiver.url}?old` }).click();
    await dialog.getByLabel("New address").fill("ftp://localhost/");
    await dialog.getByRole("button", { name: "Save" }).click();
    await expect(dialog.getByLabel("New address")).toHaveAccessibleDescription("expected an http or https URL");
    await expectAccessible(page, "a subscription being edited");
    await dialog.getByLabel("New address").fill(`${receiver.url}?new`);
    await dialog.getByRole("button", { name: "Save" }).click();
    await expect(row, "the old address is gone").toHaveText([/\?new.*unverified/]);
    await row.getByRole("button", { name: "Remove" }).click();
    await confirm(page);
    await expect(row).toHaveCount(0);
  } finally {
    await receiver.close();
  }
});
