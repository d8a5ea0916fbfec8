import { beforeEach, expect, test } from "vitest";
import { MAILBOX_REPLY } from "../../alerts/senders/mailbox.ts";
import { Checklist, type ChecklistParts } from "./checklist.ts";

let stored: Map<string, unknown>;
let world: { subscriptions: object[]; deliveries: object[]; mail: object | null; heartbeat: object | null };
let checklist: Checklist;

beforeEach(() => {
  stored = new Map();
  world = { subscriptions: [], deliveries: [], mail: null, heartbeat: null };
  const settings = {
    all: async () => [...stored].map(([key, value]) => ({ key, value })),
    set: async (key: string, value: unknown) => void stored.set(key, value),
  };
  checklist = new Checklist({
    database: { answering: (work: (store: object) => unknown) => work({ settings }) },
    alerts: {
      list: async () => world.subscriptions,
      deliveries: async () => world.deliveries,
      senders: { show: async () => ({ mail: world.mail }) },
    },
    monitoring: { heartbeat: { show: () => world.heartbeat } },
    backups: { summary: () => ({ lastGoodAt: null }) },
    cluster: { drills: true },
  } as unknown as ChecklistParts);
});

const states = async () => Object.fromEntries((await checklist.steps()).map(({ name, state }) => [name, state]));

test("what was set up and has never worked stays open", async () => {
  world.mail = { problem: "connection refused" };
  world.subscriptions = [{ channel: "email", state: "unverified" }];
  world.deliveries = [
    { purpose: "verification", state: "sent" },
    { purpose: "test", state: "delayed" },
    { purpose: "test", state: "sent", attempts: [{ reply: MAILBOX_REPLY }] },
  ];
  world.heartbeat = { problem: "404", lastSentAt: null };
  expect(new Set(Object.values(await states()))).toEqual(new Set(["open"]));
});

test("a chat subscription needs no mail server, and its removal opens both steps again", async () => {
  world.subscriptions = [{ channel: "slack", state: "active" }];
  expect(await states()).toMatchObject({ "mail-server": "not-needed", subscription: "done" });
  world.subscriptions = [];
  expect(await states()).toMatchObject({ "mail-server": "open", subscription: "open" });
});

test("a delivered test outlasts its record, and a skipped step can still be done", async () => {
  await checklist.note("test-alert", "skipped", "ada");
  expect(await states()).toMatchObject({ "test-alert": "skipped" });
  world.deliveries = [{ purpose: "test", state: "sent", attempts: [{ reply: "250 OK" }] }];
  await checklist.steps();
  world.deliveries = [];
  expect(await states()).toMatchObject({ "test-alert": "done" });
});
