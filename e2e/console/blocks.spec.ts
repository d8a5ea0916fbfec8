import { call } from "../harness/http.ts";
import { attack, reworded } from "../support/attack.ts";
import { tabTo } from "../support/keyboard.ts";
import { openLive, waitUntilLive } from "../support/log-in.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

const hostile = `<img src=x onerror="document.title='owned'">\u202e`;

test("an attacker's block appears live; manual blocks, the allow list and unblocking apply at once", async ({
  page,
  cluster,
}) => {
  const address = "127.9.0.57";
  const statusFrom = async (localAddress: string) =>
    (await call({ ...cluster.caller, localAddress }, "balance", { customer: 7 })).status;
  const blocked = page.getByRole("table", { name: "Blocked" });
  const allowed = page.getByRole("table", { name: "Allow list" });
  const dialog = page.getByRole("dialog");
  const order = async (verb: "Block" | "Allow", label: string, name: string) => {
    await page.getByRole("button", { name: `${verb}…` }).click();
    await dialog.getByLabel(label).fill(name);
    await dialog.getByLabel("Duration").fill("1h");
    await dialog.getByLabel("Reason").fill(`${verb} ${hostile}`);
    await dialog.getByRole("button", { name: verb }).click();
    await expect(dialog).toHaveCount(0);
  };
  await openLive(page, "/blocks");

  await attack(cluster, { client: "walter", address: "127.9.0.58", body: reworded("walter") });
  const walter = blocked.getByRole("row", { name: /^walter/ });
  await walter.getByRole("button", { name: "Unblock client walter" }).click();
  await expect(dialog).toContainText(
    /Unblocks: client walter\.Lifts the block until [^.]+\.Stays blocked for the same request: address 127\.9\.0\.58\./,
  );
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await expect(walter.getByRole("link", { name: /^request/ })).toHaveAttribute("href", /^\/quarantine\/[0-9a-f]{64}$/);

  await order("Block", "Client, address or network", address);
  const row = blocked.getByRole("row", { name: new RegExp(`^${address}`) });
  await expect(row).toContainText('<img src=x onerror="');
  expect(await statusFrom(address), "blocked").toBe(403);
  await order("Allow", "Client, address or network", "127.9.0.57/32");
  await expect(row).toContainText("on the allow list");
  expect(await statusFrom(address), "blocked, and on the allow list").toBe(200);
  await allowed.getByRole("button", { name: "Remove address 127.9.0.57/32 from the allow list" }).click();
  await expect(dialog).toContainText(`Blocked again at once: address ${address}.`);
  await dialog.getByLabel("Reason").fill("tried");
  await dialog.getByRole("button", { name: "Remove" }).click();
  await expect(row).not.toContainText("on the allow list");
  expect(await statusFrom(address), "blocked again").toBe(403);

  await tabTo(page, row.getByRole("button", { name: `Unblock address ${address}` }));
  await page.keyboard.press("Enter");
  await tabTo(page, dialog.getByLabel("Reason"));
  await page.keyboard.type("tried by keyboard");
  await tabTo(page, dialog.getByRole("button", { name: "Unblock" }));
  await page.keyboard.press("Enter");
  // Rows cannot be located while a dialog is open.
  await expect(dialog).toHaveCount(0);
  await expect(row).toHaveCount(0);
  expect(await statusFrom(address), "unblocked").toBe(200);

  await cluster.redoubt("block", "add", address, "--for", "2s");
  await expect(row).toBeVisible();
  await expect(row, "its time is over").toHaveCount(0);
});

test("a network is blocked, found by the filters and unblocked; a refused block is audited as refused", async ({
  page,
  cluster,
}) => {
  const statusFrom = async (localAddress: string) =>
    (await call({ ...cluster.caller, localAddress }, "balance", { customer: 7 })).status;
  const names = page.getByRole("table", { name: "Blocked" }).getByRole("rowheader");
  const dialog = page.getByRole("dialog");
  await cluster.redoubt("block", "add", "user:7", "--for", "10m");
  await openLive(page, "/blocks");
  await page.getByRole("button", { name: "Block…" }).click();
  await dialog.getByLabel("Reason").fill("a scanning network");
  await dialog.getByLabel("Client, address or network").fill("127.0.0.0/8");
  await dialog.getByRole("button", { name: "Block" }).click();
  await expect(dialog).toContainText("contains 127.0.0.0/16");
  await dialog.getByLabel("Client, address or network").fill("127.9.8.9/24");
  await dialog.getByRole("button", { name: "Block" }).click();
  await expect(dialog).toHaveCount(0);
  expect([await statusFrom("127.9.8.200"), await statusFrom("127.9.9.1")]).toEqual([403, 200]);

  await page.getByLabel("Type").selectOption("End user");
  await expect(names).toHaveText(["user:7user"]);
  await page.getByRole("button", { name: "Clear" }).click();
  await page.getByPlaceholder("name, address or reason").fill("127.9.8.200");
  await expect(names).toHaveText(["127.9.8.0/24network"]);
  await page.reload();
  await waitUntilLive(page);
  await expect(names).toHaveText(["127.9.8.0/24network"]);
  await page.getByRole("button", { name: "Unblock network 127.9.8.0/24" }).click();
  await dialog.getByLabel("Reason").fill("it has stopped");
  await dialog.getByRole("button", { name: "Unblock" }).click();
  await expect(dialog).toHaveCount(0);
  expect(await statusFrom("127.9.8.200")).toBe(200);

  await page.goto("/audit?text=a+scanning+network");
  const entries = page.getByRole("table", { name: "Audit log" }).getByRole("row").filter({ hasText: "hosts.block" });
  await expect(entries).toHaveText([/Block 127\.9\.8\.9\/24 .*Succeeded/, /Block 127\.0\.0\.0\/8 .*Refused.*contains/]);
  await waitUntilLive(page);
  await page.getByLabel("Outcome").selectOption("Refused");
  await expect(entries).toHaveCount(1);
  await expectAccessible(page, "a refused order");
});

test("the policy for end users is switched and audited", async ({ page }) => {
  const dialog = page.getByRole("dialog");
  await openLive(page, "/blocks");
  await expect(page.getByText("The policy is gradual.")).toBeVisible();
  for (const policy of ["strict", "gradual"]) {
    await page.getByRole("button", { name: `Switch to ${policy}…` }).click();
    await dialog.getByLabel("Reason").fill("trying the policies");
    await dialog.getByRole("button", { name: "Switch" }).click();
    await expect(dialog).toHaveCount(0);
    await expect(page.getByText(`The policy is ${policy}.`)).toBeVisible();
  }
  await page.goto("/audit?text=trying+the+policies");
  await expect(page.getByRole("row").filter({ hasText: "hosts.setPolicy" })).toHaveText([
    /to gradual.*Succeeded/,
    /to strict.*Succeeded/,
  ]);
});
