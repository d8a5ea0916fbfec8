import { waitUntilLive } from "../../support/log-in.ts";
import { expect, test } from "../../support/test.ts";

test("an old URL redirects, and a phone has a menu that closes after a choice", async ({ page }) => {
  await page.goto("/degrees");
  await expect(page).toHaveURL("/replication");
  await waitUntilLive(page);
  const sections = page.getByRole("navigation", { name: "Pages", exact: true });
  await expect(sections.getByRole("link")).toHaveCount(8);
  await expect(sections.locator("[aria-current=page]")).toHaveText("Replication");

  await page.setViewportSize({ width: 390, height: 844 });
  await expect(sections).toBeHidden();
  await page.getByRole("button", { name: "Menu" }).click();
  await sections.getByRole("link", { name: "Alerts" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Alerts");
  await expect(sections).toBeHidden();
});
