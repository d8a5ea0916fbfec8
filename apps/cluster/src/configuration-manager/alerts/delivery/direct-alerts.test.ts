import type { IncidentFact } from "@redoubt/protocol";
import { expect, test } from "vitest";
import type { DatabaseState } from "../../overview/resources/databases.ts";
import type { AlertContent } from "./alert-deliverer.ts";
import { type DirectAlertParts, DirectAlerts } from "./direct-alerts.ts";

const fact = (subject: string, severity = "critical") =>
  ({ key: subject, subject, title: `${subject} failed`, severity }) as IncidentFact;

async function setUp(subscriptions: readonly object[], isAccepted = () => true) {
  const sent: string[] = [];
  let second = 100;
  const rows = subscriptions.map((each) => ({ channel: "webhook", events: [], afterMinutes: 0, ...each }));
  const direct = new DirectAlerts({
    database: { store: { subscriptions: { active: async () => rows } } } as unknown as DirectAlertParts["database"],
    senders: {
      send: async ({ subscription, message }) => {
        sent.push(`${second} ${subscription.id} ${(message as unknown as AlertContent).subject}`);
        return { kind: isAccepted() ? "sent" : "retry", reply: "" };
      },
    },
    subscribers: { wants: ({ owner }) => owner !== "disabled" },
    isSilenced: ({ subject }) => subject === "silenced",
    clusterName: "test",
    log: { warn: () => undefined },
  });
  await direct.refresh();
  async function run(seconds: number, database: DatabaseState): Promise<void> {
    for (const end = second + seconds; second < end; second++) {
      direct.poll(database, second * 1_000);
      await new Promise(setImmediate);
    }
  }
  return { direct, sent, run, report: (reported: IncidentFact) => direct.reported(reported, second * 1_000) };
}

test("critical incidents bypass the outbox only while the database is down, each once", async () => {
  const { sent, run, report } = await setUp([{ id: "a" }, { id: "events", events: ["host.blocked"] }]);
  report(fact("long ago"));
  await run(40, "up");
  for (const each of [fact("silenced"), fact("minor", "warning"), fact("disk"), fact("database")]) report(each);
  await run(5, "down");
  report(fact("service"));
  await run(100, "down");
  await run(5, "up");
  expect(sent).toEqual([
    "140 a [critical] disk failed",
    "155 a [critical] service failed",
    "245 a [resolved] The manager's database accepts writes again",
  ]);
});

test("a database that fails again and again is one alert, which the outbox does not repeat", async () => {
  const { direct, sent, run, report } = await setUp([{ id: "a" }]);
  const queued = (stage: string, title = "database-down:manager failed.") =>
    direct.hasSent({ subscription: { id: "a", channel: "webhook" }, message: { incident: { stage, title } } } as never);
  report(fact("database-down:manager"));
  for (let round = 0; round < 3; round++) {
    await run(20, "down");
    await run(40, "recovering");
  }
  expect([await queued("opened"), await queued("opened", "disk failed."), await queued("over")]).toEqual([
    true,
    false,
    false,
  ]);
  await run(5, "up");
  expect(sent).toEqual(["100 a [critical] database-down:manager failed"]);
});

test("one address gets one direct alert, and a disabled user none", async () => {
  const mail = (id: string, address: string, owner = "ada") => ({ id, channel: "email", address, owner });
  const twins = [mail("left", "ops@x", "disabled"), mail("a", "ops@x"), mail("b", "Ops@x")];
  const { sent, run, report } = await setUp([...twins, mail("private", "eve@x", "disabled")]);
  report(fact("disk"));
  await run(60, "down");
  await run(5, "up");
  expect(sent.map((line) => line.split("]")[0])).toEqual(["100 a [critical", "160 a [resolved"]);
});

test("a refused message is retried, an escalation waits its time, and Alertmanager is reminded", async () => {
  let attempts = 0;
  const subscriptions = [{ id: "a" }, { id: "later", afterMinutes: 1 }, { id: "am", channel: "alertmanager" }];
  const { sent, run, report } = await setUp(subscriptions, () => ++attempts > 1);
  report(fact("disk"));
  await run(70, "down");
  expect(sent.map((line) => line.split(" [")[0])).toEqual(["100 a", "100 am", "115 a", "160 later", "160 am"]);
});
