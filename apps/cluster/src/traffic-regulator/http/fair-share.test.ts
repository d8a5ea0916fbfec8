import { describe, expect, onTestFinished, test } from "vitest";
import { CLIENT_KEY, openBankListener } from "./bank-listener.test-support.ts";
import { type Charge, COST_CAPACITY, FairShare, requestCost } from "./fair-share.ts";

const DENSE = JSON.stringify({ amount: 1, a: Array(80_000).fill({}) });
const costOf = (text: string): number => requestCost(Buffer.from(text));

describe("the cost of a request", () => {
  test("is nothing for an ordinary one", () => {
    expect(costOf('{"from":1,"to":2,"amount":250}')).toBe(0);
  });

  test("counts values and bytes, but not punctuation inside strings", () => {
    expect(costOf(DENSE)).toBeGreaterThan(COST_CAPACITY / 2);
    const [plain, tricky] = ["xxxx", '\\"{,'].map((part) => costOf(`{"a":"${part.repeat(60_000)}"}`));
    expect([plain, tricky]).toEqual([7_438, 7_438]);
  });

  test("counts a long query string", () => {
    expect(requestCost(Buffer.alloc(0), "a=1&".repeat(4_000).length)).toBe(3_936);
  });
});

describe("shares", () => {
  test("a sender alone may use all capacity, and gets it back with each response", () => {
    const shares = new FairShare(100);
    const [first, second, third] = [50, 50, 1].map((cost) => shares.charge("a", cost, 0));
    expect([second?.cost, third]).toEqual([50, undefined]);
    shares.answered(first as Charge, 1);
    expect(shares.charge("a", 50, 1)).toBeDefined();
  });

  test("a sender that uses all capacity does not shut out another one, and must then shrink to its half", () => {
    const shares = new FairShare(100);
    const [first] = [40, 60].map((cost) => shares.charge("a", cost, 0));
    expect(shares.charge("b", 50, 0)).toBeDefined();
    shares.answered(first as Charge, 1);
    expect(shares.charge("a", 10, 1)).toBeUndefined();
  });

  test("many senders of very large requests are bounded together", () => {
    const shares = new FairShare(100);
    const accepted = ["a", "b", "c", "d"].filter((sender) => shares.charge(sender, 80, 0));
    expect(accepted).toEqual(["a", "b"]);
    expect(shares.charge("e", 30, 0)).toBeDefined();
  });

  test("a request that is answered at once counts for as long again as it took to parse", () => {
    const shares = new FairShare(100);
    const charge = shares.charge("a", 80, 0) as Charge;
    shares.parsed(charge, 30);
    shares.answered(charge, 30);
    expect([shares.charge("a", 80, 59), shares.charge("a", 80, 60)?.cost]).toEqual([undefined, 80]);
  });

  test("disconnecting does not give the share back at once", () => {
    const shares = new FairShare(100);
    shares.abandoned(shares.charge("a", 80, 0) as Charge, 10);
    expect([shares.charge("a", 80, 2_009), shares.charge("a", 80, 2_010)?.cost]).toEqual([undefined, 80]);
  });
});

test("of sixteen dense bodies one is processed and the others get 429, even with made-up keys; other clients are served", async () => {
  const bank = await openBankListener();
  onTestFinished(() => bank.api.close());
  const send = (key: string, body: string): Promise<Response> =>
    fetch(`${bank.api.url}/v1/operations/transfer`, {
      method: "POST",
      headers: { authorization: `Bearer ${key}`, "content-type": "application/json" },
      body,
    });
  const held = new Promise<() => void>((resolve) => {
    bank.hold = resolve;
  });
  const first = send("unknown-0", DENSE);
  const answerFirst = await held;
  bank.hold = undefined;
  const rest = await Promise.all(Array.from({ length: 15 }, (_, index) => send(`unknown-${index + 1}`, DENSE)));
  expect(rest.map(({ status, headers }) => `${status} ${headers.get("retry-after")}`)).toEqual(Array(15).fill("429 1"));
  expect((await send("unknown-0", '{"amount":2}')).status).toBe(200);
  expect((await send(CLIENT_KEY, DENSE)).status).toBe(200);
  answerFirst();
  expect((await first).status).toBe(200);
  expect(bank.paid).toEqual([1, 2, 1]);
});
