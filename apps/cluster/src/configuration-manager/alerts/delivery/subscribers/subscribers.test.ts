/** Who gets an alert, and how often: topics, copies, repeats, codes and disabled owners. */
import { expect, onTestFinished, test } from "vitest";
import { openHttpReceiver } from "../../../../../../../tooling/test/http-receiver.ts";
import { waitUntil } from "../../../../adapters/testing/wait.ts";
import { disableUser } from "../../../access/people/disabling.ts";
import type { Person } from "../../../access/people/types.ts";
import type { AlertContent } from "../alert-deliverer.ts";
import { ada, useAlerts } from "../alerts.test-support.ts";
import type { HandOver, NewSubscription } from "../types.ts";

const world = useAlerts();
const MINUTE_MS = 60_000;
const FILTER = { kinds: [], minimumSeverity: "warning", afterMinutes: 0 } satisfies Partial<NewSubscription>;

async function openReceiver() {
  const hook = { status: 200, got: [] as { path: string; body: string }[] };
  const receiver = await openHttpReceiver(({ path, body }) => {
    if (hook.status === 200) hook.got.push({ path, body });
    return hook.status;
  });
  onTestFinished(() => receiver.close());
  return Object.assign(hook, { url: receiver.url, paths: () => hook.got.map(({ path }) => path).sort() });
}

/** Waits until the outbox has this many messages, and all are sent. */
const settled = (count: number): Promise<unknown> =>
  waitUntil(
    async () => (await world.rows()).map(({ state }) => state).join("") === "sent".repeat(count),
    `${count} sent`,
  );

const report = (kind: string) =>
  world.incidents.report({ key: kind, kind, title: kind, severity: "warning", subject: kind, text: "", evidence: {} });

test("a subscriber gets the chosen topics and what has none, and an earlier release's subscription everything", async () => {
  const hook = await openReceiver();
  await world.insert("slack", `${hook.url}/all`);
  for (const topic of ["reviews", "attacks", "availability", "capacity", "application"] as const)
    await world.alerts.update(await world.insert("slack", `${hook.url}/${topic}`), { ...FILTER, topics: [topic] });
  await world.start();
  const kinds = ["approval-needed", "outage", "disk-low", "operation-fault", "alert-channel-failed"];
  for (const kind of kinds) await report(kind);
  const resolve = await world.attack();
  await settled(17);
  const heard = (word: string) => hook.got.flatMap(({ path, body }) => (body.includes(word) ? [path] : [])).sort();
  expect([...kinds, "Quarantined"].map((word) => heard(word).join(""))).toEqual([
    "/all/reviews",
    "/all/availability",
    "/all/capacity",
    "/all/application",
    "/all/application/attacks/availability/capacity/reviews",
    "/all/attacks/reviews",
  ]);
  await resolve();
  await settled(20);
  expect(heard("[resolved]")).toEqual(["/all", "/attacks", "/reviews"]);
});

test("one address gets one copy, whoever subscribed it and however it is spelt; each webhook gets its own", async () => {
  const [{ mails }, hook] = [await world.openMailServer(), await openReceiver()];
  for (const [index, address] of ["ops@example.org", "Ops@Example.org", "ops@example.org"].entries()) {
    await world.insert("email", address, `user${index}`);
    await world.insert("slack", `${hook.url}/slack`, `user${index}`);
    await world.insert("webhook", `${hook.url}/webhook`, `user${index}`);
  }
  const resolve = await world.attack();
  await settled(9);
  expect([mails.length, hook.paths()]).toEqual([1, ["/slack", "/webhook", "/webhook", "/webhook"]]);
  await resolve();
  await settled(18);
  expect([mails.length, hook.got.length]).toEqual([2, 8]);
});

test("a critical incident is repeated once per interval and address, until it is acknowledged", async () => {
  const hook = await openReceiver();
  await world.insert("webhook", `${hook.url}/earlier`);
  for (const channel of ["webhook", "slack", "slack"] as const)
    await world.alerts.update(await world.insert(channel, `${hook.url}/${channel}`), { ...FILTER, repeatMinutes: 30 });
  const resolve = await world.attack();
  await settled(4);
  const pollIn = (minutes: number) => world.alerts.followUps.poll(Date.now() + minutes * MINUTE_MS);
  await pollIn(29);
  const { silenceId } = await world.alerts.silences.add({ about: null, reason: "test", forMs: MINUTE_MS }, ada);
  await pollIn(31);
  await world.alerts.endSilence(silenceId, ada);
  expect(await world.rows()).toHaveLength(4);
  await world.start();
  hook.got.length = 0;
  await Promise.all([pollIn(31), pollIn(31)]);
  await world.makeAllDue();
  await settled(6);
  expect(hook.paths()).toEqual(["/slack", "/webhook"]);
  const body = JSON.parse(hook.got.find(({ path }) => path === "/webhook")?.body ?? "") as AlertContent;
  expect(body).toMatchObject({
    repeat: 1,
    incident: { stage: "opened" },
    subject: expect.stringContaining("(reminder)"),
  });
  await pollIn(62);
  expect(await world.rows()).toHaveLength(8);
  await world.database.answering((store) =>
    store.incidentGroups.acknowledge(body.incident?.id ?? "", ada.name, new Date()),
  );
  await world.makeAllDue();
  await settled(6);
  await pollIn(600);
  expect([(await world.rows()).length, hook.got.length]).toEqual([6, 2]);
  await resolve();
  await settled(10);
});

