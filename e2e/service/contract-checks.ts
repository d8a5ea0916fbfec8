/** The client API's contract: replies, idempotent replays, refusals and problem documents. */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { expect } from "vitest";
import { call, type Caller, type Reply, send } from "../harness/http.ts";
import { check, step } from "../harness/suite.ts";

/** @param field that the document must name */
function assertProblem(reply: Reply, status: number, field?: string) {
  expect(reply.status, reply.text).toBe(status);
  expect(String(reply.headers["content-type"])).toMatch(/^application\/problem\+json/);
  expect(typeof reply.json?.type, reply.text).toBe("string");
  expect(reply.json.status).toBe(status);
  if (field !== undefined) assert.ok(reply.text.includes(field), `${reply.text} names no ${field}`);
}

/** @returns gives the request ID of the transfer from customer 1 to customer 2 */
export function checkContract(caller: Caller): () => Promise<string> {
  const key = randomUUID();
  const transfer = { from: 1, to: 2, amount: 250 };
  let requestId = "";
  let first = "";
  const transferred = check("a transfer returns 200 and a request ID", async () => {
    const reply = await call(caller, "transfer", transfer, key);
    expect(reply.status, reply.text).toBe(200);
    expect(reply.json).toStrictEqual({ ...transfer, checking: reply.json?.checking });
    requestId = String(reply.headers["redoubt-request-id"]);
    expect(requestId).toMatch(/^[0-9a-f]{64}$/);
    expect(reply.headers["idempotent-replayed"]).toBe(undefined);
    first = reply.text;
  });
  check("a retry with the same key gets the same bytes, marked as replayed", [transferred], async () => {
    const reply = await call(caller, "transfer", transfer, key);
    expect(reply.status, reply.text).toBe(200);
    expect(reply.text).toBe(first);
    expect(reply.headers["idempotent-replayed"]).toBe("true");
  });
  check("the same key with another body is refused with 422", [transferred], async () =>
    assertProblem(await call(caller, "transfer", { ...transfer, amount: 251 }, key), 422),
  );
  checkMalformed(caller);
  checkRefusals(caller);
  return step([transferred], async () => requestId);
}

function checkMalformed(caller: Caller) {
  check("invalid JSON gets a 400 problem document", async () =>
    assertProblem(await send(caller, "/v1/operations/transfer", { body: '{"from":1,' }), 400),
  );
  check("a wrong type gets a 400 problem document that names the field", async () =>
    assertProblem(await call(caller, "transfer", { from: 1, to: 2, amount: "much" }), 400, "amount"),
  );
  check("a missing field gets a 400 problem document that names it", async () =>
    assertProblem(await call(caller, "transfer", { from: 1, amount: 1 }), 400, "to"),
  );
  check("an unknown operation gets a 404 problem document", async () =>
    assertProblem(await call(caller, "no-such-operation", {}), 404),
  );
  check("a wrong client key gets a 401 problem document", async () =>
    assertProblem(await call({ ...caller, key: "wrong" }, "balance", { customer: 1 }), 401),
  );
}

function checkRefusals(caller: Caller) {
  check("insufficient funds get a 422 problem document with its own type", async () => {
    const reply = await call(caller, "transfer", { from: 3, to: 4, amount: 99_999_999 });
    assertProblem(reply, 422);
    expect(reply.json.type).toMatch(/insufficient-funds/);
  });
  check("a transfer to the same account is refused with 422", async () =>
    assertProblem(await call(caller, "transfer", { from: 3, to: 3, amount: 1 }), 422),
  );
  check("a balance has exactly customer, checking and savings", async () => {
    const reply = await call(caller, "balance", { customer: 5 });
    expect(reply.status, reply.text).toBe(200);
    expect(reply.json).toStrictEqual({ customer: 5, checking: 100_000, savings: 100_000 });
  });
}
