import type { LogInEvent } from "@redoubt/database/auth";
import { expect, onTestFinished, test, vi } from "vitest";
import type { AuditRecord } from "../../api/actor.ts";
import type { AuditEntry } from "../audit/types.ts";
import { LogInAudit } from "./log-in-audit.ts";

const at = new Date("2026-01-02T03:04:00.000Z");
const from = { at, address: "10.0.0.1", browser: "Firefox" };
const refused: LogInEvent = {
  ...from,
  id: "2026-01-02T03:04:00.000Z 10.0.0.1",
  person: "",
  role: "",
  action: "login.refuse",
  sentences: { "nobody has that e-mail address": 1, "wrong password for ada@example.org": 12 },
};
const accepted: LogInEvent = {
  ...from,
  id: "a1",
  person: "ada@example.org",
  role: "admin",
  action: "login.accept",
  sentences: { "by password": 1 },
};

/** Both databases. `fails.remove` simulates a manager crash between recording and removing. */
function world(...events: LogInEvent[]) {
  const records: AuditRecord[] = [];
  const fails = { remove: false };
  const parts = {
    events: () => ({
      due: async () => [...events],
      async remove(id: string) {
        if (fails.remove) throw new Error("away");
        events.splice(
          events.findIndex((event) => event.id === id),
          1,
        );
      },
    }),
    listen: async () => undefined,
    audit: {
      append: async (record: AuditRecord) => void records.push(record),
      list: async ({ text = "", action }: { text?: string | undefined; action?: string | undefined }) => {
        const entries = records.filter((record) => record.action === action && record.detail.includes(text));
        return { asOf: "", total: entries.length, entries: [] as AuditEntry[] };
      },
    },
  };
  return { records, fails, events, open: () => new LogInAudit(parts) };
}

test("logins are recorded with their original time, and refusals with their causes and count", async () => {
  const { records, events, open } = world(accepted, refused);
  await open().take(at);
  expect(events).toEqual([]);
  expect(records).toMatchObject([
    {
      actor: { name: "ada@example.org", role: "admin", via: "console" },
      at,
      action: "login.accept",
      subject: "10.0.0.1",
      reason: "by password",
    },
    {
      actor: { name: "somebody", role: "", via: "console" },
      reason: "wrong password for ada@example.org (12 times); nobody has that e-mail address",
    },
  ]);
});

test("an event that was recorded but not removed is audited only once, also after a failover", async () => {
  for (const isNext of [false, true]) {
    const { records, fails, events, open } = world(accepted, refused);
    const first = open();
    fails.remove = true;
    await expect(first.take(at)).rejects.toThrow("away");
    fails.remove = false;
    await (isNext ? open() : first).take(at);
    expect(records.map(({ action }) => action)).toEqual(["login.accept", "login.refuse"]);
    expect(events).toEqual([]);
  }
});

test("the database is polled once a minute when idle, and at once on a notification or a lost connection", async () => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const due = vi.fn(async () => []);
  const listen = vi.fn(async (_listener) => async () => undefined);
  const audit = new LogInAudit({
    events: () => ({ due, remove: vi.fn() }),
    listen,
    audit: { append: vi.fn(), list: vi.fn() },
  });
  const askedWithin = async (ms: number) => {
    due.mockClear();
    await vi.advanceTimersByTimeAsync(ms);
    return due.mock.calls.length;
  };
  audit.start();
  for (const word of ["onEvent", "onEnd"]) {
    await askedWithin(70_000);
    expect(await askedWithin(120_000)).toBe(2);
    listen.mock.lastCall?.[0][word]();
    expect(await askedWithin(62_000)).toBe(31);
  }
  expect(listen).toHaveBeenCalledTimes(2);
  audit.close();
});
