import type { FeedEvent, NumberedFact, RegulatorFact, RequestId } from "@redoubt/shared";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { waitUntil } from "../../../adapters/testing/wait.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { FactIntake } from "./facts.ts";

let manager: TestDatabase;
let acknowledged: number[];
let noted: RegulatorFact[];
let discarded: string[];
let events: FeedEvent[];
let stopListening: () => void = () => undefined;
/** Each test's regulator emits events with later times than the previous test's. */
let now = 1_000;

beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

beforeEach(() => {
  [acknowledged, noted, discarded, events] = [[], [], [], []];
  now += 1_000_000;
  stopListening();
  stopListening = manager.feed.subscribe((event) => events.push(event));
});

async function openIntake(): Promise<FactIntake> {
  const intake = newIntake();
  intake.open(await manager.database.readOpening());
  return intake;
}

const newIntake = (): FactIntake =>
  new FactIntake({
    writersOf: async (objects) => objects.map((each) => ({ ...each, requestId: null, writer: null })),
    database: manager.database,
    feed: manager.feed,
    incidents: manager.incidents,
    regulator: { acknowledge: (through) => acknowledged.push(through), noteFact: (fact) => noted.push(fact) },
    nodeOf: () => "node-1",
    titleOf: (operation) => `Title of ${operation}`,
    severityOf: () => "low",
    discard: (server, incarnation) => discarded.push(`${server} ${incarnation}`),
    onFailure: (error) => {
      throw error;
    },
  });

const requestOf = (number: number): RequestId => (now + number).toString(16).padStart(64, "0") as RequestId;
const numbered = (number: number, fact: RegulatorFact): NumberedFact => ({ number, at: now + number, fact });
const quarantined = (number: number): NumberedFact =>
  numbered(number, {
    kind: "quarantined",
    requestId: requestOf(number),
    attempt: 1,
    operation: "transfer",
    clientId: "mallory",
    host: "127.9.0.7",
    reason: "acceptance-test",
    check: "conserves",
    detail: "the sum must stay",
    executionServer: "execution-server-1",
    payload: '{"amount":1}',
    state: "rejected",
    evidence: { blamed: true },
  });
const discard = (number: number): NumberedFact =>
  numbered(number, {
    kind: "discardServer",
    server: "execution-server-1",
    incarnation: `1.${number}`,
    requestId: requestOf(number),
    detector: "acceptance-test",
    check: "conserves",
    detail: "the sum must stay",
  });

const throughIs = (number: number) => waitUntil(() => acknowledged.at(-1) === number, `acknowledgement of ${number}`);

