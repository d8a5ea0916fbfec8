import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { EtcdBank } from "./etcd-bank.ts";

interface Compare {
  key: string;
  createRevision?: string;
  modRevision?: string;
}
interface Operation {
  requestPut?: { key: string; value: string };
  requestRange?: { key: string };
}
interface Transaction {
  compare?: Compare[];
  success: Operation[];
  failure?: Operation[];
}

/** One node of etcd, as far as transactions go: it keeps by key what its gateway would answer. */
const kept = new Map<string, { value: string; mod_revision: string }>();
let revision: number;
let refused: number;
let url: string;

function transact({ compare = [], success, failure = [] }: Transaction) {
  const succeeded = compare.every(
    ({ key, createRevision, modRevision }) =>
      (kept.get(key)?.mod_revision ?? "0") === (modRevision ?? createRevision ?? ""),
  );
  if (succeeded) revision++;
  else refused++;
  const responses = (succeeded ? success : failure).map(({ requestPut, requestRange }) => {
    if (requestPut !== undefined) kept.set(requestPut.key, { value: requestPut.value, mod_revision: `${revision}` });
    const found = kept.get(requestRange?.key ?? "");
    return { response_range: found === undefined ? {} : { kvs: [found] } };
  });
  return { header: { revision: `${revision}` }, succeeded, responses };
}

const node = createServer(async (request, response) => {
  let text = "";
  for await (const chunk of request) text += chunk;
  const status = { header: { member_id: "1" }, leader: "1" };
  response.end(JSON.stringify(request.url === "/v3/kv/txn" ? transact(JSON.parse(text)) : status));
});

beforeAll(async () => {
  node.listen(0, "127.0.0.1");
  await once(node, "listening");
  url = `http://127.0.0.1:${(node.address() as AddressInfo).port}`;
});
afterAll(() => {
  node.closeAllConnections();
  node.close();
});
beforeEach(() => {
  kept.clear();
  [revision, refused] = [1, 0];
});

test("a transfer counts once for its key, and is tried again when somebody else has changed a balance", async () => {
  const opening = new Map([1, 2].map((customer) => [customer, { checking: 100, savings: 5 }]));
  const [one, other] = [await EtcdBank.atLeader([url]), await EtcdBank.atLeader([url])];
  await one.open(opening);
  await other.open(opening);
  expect(await one.transfer("a", 1, 2, 30), "the other has written since").toBe(70);
  expect(refused).toBe(1);
  expect(await one.transfer("a", 1, 2, 30), "asked again").toBe(70);
  expect(await Promise.all(["b", "c", "d"].map((key) => other.transfer(key, 2, 1, 10)))).toEqual([120, 110, 100]);
  expect(refused, "for the key, and for what the other did not know: side by side no more").toBe(3);
  expect([await one.balance(1), await one.balance(2)]).toEqual([
    { checking: 100, savings: 5 },
    { checking: 100, savings: 5 },
  ]);
});
