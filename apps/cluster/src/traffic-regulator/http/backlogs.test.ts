import { SHED_RESPONSE } from "@redoubt/protocol";
import { expect, onTestFinished, test } from "vitest";
import { type Backlog, Backlogs } from "./backlogs.ts";
import { openBankListener } from "./bank-listener.test-support.ts";

test("a limit grows again, and ends with the sender's last request", () => {
  const backlogs = new Backlogs();
  const fill = () => Array.from({ length: 100 }, () => backlogs.add({ address: "a" })).filter(Boolean) as Backlog[];
  const backlog = fill()[0] as Backlog;
  for (let count = 0; count < 92; count++) backlogs.remove(backlog, true);
  expect(fill()).toEqual([]);
  for (let count = 0; count < 80; count++) {
    backlogs.remove(backlog, false);
    fill();
  }
  expect(backlog.requests).toBe(18);
  while (backlog.requests > 0) backlogs.remove(backlog, false);
  expect(fill()).toHaveLength(100);
});

test("after the queue has shed a sender, its further requests do not reach the core, but its neighbour's do", async () => {
  const bank = await openBankListener();
  onTestFinished(() => bank.api.close());
  const send = (key: string, amount: number) =>
    fetch(`${bank.api.url}/v1/operations/transfer`, {
      method: "POST",
      headers: { authorization: `Bearer ${key}`, "content-type": "application/json" },
      body: JSON.stringify({ amount }),
    });
  const held: (() => void)[] = [];
  bank.hold = (respond) => held.push(respond);
  const flood = Array.from({ length: 12 }, () => send("heavy", 1));
  await expect.poll(() => held.length, { timeout: 10_000 }).toBe(12);
  bank.hold = undefined;
  bank.api.respond("exchange-1", { ...SHED_RESPONSE });
  const [heavy, light] = await Promise.all([send("heavy", 2), send("light", 3)]);
  expect([heavy.status, heavy.headers.get("retry-after"), light.status]).toEqual([429, "1", 200]);
  for (const respond of held) respond();
  await Promise.all(flood);
  await send("heavy", 4);
  expect(bank.paid.slice(12)).toEqual([3, 4]);
});
