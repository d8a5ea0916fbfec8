/** For each way in which a request can end, what its client got is compared with all that an administrator sees of it. */
import type { FeedEvent, Finding, RequestId } from "@redoubt/shared";
import { afterAll, beforeAll, expect, test } from "vitest";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "./testing/manager-database.ts";
import { TrafficHistory } from "./overview/health/traffic-history.ts";
import { ResponseCounts } from "../traffic-regulator/response-counts.ts";
import { IncidentGrouping } from "@redoubt/protocol";
import { configurationOf, type Dispatched, PASS } from "@redoubt/protocol/stage";
import { MANAGER, person, ReviewDesk } from "../../fixtures/review-desk.test-support.ts";

let manager: TestDatabase;
beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

/** Returns the exchange of the request. */
type Scene = (desk: ReviewDesk) => string;

const replied =
  (status: number): Scene =>
  (desk) => {
    const request = desk.dispatch();
    desk.stage.answerAll(request, { verdict: PASS, reply: `{"body":{},"status":${status}}` });
    return request.exchange;
  };

const withheld: Scene = (desk) => {
  desk.stage.message(MANAGER, configurationOf({ version: 2, trial: { answers: 1, isDevelopment: true } }));
  return desk.fail();
};

const givenUp: Scene = (desk) => {
  const exchange = withheld(desk);
  desk.stage.message(MANAGER, configurationOf({ version: 3 }));
  for (let seconds = 0; seconds < 700; seconds++) {
    desk.stage.pass(1_000);
    desk.stage.heartbeat();
  }
  desk.close();
  return exchange;
};

const cancelled: Scene = (desk) => {
  const { requestId, exchange } = desk.dispatch();
  desk.stage.message(MANAGER, { kind: "cancelRequest", requestId, by: "ada" });
  desk.stage.pass(500);
  desk.close();
  return exchange;
};

const closedBefore: Scene = (desk) => {
  const { requestId, ticket, exchange } = desk.dispatch();
  desk.stage.decide({ kind: "closed", requestId, home: ticket.body.home });
  return exchange;
};

const FAILED = 'it failed the check "conserves"';
const RULE = 'it matched the rule "large"';

const ENDINGS: [name: string, scene: Scene, status: number, summary: string, finding?: Finding][] = [
  ["a success", replied(200), 200, "Succeeded"],
  ["a refusal", replied(422), 422, "Refused by the application"],
  ["invalid input", (desk) => desk.admit("alice", {}), 400, "Refused at admission: input"],
  ["an unknown key", (desk) => desk.admit("nobody"), 401, "Refused at admission: credential"],
  ["a failed test", (desk) => desk.fail(), 403, `Quarantined: ${FAILED}`, "attack"],
  ["a failed test that is held", (desk) => desk.fail("test", "save"), 202, `Held for review: ${FAILED}`, "attack"],
  [
    "a signature's match",
    (desk) => desk.fail() && desk.admit("bob"),
    403,
    "Quarantined: it matched the signature of an earlier request",
    "attack",
  ],
  ["a rule's hold", (desk) => desk.hold(), 202, `Held for review: ${RULE}`, "rule"],
  ["a handler's error", (desk) => desk.fail("thrown"), 500, "Quarantined: it made its handler throw an error", "bug"],
  [
    "an exceeded limit",
    (desk) => desk.fail("oversize"),
    422,
    "Quarantined: it exceeded a limit, or would have stored a duplicate or violated an invariant",
    "unproved",
  ],
  ["an open circuit", withheld, 500, `Withheld: ${FAILED}`],
  ["a circuit that has closed", givenUp, 500, `Quarantined: ${FAILED}`, "unproved"],
  ["a cancellation", cancelled, 409, "Quarantined: it was cancelled by an administrator", "blameless"],
  ["an ID that was closed", closedBefore, 403, "Quarantined: it was closed without a result", "blameless"],
];

/** Feeds the Overview's figures as the regulator's process does. */
function watchTraffic({ stage }: ReviewDesk) {
  const [history, responses] = [new TrafficHistory(manager.database), new ResponseCounts()];
  const step = stage.core.step.bind(stage.core);
  stage.core.step = (input) => {
    const effects = step(input);
    for (const effect of effects) {
      if (effect.kind === "respond") responses.count(effect);
      if (effect.kind === "send" && effect.message.kind === "traffic") history.takeRecent(effect.message.counters, 0);
    }
    return effects;
  };
  return async () => {
    stage.pass(2_000);
    history.takeResponses({ of: (name: keyof typeof responses.totals) => responses.totals[name] } as never, 0);
    return (await history.show("15m", 0)).total;
  };
}

function incidentOf(events: readonly FeedEvent[]) {
  const grouping = new IncidentGrouping([], () => false);
  return events.flatMap((event, number) => [...grouping.take({ ...event, number }, 0, () => null).changed])[0];
}

