import { expect, onTestFinished, test } from "vitest";
import { openHttpReceiver } from "../../../../../../../tooling/test/http-receiver.ts";
import { useAlerts } from "../alerts.test-support.ts";

const world = useAlerts();
const DAY = 24 * 60;
const pollAt = async (...minutes: number[]): Promise<void> => {
  for (const minute of minutes) await world.alerts.checks.poll(minute * 60_000);
};
const openTitles = async (): Promise<string[]> =>
  (await world.database.answering(({ incidents }) => incidents.list({ limit: 9, openOnly: true }))).map(
    ({ title }) => title,
  );

test("an expired mail password is found within a day without a mail, and saving the settings ends the incident", async () => {
  const server = await world.openMailServer();
  await pollAt(0, 10);
  server.password = "changed";
  const before = server.connections;
  await pollAt(11, DAY, DAY + 10);
  expect([server.connections - before, await openTitles()]).toEqual([1, []]);
  await pollAt(DAY + 15);
  expect(await openTitles()).toEqual(["Redoubt cannot log in to the mail server"]);
  expect((await world.alerts.senders.mail.show())?.problem).toContain("wrong password");
  server.password = "secret";
  await world.alerts.retryNow("email");
  await pollAt(DAY + 16);
  expect([await openTitles(), server.mails]).toEqual([[], []]);
});

test.each([
  ["matrix", "/#/!room:example.org?token", "GET /_matrix/client/v3/account/whoami", 401],
  ["matrix", "/#/!room:example.org?token", "GET /_matrix/client/v3/rooms/!room%3Aexample.org/joined_members", 403],
  ["telegram", "/bot1:abc/sendMessage?chat_id=-7", "GET /bot1:abc/getChat?chat_id=-7", 401],
  ["discord", "/api/webhooks/1/abc/slack?thread_id=2", "GET /api/v10/webhooks/1/abc", 404],
  ["alertmanager", "/", "POST /api/v2/alerts[]", 401],
] as const)("%s at %s fails when %s gets %i, and recovers", async (channel, address, refused, status) => {
  let isValid = false;
  const requests = new Set<string>();
  const receiver = await openHttpReceiver(({ method, path, body }) => {
    requests.add(`${method} ${path}${body}`);
    return isValid || `${method} ${path}${body}` !== refused ? 200 : status;
  });
  onTestFinished(() => receiver.close());
  await world.insert("slack", `${receiver.url}/unchecked`);
  await world.insert(channel, receiver.url + address);
  const state = async () => (await world.alerts.list(null)).find((each) => each.channel === channel);
  await pollAt(0, 10);
  expect((await state())?.state).toBe("active");
  expect([...requests].filter((each) => !each.startsWith("GET") && each !== refused)).toEqual([]);
  await pollAt(15);
  expect(await state()).toMatchObject({
    state: "flagged",
    flaggedBecause: expect.stringContaining(`check: ${status}`),
  });
  expect(await openTitles()).toEqual([expect.stringContaining("Alerts do not reach")]);
  isValid = true;
  await pollAt(30);
  expect([(await state())?.state, await openTitles()]).toEqual(["active", []]);
});