describe("the regulator's events", () => {
  test("are stored and published before they are acknowledged", async () => {
    const intake = await openIntake();
    intake.take([quarantined(1)]);
    await throughIs(1);
    const row = await manager.database.store?.quarantine.get(requestOf(1));
    expect(row).toMatchObject({ state: "new", client: "mallory", title: "Title of transfer", severity: "low" });
    expect(events.map(({ kind }) => kind)).toEqual(["quarantine.added"]);
    expect(noted).toHaveLength(1);
  });

  test("have no effect when repeated, also after a manager restart", async () => {
    const intake = await openIntake();
    intake.take([quarantined(1), quarantined(2)]);
    await throughIs(2);
    intake.take([quarantined(1), quarantined(2)]);
    const successor = await openIntake();
    successor.take([quarantined(1), quarantined(2), quarantined(3)]);
    await throughIs(3);
    expect(events.map((event) => event.kind === "quarantine.added" && event.requestId)).toEqual([
      requestOf(1),
      requestOf(2),
      requestOf(3),
    ]);
  });

  test("are processed in sequence order, however they arrive", async () => {
    const intake = await openIntake();
    intake.take([quarantined(1)]);
    await throughIs(1);
    intake.take([quarantined(3)]);
    intake.take([quarantined(2), quarantined(3)]);
    await throughIs(3);
    expect(noted.map((fact) => "requestId" in fact && fact.requestId)).toEqual([1, 2, 3].map(requestOf));
  });

  test("wait for a missing one for as long as the regulator has it", async () => {
    const intake = await openIntake();
    intake.take([quarantined(1)], 1);
    await throughIs(1);
    intake.take([quarantined(3), quarantined(6)], 2);
    intake.take([quarantined(7)], 2);
    intake.take([quarantined(2)], 2);
    await throughIs(3);
    intake.take([quarantined(6)], 6);
    await throughIs(7);
    expect(noted.map((fact) => "requestId" in fact && fact.requestId)).toEqual([1, 2, 3, 6, 7].map(requestOf));
  });

  test("take a few queries for every hundred of a flood or a bulk decision, and are acknowledged in steps", async () => {
    const intake = await openIntake();
    const queries = vi.spyOn(manager.database, "persistently");
    onTestFinished(() => queries.mockRestore());
    const numbers = Array.from({ length: 300 }, (_, index) => index + 1);
    const requestIds = numbers.map(requestOf);
    const decisions = requestIds.map((requestId, index): NumberedFact => {
      const fact = { kind: "quarantineChanged", requestId, state: "rejected", order: "17/ada" } as const;
      return { number: 301 + index, at: now + 301, fact };
    });
    intake.take([...numbers.map(quarantined), ...decisions]);
    await throughIs(600);
    expect(acknowledged).toEqual([100, 200, 300, 400, 500, 600]);
    expect(queries.mock.calls.length).toBeLessThanOrEqual(6 * 6);
    expect(events.map((event) => "requestId" in event && event.requestId)).toEqual([...requestIds, ...requestIds]);
    const rows = await manager.database.store?.quarantine.getAll(requestIds);
    expect(rows).toMatchObject(requestIds.map((requestId) => ({ requestId, state: "rejected", decidedBy: "ada" })));
  });

  test("count as new when a regulator has lost its journal and restarts at 1", async () => {
    const intake = await openIntake();
    intake.take([quarantined(1), quarantined(2)]);
    await throughIs(2);
    now += 1_000;
    intake.take([quarantined(1)]);
    await throughIs(1);
    expect(noted).toHaveLength(3);
  });

  test("discard a process at once, before there is a database to write to", () => {
    newIntake().take([discard(1)]);
    expect(discarded).toEqual(["execution-server-1 1.1"]);
    expect(acknowledged).toEqual([]);
  });

  test("exonerate the discarded server when the request is found at fault", async () => {
    const intake = await openIntake();
    const condemned = quarantined(2);
    intake.take([discard(1), { ...condemned, fact: { ...condemned.fact, requestId: requestOf(1) } as RegulatorFact }]);
    await throughIs(2);
    const verdicts = () => events.flatMap((event) => (event.kind === "server.discarded" ? [event.verdict] : []));
    const isClosed = () => events.some(({ kind }) => kind === "incident.closed");
    await waitUntil(() => verdicts().length === 2 && isClosed(), "both verdicts and the end of the incident");
    expect(verdicts()).toEqual(["suspected", "exonerated"]);
  });

  test("block and unblock, and record who made a decision", async () => {
    const intake = await openIntake();
    const { store } = manager.database;
    intake.take([
      quarantined(1),
      numbered(2, {
        kind: "hostBlocked",
        principal: "mallory",
        address: "127.9.0.7",
        requestId: requestOf(1),
        reason: "x",
      }),
    ]);
    await throughIs(2);
    expect((await store?.screening.activeBlocks(new Date()))?.map(({ value }) => value).sort()).toEqual([
      "127.9.0.7",
      "mallory",
    ]);
    intake.take([
      numbered(3, { kind: "hostUnblocked", principal: "mallory" }),
      numbered(4, { kind: "hostUnblocked", address: "127.9.0.7" }),
      numbered(5, {
        kind: "quarantineChanged",
        requestId: requestOf(1),
        state: "released",
        order: "17/ada@example.org",
      }),
    ]);
    await throughIs(5);
    expect(await store?.screening.activeBlocks(new Date())).toEqual([]);
    expect(await store?.quarantine.get(requestOf(1))).toMatchObject({
      state: "released",
      decidedBy: "ada@example.org",
    });
    expect(events.at(-1)).toMatchObject({ kind: "quarantine.changed", from: "new", to: "released" });
  });

  test("restore a signature that a release withdrew and that was learned again", async () => {
    const intake = await openIntake();
    const screening = manager.database.store?.screening;
    const [requestId, signature] = [requestOf(1), `exact-${now}`];
    const learned = { kind: "signatureLearned", signature, requestId, operation: "transfer" } as const;
    const standby = async () => (await screening?.signatures())?.map(({ id }) => id);
    intake.take([quarantined(1), numbered(2, learned)]);
    await throughIs(2);
    expect(await standby()).toEqual([signature]);
    intake.take([numbered(3, { kind: "requestExonerated", requestId, clientId: "mallory" })]);
    await throughIs(3);
    expect(await standby()).toEqual([]);
    intake.take([numbered(4, learned)]);
    await throughIs(4);
    expect(await standby()).toEqual([signature]);
  });

  test("record a held request's deadline, restart its review if it fails after release, and expire it", async () => {
    const intake = await openIntake();
    const { store } = manager.database;
    const requestId = requestOf(1);
    const heldUntil = now + 3_600_000;
    const changed = (number: number, state: "released" | "expired", order: string): NumberedFact =>
      numbered(number, { kind: "quarantineChanged", requestId, state, order });
    const { fact: rejected } = quarantined(1);
    if (rejected.kind !== "quarantined") throw new Error("unreachable");
    intake.take([numbered(1, { ...rejected, state: "held", heldUntil })]);
    await throughIs(1);
    const held = { held: true, expiresAt: new Date(heldUntil) };
    expect(await store?.quarantine.get(requestId)).toMatchObject({ ...held, state: "new" });
    intake.take([changed(2, "released", "17/ada@example.org")]);
    await throughIs(2);
    intake.take([numbered(3, { ...rejected, attempt: 5, check: "sum" })]);
    await throughIs(3);
    expect(await store?.quarantine.get(requestId)).toMatchObject({
      held: false,
      expiresAt: null,
      state: "new",
      attempt: 5,
      check: "sum",
      decidedBy: null,
    });
    const other = { ...rejected, requestId: requestOf(4), state: "held" as const, heldUntil };
    const expired = { ...changed(5, "expired", "expiry/nobody").fact, requestId: requestOf(4) };
    intake.take([numbered(4, other), numbered(5, expired)]);
    await throughIs(5);
    expect(await store?.quarantine.get(requestOf(4))).toMatchObject({ state: "expired", decidedBy: null });
    expect(events.at(-1)).toMatchObject({ kind: "quarantine.changed", to: "expired", by: "its time being over" });
  });
});
