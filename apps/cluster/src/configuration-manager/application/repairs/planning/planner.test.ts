import { compileContract, type ObjectContract, StoredData, withLocalIndexes } from "@redoubt/application/internal";
import { composeStored, parseStored, REHASH_OPERATION } from "@redoubt/shared";
import { expect, test } from "vitest";
import { z } from "zod";
import type { HistoryChange } from "../../history/stream-types.ts";
import { MemoryCluster, VERSION } from "../testing/memory-cluster.test-support.ts";
import { countsOf } from "../views.ts";
import { inverseOf, partsOf } from "./parts.ts";
import { emptyPlan, Planner, type PlannerPorts } from "./planner.ts";

async function planWithout(removed: HistoryChange, later: HistoryChange[], ports: PlannerPorts) {
  const start = { version: VERSION.hash, removed: [removed.requestId], earlier: [], cursor: removed.position };
  const planner = new Planner(emptyPlan(start), ports);
  await planner.take({ changes: [removed, ...later], cursor: "9.0" });
  return planner;
}

const credential = (password: string) => JSON.stringify({ verifier: `scrypt$1$key$salt$${password}` });

const setting = (requestId: string, before: string | null, after: string) =>
  ({
    requestId,
    position: "1.0",
    operation: "password",
    principal: "user:ada",
    now: 0,
    input: "{}",
    reply: '{"status":200}',
    reads: [],
    writes: [{ object: "$credential/ada", before: before && credential(before), after: credential(after) }],
  }) as unknown as HistoryChange;

test("a password that the owner has reset stays, and one that would be valid again is counted", async () => {
  const { ports } = new MemoryCluster();
  const [theft, reset] = [setting("theft", "stolen", "thief"), setting("reset", "thief", "new")];
  expect(countsOf((await planWithout(theft, [reset], ports)).plan)).toMatchObject({ objects: 0, revertedAccounts: 0 });
  expect(countsOf((await planWithout(theft, [], ports)).plan)).toMatchObject({ objects: 1, revertedAccounts: 1 });
  const registered = await planWithout(setting("register", null, "own"), [], ports);
  expect(countsOf(registered.plan)).toMatchObject({ objects: 1, revertedAccounts: 0 });
});

test.each([
  ["logs out everywhere", "thief$fingerprint", [], "$logout"],
  ["hashes it again", "rehashed", [], REHASH_OPERATION],
  ["is refused without the theft", "other", [{ object: "account/ada", number: 0, bytes: "2" }], "password"],
])("a removed password is not kept by a later request that %s", async (_, after, reads, operation) => {
  const result = { reply: '{"status":401}', writes: [], omittedWrites: 0 };
  const replay: PlannerPorts["replay"] = async () => ({
    kind: "passed",
    result,
    server: "",
    incarnation: "",
    testers: [],
    ms: 0,
  });
  const theft = setting("theft", "own", "thief");
  const writes = [...theft.writes, { object: "account/ada", number: 0, before: "1", after: "2" }];
  const later = { ...setting("later", "thief", after), reads, operation };
  const { state } = await planWithout({ ...theft, writes }, [later], { ...new MemoryCluster().ports, replay });
  expect(state.overlay.get("$credential/ada")?.repaired).toBe(credential("own"));
});

test("after an index of upgraded values was built, a repair and its rollback write the new schema", async () => {
  const cluster = new MemoryCluster();
  const send = (operation: string, input: unknown) =>
    cluster.send({ key: operation, principal: "client", operation, input });
  await send("open", { id: "a" });
  const attack = await send("mint", { to: "a", amount: 5 });
  const { objects } = VERSION.contract;
  const contract = {
    ...VERSION.contract,
    objects: { ...objects, account: { ...(objects.account as ObjectContract), version: 2, recordedBuilds: { 1: 2 } } },
  };
  const upgrade: PlannerPorts["upgrade"] = async (_version, _type, stored) =>
    new Map(stored.map(([object, bytes]) => [object, { balance: 100 * JSON.parse(parseStored(bytes).text).balance }]));
  const planner = await planWithout(attack as HistoryChange, [], { ...cluster.ports, upgrade });
  const [part = []] = await partsOf(planner, { hash: "cents", contract, data: new StoredData(contract) }, 1, false);
  expect(part).toMatchObject([{ before: '{"balance":15}', after: composeStored(2, '{"balance":1000}') }]);
  expect(inverseOf(part)).toMatchObject([{ after: composeStored(2, '{"balance":1500}') }]);
});

test("a request is redone on the version of its first redo, also if that has other indexes on unrelated objects", async () => {
  const cluster = new MemoryCluster();
  await cluster.send({ key: "open", principal: "client", operation: "open", input: { id: "a" } });
  const mint = await cluster.send({
    key: "mint",
    principal: "client",
    operation: "mint",
    input: { to: "a", amount: 5 },
  });
  const { requestId, position: cursor } = mint as HistoryChange;
  const { contract } = VERSION;
  const recorded = {
    ...contract,
    objects: { ...contract.objects, unrelated: contract.objects.account as ObjectContract },
  };
  const ranOn = new Set<string | undefined>();
  const ports: PlannerPorts = {
    ...cluster.ports,
    versionOf: (hash) => ({ ...VERSION, hash, contract: hash === VERSION.hash ? recorded : contract }),
    replay: (order) => ranOn.add(order.applicationVersion) && cluster.ports.replay(order),
  };
  const start = { removed: [], earlier: [], redone: [requestId], redoneOn: { [requestId]: "fixed" }, cursor };
  const planner = new Planner(emptyPlan({ ...start, version: "rolled back" }), ports);
  await planner.take({ changes: [mint as HistoryChange], cursor: "9.0" });
  expect([...ranOn]).toEqual(["fixed"]);
});

test("a journalled read of a local index is not repeated", async () => {
  const { ports } = new MemoryCluster();
  const access = [{ query: "row", as: "rows" }] as const;
  const list = { title: "List", readOnly: true, input: z.object({}), output: z.null(), access };
  const row = { key: "{id}", schema: z.object({ rank: z.int() }), indexes: { all: { order: ["rank"] } } };
  const compiled = compileContract({
    name: "rows",
    title: "Rows",
    version: 1,
    derived: true,
    objects: { row },
    operations: { list },
  });
  const contract = withLocalIndexes(compiled.ok ? compiled.value : expect.unreachable());
  const versionOf = () => ({ ...VERSION, contract, data: new StoredData(contract) });
  const bytes = '{"rank":1}';
  const removed = {
    ...setting("removed", null, ""),
    writes: [{ object: "row/1", number: 1, before: null, after: bytes }],
  };
  const read = {
    ...removed,
    requestId: "read" as HistoryChange["requestId"],
    operation: "list",
    reads: [{ object: "row/1", number: 1, bytes }],
    writes: [],
  };
  const { plan } = await planWithout(removed, [read], { ...ports, versionOf });
  expect(plan.requests.map(({ requestId }) => requestId)).toEqual(["removed"]);
});