test("a new code replaces the old one and its wrong guesses, five times a day", async () => {
  const hook = await openReceiver();
  const { subscriptionId, repeatMinutes } = await world.alerts.add(
    { ...FILTER, channel: "slack", address: hook.url },
    ada,
  );
  expect(repeatMinutes).toBe(60);
  await settled(1);
  const codes = () => hook.got.map(({ body }) => /code is (\d+)/.exec(body)?.[1] ?? "");
  const verify = (code = "") => world.alerts.verify({ subscriptionId, code });
  for (let guess = 0; guess < 5; guess++) await verify("wrong").catch(() => undefined);
  await expect(verify(codes()[0])).rejects.toThrow("send a new code");
  const results = await Promise.allSettled(Array.from({ length: 100 }, () => world.alerts.resendCode(subscriptionId)));
  expect(results.filter(({ status }) => status === "fulfilled")).toHaveLength(4);
  expect(results.at(-1)).toMatchObject({
    reason: { message: expect.stringContaining("5 codes were sent within a day") },
  });
  await waitUntil(async () => (await world.rows())[0]?.state === "sent", "the last code");
  await expect(verify(codes()[0])).rejects.toThrow("not the code");
  const { code } = ((await world.rows())[0]?.message ?? {}) as Pick<AlertContent, "code">;
  expect([codes().at(-1), (await verify(code)).state]).toEqual([code, "active"]);
  await expect(world.alerts.resendCode(subscriptionId)).rejects.toThrow("verified already");
});

/** Ada, and Bob with his API token. */
function staff() {
  const disabled = new Set<string>();
  const accounts = [ada.name, "bob@example.org"].map((name) => ({ name, user: name }));
  accounts.push({ name: "token:bob", user: "bob@example.org" });
  world.alerts.owners.use(async () =>
    accounts.map((each) => ({ ...each, role: "admin", isDisabled: disabled.has(each.user) })),
  );
  const people = { disable: async (email: string) => ({ email: disabled.add(email) && email }) as Person };
  const parts = { people, grants: { endFor: async () => ({}) }, owners: world.alerts.owners };
  const disableBob = (handOver?: HandOver) =>
    disableUser(parts, { email: "bob@example.org", reason: "left", handOver }, ada);
  return { disabled, disableBob };
}

test("a disabled user gets no alerts, not even waiting ones or after a restart, until enabled", async () => {
  const hook = await openReceiver();
  for (const owner of [ada.name, "bob@example.org", "token:bob"])
    await world.insert("slack", `${hook.url}/${owner}`, owner);
  hook.status = 503;
  await world.attack();
  await waitUntil(async () => (await world.rows()).filter(({ lastReply }) => lastReply).length === 3, "the attempts");
  expect(await staff().disableBob()).toMatchObject({ paused: [{}, {}], leavesOutagesUnheard: false });
  hook.status = 200;
  // The new manager cannot read the users.
  await world.start();
  await world.alerts.owners.sync();
  await world.alerts.retryNow("slack");
  await world.attack();
  await waitUntil(() => hook.got.length === 2, "both alerts");
  await world.settle();
  expect(hook.paths()).toEqual([`/${ada.name}`, `/${ada.name}`]);
  staff();
  await world.alerts.owners.sync();
  await waitUntil(() => hook.got.length === 6, "the open incidents that Bob has missed");
});

test("disabling warns of the last subscriber to outages, and hands over what was chosen or changes nothing", async () => {
  const { disabled, disableBob } = staff();
  const hook = await openReceiver();
  await world.alerts.update(await world.insert("slack", `${hook.url}/ada`), { ...FILTER, topics: ["reviews"] });
  const team = await world.insert("slack", `${hook.url}/team`, "bob@example.org");
  const own = await world.insert("slack", `${hook.url}/own`, "bob@example.org");
  expect((await world.alerts.owners.of("bob@example.org")).lastForOutages.sort()).toEqual([team, own].sort());
  await expect(disableBob({ to: "eve@example.org", subscriptionIds: [team] })).rejects.toThrow("No user has");
  await expect(disableBob({ to: "bob@example.org", subscriptionIds: [team] })).rejects.toThrow("another user");
  await expect(disableBob({ to: ada.name, subscriptionIds: [team, "other"] })).rejects.toThrow("no subscription other");
  expect([disabled.size, (await world.alerts.list({ name: ada.name, owner: ada.name })).length]).toEqual([0, 1]);
  expect((await disableBob()).leavesOutagesUnheard).toBe(true);
  expect(await disableBob({ to: ada.name, subscriptionIds: [team] })).toMatchObject({
    handedOver: [{ subscriptionId: team, owner: ada.name, state: "active", isPaused: false }],
    paused: [{ subscriptionId: own }],
    leavesOutagesUnheard: false,
  });
  await world.attack();
  await settled(2);
  expect(hook.paths()).toEqual(["/ada", "/team"]);
});