async function expectInLogAndTrace({ requests }: ReviewDesk, requestId: RequestId | undefined, shown: object) {
  const logs = await Promise.all(
    (["L1", "L2", "L3"] as const).map((log) => requests.log({ log, limit: 9, internal: false })),
  );
  expect(
    logs.flatMap(({ entries }) => entries).filter((entry) => entry.requestId === (requestId ?? null)),
  ).toMatchObject([shown]);
  const search = async (filter: object) =>
    (await requests.search({ log: "all", limit: 9, internal: false, ...filter })).entries.filter(
      (entry) => entry.requestId === (requestId ?? null),
    );
  const [found] = await search({});
  expect(found).toMatchObject(shown);
  const [at, status] = [Date.parse(found?.at ?? ""), found?.replyStatus?.toString()];
  expect(await search({ operation: found?.operation, status, from: at, to: at + 1 })).toMatchObject([shown]);
  for (const other of [{ operation: "other" }, { status: "1xx" }, { from: at + 1 }, { to: at }])
    expect(await search(other)).toEqual([]);
  if (requestId) expect(await requests.show(requestId)).toMatchObject(shown);
}

test.each(ENDINGS)("%s", async (_name, scene, replyStatus, summary, finding = undefined) => {
  const desk = new ReviewDesk(manager);
  const { stage, quarantine } = desk;
  const traffic = watchTraffic(desk);
  const before = await quarantine.list({ limit: 100 });
  const exchange = scene(desk);
  const requestId = desk.idOf(exchange);
  await desk.record();
  expect(stage.status(exchange)).toBe(replyStatus);
  await expectInLogAndTrace(desk, requestId, { replyStatus, summary });

  const sent = stage.responses.size;
  const attacks = finding === "attack" ? sent : 0;
  const inClass = (first: number) => Number(attacks === 0 && Math.floor(replyStatus / 100) === first);
  expect(await traffic()).toMatchObject({
    requests: sent,
    attacks,
    clientErrors: inClass(4),
    serverErrors: inClass(5),
  });

  const { items, undecided } = await quarantine.list({ limit: 100 });
  expect(items.filter((item) => item.requestId === requestId)).toMatchObject(finding ? [{ summary, finding }] : []);
  const alerts = desk.events.filter((event) => event.kind === "quarantine.added" && event.requestId === requestId);
  const titles = alerts.map((event) => incidentOf([event])?.headline.title.replace(/\w+ from \w+ at \S+/, "it"));
  expect(titles).toEqual(finding && scene !== cancelled ? [`${summary}.`] : []);
  if (!finding) return;

  expect(undecided).toEqual({ ...before.undecided, [finding]: before.undecided[finding] + sent });
  const [page, trace] = [await quarantine.item(requestId), await desk.requests.show(requestId)];
  const admitted = stage.journal.find((record) => "requestId" in record && record.requestId === requestId);
  const receivedAt = admitted?.kind === "admitted" ? new Date(admitted.admittedAt).toISOString() : page.at;
  expect(page).toMatchObject({ summary, replyStatus, conclusion: { finding }, request: { receivedAt } });
  expect(trace).toMatchObject({ receivedAt, fault: { sentence: `${page.conclusion.title} ${page.verdict.sentence}` } });
  if (scene === cancelled) expect(page.verdict.sentence).toBe("It had no effect, and was cancelled by ada");
});

test.each([
  ["reject", 403, `Rejected: ${RULE}`, "rejected by ada", false],
  ["confirm", 403, `Rejected and blocked: ${RULE}`, "rejected and blocked by ada", true],
  ["expiry", 403, `Expired: ${RULE}`, "not reviewed in time and rejected", false],
  ["release", 200, "Succeeded", "released to run by ada", false],
] as const)("a hold that ends by %s", async (kind, replyStatus, summary, end, isBlocked) => {
  const desk = new ReviewDesk(manager);
  const { stage, quarantine } = desk;
  const requestId = desk.idOf(desk.hold());
  await desk.record();
  if (kind === "expiry") stage.pass(61_000);
  else
    await quarantine.decide({ kind, requestIds: [requestId], rerun: true }, { reason: "read" }, person("ada", "admin"));
  if (kind === "release") {
    stage.message("state-master-1", { kind: "outcomes", outcomes: [{ requestId, outcome: { kind: "unknown" } }] });
    stage.answerAll(stage.dispatches.at(-1) as Dispatched);
  } else desk.close();
  await desk.record();

  const { key } = stage.journal.find((record) => record.kind === "quarantined") ?? {};
  expect(stage.status(stage.admit("alice", { object: "a" }, { key }))).toBe(replyStatus);
  await expectInLogAndTrace(desk, requestId, { replyStatus, summary });
  const page = { replyStatus, heldUntil: null, summary: kind === "release" ? `Released to run: ${RULE}` : summary };
  await expect.poll(() => quarantine.item(requestId)).toMatchObject(page);
  expect(incidentOf(desk.events)).toMatchObject({ end, holds: [] });
  expect(stage.core.isBlocked({ principal: "alice" })).toBe(isBlocked);
  expect(stage.factsOf("signatureLearned")).toHaveLength(Number(isBlocked));
});
