import type { LocalCluster } from "../harness/local-cluster.ts";
import { openMailServer, setMailServer } from "../support/mail-server.ts";
import { expect, test } from "../support/test.ts";
import { openWebhookReceiver } from "../support/webhook-receiver.ts";

const REPLACED_LIMIT_MS = 60_000;
/** If the manager is killed while it sends a message, its successor resends it after a minute. */
const SENT_LIMIT_MS = 120_000;
const TEST_LIMIT_MS = 360_000;

const killManager = (cluster: LocalCluster) =>
  cluster.killServer(
    ({ component }: { component: string }) => component === "configuration-manager",
    REPLACED_LIMIT_MS,
  );
/** The ID by which a mail server recognises a duplicate. */
const messageId = (mail: string): string => /^Message-ID: <(.+)@example\.org>$/im.exec(mail)?.[1] ?? "none";

test("@long messages survive a manager crash before and during delivery, and keep their IDs", async ({ cluster }) => {
  test.setTimeout(TEST_LIMIT_MS);
  let mail = await openMailServer();
  let webhook = await openWebhookReceiver();
  const webhookPort = Number(new URL(webhook.url).port);
  await setMailServer(cluster, mail.port);
  await cluster.acknowledgeIncidents();
  const mailed = await cluster.api.subscriptions.add.mutate({
    channel: "email",
    address: "dora@example.org",
    minimumSeverity: "critical",
  });
  const posted = await cluster.api.subscriptions.add.mutate({
    channel: "webhook",
    address: webhook.url,
    minimumSeverity: "info",
  });
  const both = [mailed.subscriptionId, posted.subscriptionId];
  const tests = async () =>
    (await cluster.api.subscriptions.deliveries.query({ limit: 500 })).filter(
      (each) => each.purpose === "test" && both.includes(each.subscriptionId),
    );
  const statesOfTests = async () => (await tests()).map(({ state }) => state);
  const idsOf = async (subscriptionId: string) =>
    (await tests()).filter((each) => each.subscriptionId === subscriptionId).map(({ deliveryId }) => deliveryId);
  const posts = () => webhook.received.filter(({ purpose }) => purpose === "test").map(({ deliveryId }) => deliveryId);
  try {
    await expect.poll(() => [mail.mails.length, webhook.received.length]).toEqual([1, 1]);
    const code = /The code is (\d{6})/.exec(mail.mails[0] ?? "")?.[1] ?? "";
    await cluster.api.subscriptions.verify.mutate({ subscriptionId: mailed.subscriptionId, code });
    await cluster.api.subscriptions.verify.mutate({
      subscriptionId: posted.subscriptionId,
      code: webhook.received[0]?.code ?? "",
    });

    await test.step("queued but not sent", async () => {
      await Promise.all([mail.close(), webhook.close()]);
      for (const subscriptionId of both) await cluster.api.subscriptions.testSend.mutate({ subscriptionId });
      await expect.poll(statesOfTests).toEqual(["delayed", "delayed"]);
      await killManager(cluster);
      mail = await openMailServer(mail.port);
      webhook = await openWebhookReceiver(webhookPort);
      await expect.poll(statesOfTests, { timeout: SENT_LIMIT_MS }).toEqual(["sent", "sent"]);
      expect(mail.mails.map(messageId)).toEqual(await idsOf(mailed.subscriptionId));
      expect(posts()).toEqual(await idsOf(posted.subscriptionId));
    });

    await test.step("sent but not acknowledged", async () => {
      mail.isSilent = webhook.isSilent = true;
      for (const subscriptionId of both) await cluster.api.subscriptions.testSend.mutate({ subscriptionId });
      await expect.poll(() => [mail.mails.length, posts().length]).toEqual([2, 2]);
      await killManager(cluster);
      mail.isSilent = webhook.isSilent = false;
      await expect.poll(statesOfTests, { timeout: SENT_LIMIT_MS }).toEqual(["sent", "sent", "sent", "sent"]);
      // The manager cannot know whether they arrived, so it resends them with the same IDs.
      expect([mail.mails.length, posts().length]).toEqual([3, 3]);
      expect(new Set(mail.mails.map(messageId))).toEqual(new Set(await idsOf(mailed.subscriptionId)));
      expect(new Set(posts())).toEqual(new Set(await idsOf(posted.subscriptionId)));
    });
  } finally {
    for (const subscriptionId of both) await cluster.api.subscriptions.remove.mutate({ subscriptionId });
    await Promise.all([mail.close(), webhook.close()]);
  }
});
