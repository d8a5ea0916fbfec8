import { call } from "../../harness/http.ts";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { attack, reworded } from "../../support/attack.ts";
import { openLive } from "../../support/log-in.ts";
import { decide } from "../../support/review.ts";
import { expect, expectAccessible, test } from "../../support/test.ts";

const statusesFrom = (cluster: LocalCluster, addresses: string[]) =>
  Promise.all(
    addresses.map(
      async (localAddress) => (await call({ ...cluster.caller, localAddress }, "balance", { customer: 7 })).status,
    ),
  );

test("one payload from four clients is one review and one incident: released, reopened, and confirmed in bulk", async ({
  page,
  cluster,
}) => {
  const clients = ["ana", "ben", "cem", "dia"].map((name) => `${name}-shop`);
  const addresses = clients.map((_, index) => `127.9.7.${index + 1}`);
  for (const [index, client] of clients.entries())
    await attack(cluster, { client, address: addresses[index] ?? "", body: reworded("sent by four") });
  const row = page.getByRole("table", { name: "Quarantine" }).getByRole("row").filter({ hasText: "-shop" });
  const decision = page.getByRole("complementary", { name: "Decision" });
  const dialog = page.getByRole("dialog");
  const send = async (action: string) => {
    await dialog.getByLabel("Reason").fill(`${action} for the four`);
    await dialog.getByRole("button", { name: action }).click();
    await expect(dialog).toHaveCount(0);
  };
  await openLive(page, "/quarantine?by=payload");
  await expect(row).toContainText(clients.join(", "));
  const incidents = async () => {
    const all: { subjects: string[] }[] = await cluster.api.incidents.groups.query({ limit: 100 });
    return all
      .map(({ subjects }) => subjects.filter((name) => clients.includes(name)))
      .filter((names) => names.length > 0);
  };
  await expect.poll(incidents).toEqual([clients]);

  await test.step("releasing the first alone names the other three, and unblocks them", async () => {
    await row.getByRole("link").click();
    await decision.getByLabel("Apply to all 4 undecided requests with this payload").uncheck();
    await decision.getByRole("button", { name: "Unblock sender…" }).click();
    await expect(dialog).toContainText(
      "Unblocks (sent the same payload): client ben-shop, client cem-shop, client dia-shop",
    );
    const reviewed = page.url();
    await send("Unblock sender");
    if (page.url() !== reviewed) await page.goBack();
    expect(await statusesFrom(cluster, addresses)).toEqual([200, 200, 200, 200]);
  });
  await test.step("on a phone, reopening is in reach without scrolling and blocks all four again", async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.evaluate(() => window.scrollTo(0, 0));
    await expect(decision.getByRole("button", { name: "Reopen…" })).toBeInViewport({ ratio: 1 });
    await decision.getByRole("button", { name: "Reopen…" }).click();
    await send("Reopen");
    expect(await statusesFrom(cluster, addresses)).toEqual([403, 403, 403, 403]);
    await expect(decision.getByRole("button", { name: "Reject and block…" })).toBeInViewport({ ratio: 1 });
    await expectAccessible(page, "a review on a phone");
  });
  await test.step("one decision confirms all four", async () => {
    await openLive(page, "/quarantine?by=payload&state=all");
    await row.getByRole("checkbox").check();
    await page
      .getByRole("region", { name: "Bulk decision" })
      .getByRole("button", { name: "Reject and block…" })
      .click();
    await expect(dialog).toContainText("Reject 4 requests and block their senders?");
    await expect(dialog).toContainText("Confirms the block of: client ana-shop");
    await send("Reject and block");
    await expect(row).toContainText(/Rejected and blocked$/);
    await expect(row.getByRole("checkbox")).toBeDisabled();
  });
  const filters = ["--action", "quarantine.release", "--text", "Unblock sender for the four"];
  const entries = await cluster.redoubt("audit", "list", ...filters);
  expect(entries).toMatchObject([
    { outcome: "succeeded", summary: expect.stringMatching(/unblocked ana-shop, ben-shop.*removed 1 signature/) },
  ]);
});

test("@long confirming the rerun of a released attack blocks the attacker, as the dialog says", async ({
  page,
  cluster,
}) => {
  const address = "127.9.7.11";
  await attack(cluster, { client: "rita", address, body: reworded("rita") });
  const listed = await cluster.redoubt("quarantine", "list");
  const { requestId } = listed.find(({ client }: { client: string }) => client === "rita");
  const preview = await cluster.redoubt("quarantine", "release", requestId, "--rerun", "--dry-run");
  expect(await statusesFrom(cluster, [address])).toEqual([403]);
  const released = await cluster.redoubt("quarantine", "release", requestId, "--rerun");
  expect(released.effects).toEqual(preview.sentences);

  const decision = page.getByRole("complementary", { name: "Decision" });
  await openLive(page, "/quarantine");
  await page.getByRole("row").filter({ hasText: "rita" }).getByRole("link").click();
  await expect(page).toHaveURL(`/quarantine/${released.rerunRequestId}`);
  await decision.getByRole("button", { name: "Reject and block…" }).click();
  await expect(page.getByRole("dialog")).toContainText(`Blocks for 7 days: client rita, address ${address}.`);
  await page.keyboard.press("Escape");
  expect(await statusesFrom(cluster, [address])).toEqual([200]);
  await decide(page, "Reject and block", "it failed again");
  await expect(decision).toContainText("Decided by");
  expect(await statusesFrom(cluster, [address])).toEqual([403]);
  const signatures = await cluster.redoubt("signature");
  expect(signatures).toContainEqual(expect.objectContaining({ requestId: released.rerunRequestId }));
});
