import { expect, type Page } from "@playwright/test";

/** On the page of a quarantined request. */
export async function decide(page: Page, choice: string, reason: string): Promise<void> {
  const [panel, dialog] = [page.getByRole("complementary", { name: "Decision" }), page.getByRole("dialog")];
  await panel.getByLabel("Reason").fill(reason);
  await panel.getByRole("button", { name: `${choice}…` }).click();
  await dialog.locator("[type=submit]").click();
  await expect(dialog).toHaveCount(0);
}
