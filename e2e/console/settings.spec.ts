import { open } from "../support/navigation.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

test("@slow a setting is refused with its cause, then changed and audited", async ({ page, cluster }, info) => {
  await page.goto("/");
  await open(page, "Cluster", "Settings");
  const dialog = page.getByRole("dialog");
  const save = dialog.getByRole("button", { name: "Save" });
  try {
    await page.getByRole("button", { name: "Change trust-proxy" }).click();
    await dialog.getByLabel("trust-proxy").fill("10.0.0.0/8\n10.0.0.0/33");
    await save.click();
    await expect(dialog.getByLabel("trust-proxy")).toHaveAccessibleDescription(/10\.0\.0\.0\/33/);
    await expectAccessible(page, "a refused setting");
    await page.screenshot({ path: info.outputPath("refused.png") });
    await dialog.getByRole("button", { name: "Cancel" }).click();

    await page.getByRole("button", { name: "Change open-metrics" }).click();
    await dialog.getByLabel("open-metrics").check();
    await save.click();
    await expect(dialog.getByRole("alert")).toContainText("admin-address");
    await dialog.getByRole("button", { name: "Cancel" }).click();

    await page.getByRole("button", { name: "Change rejuvenationMs" }).click();
    await dialog.getByLabel("rejuvenationMs").fill("5m");
    await save.click();
    await expect(dialog.getByLabel("rejuvenationMs")).toHaveAccessibleDescription(/at least 10m/);
    await dialog.getByLabel("rejuvenationMs").fill("6h");
    await save.click();
    const row = page.getByRole("row", { name: /rejuvenationMs/ });
    await expect(row).toContainText("6h");
    await page.getByRole("button", { name: "Change rejuvenationMs" }).click();
    await expect(dialog.getByLabel("rejuvenationMs")).toHaveValue("6h");
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await expect(row).toContainText(cluster.access.email);
    await expectAccessible(page, "the settings");
    await page.screenshot({ path: info.outputPath("changed.png"), fullPage: true });
    const entries = await cluster.redoubt("audit", "list", "--action", "config.set");
    expect(entries).toContainEqual(expect.objectContaining({ subject: "rejuvenationMs", outcome: "succeeded" }));
  } finally {
    await cluster.redoubt("config", "set", "rejuvenationMs=none");
  }
});
