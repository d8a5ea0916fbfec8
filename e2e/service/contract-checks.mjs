/** The client API's contract: replies, idempotent replays, refusals and problem documents. */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { check, step } from "../cluster/harness.mjs";
import { call, send } from "../cluster/http.mjs";

/** @typedef {import("../cluster/http.mjs").Caller} Caller */

/**
 * @param {import("../cluster/http.mjs").Reply} reply
 * @param {number} status
 * @param {string} [field] that the document must name
 */
function assertProblem(reply, status, field) {
  assert.equal(reply.status, status, reply.text);
  assert.match(String(reply.headers["content-type"]), /^application\/problem\+json/);
  assert.equal(typeof reply.json?.type, "string", reply.text);
  assert.equal(reply.json.status, status);
  if (field !== undefined) assert.ok(reply.text.includes(field), `${reply.text} names no ${field}`);
}

/**
 * @param {Caller} caller
 * @returns {() => Promise<string>} gives the request ID of the transfer from customer 1 to customer 2
 */
export function checkContract(caller) {
  const key = randomUUID();
  const transfer = { from: 1, to: 2, amount: 250 };
  let requestId = "";
  let first = "";
  const transferred = check("a transfer returns 200 and a request ID", async () => {
    const reply = await call(caller, "transfer", transfer, key);
    assert.equal(reply.status, 200, reply.text);
    assert.deepEqual(reply.json, { ...transfer, checking: reply.json?.checking });
    requestId = String(reply.headers["redoubt-request-id"]);
    assert.match(requestId, /^[0-9a-f]{64}$/);
    assert.equal(reply.headers["idempotent-replayed"], undefined);
    first = reply.text;
  });
  check("a retry with the same key gets the same bytes, marked as replayed", [transferred], async () => {
    const reply = await call(caller, "transfer", transfer, key);
    assert.equal(reply.status, 200, reply.text);
    assert.equal(reply.text, first);
    assert.equal(reply.headers["idempotent-replayed"], "true");
  });
  check("the same key with another body is refused with 422", [transferred], async () =>
    assertProblem(await call(caller, "transfer", { ...transfer, amount: 251 }, key), 422),
  );
  checkMalformed(caller);
  checkRefusals(caller);
  return step([transferred], async () => requestId);
}

/**
 * @param {Caller} caller
 */
function checkMalformed(caller) {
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

/**
 * @param {Caller} caller
 */
function checkRefusals(caller) {
  check("insufficient funds get a 422 problem document with its own type", async () => {
    const reply = await call(caller, "transfer", { from: 3, to: 4, amount: 99_999_999 });
    assertProblem(reply, 422);
    assert.match(reply.json.type, /insufficient-funds/);
  });
  check("a transfer to the same account is refused with 422", async () =>
    assertProblem(await call(caller, "transfer", { from: 3, to: 3, amount: 1 }), 422),
  );
  check("a balance has exactly customer, checking and savings", async () => {
    const reply = await call(caller, "balance", { customer: 5 });
    assert.equal(reply.status, 200, reply.text);
    assert.deepEqual(reply.json, { customer: 5, checking: 100_000, savings: 100_000 });
  });
}
