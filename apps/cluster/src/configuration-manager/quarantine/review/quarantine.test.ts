import type { ContractJson } from "@redoubt/application/internal";
import type { NewQuarantinedRequest } from "@redoubt/database";
import type { RequestId, ReviewDecision, ReviewEffects } from "@redoubt/shared";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Staff } from "../../access/staff/staff.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { systemClock } from "../../cluster/jobs/clock.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { classify } from "./finding.ts";
import { Quarantine } from "./quarantine.ts";
import { describeEffects } from "./review-sentences.ts";

const contract = {
  operations: { pay: { title: "Pay {amount} with {card}" } },
  objects: { wallet: { confidential: [{ field: "card" }] } },
} as unknown as ContractJson;
const actor = (name: string, role: Actor["role"]) => ({ name, role }) as Actor;
const idOf = (number: number) => number.toString(16).padStart(64, "0") as RequestId;

let manager: TestDatabase;
const opened: TestJobs[] = [];
/** The regulator's log of each released request, with its reply's status. */
const logs = new Map<string, { log: string; status?: number }>();
let isRegulatorDown = false;

const effectsOf = (decision: ReviewDecision): ReviewEffects => {
  const requestIds = "requestIds" in decision ? decision.requestIds.toSorted() : [];
  const runs = requestIds.map((requestId) => ({ requestId, runsAs: requestId }));
  return {
    previewId: "p",
    requestIds,
    runs,
    skipped: [],
    evicted: [],
    resent: [],
    senders: [],
    moreSenders: 0,
    signatures: [],
    rejected: [],
  };
};

async function open(): Promise<Quarantine> {
  const regulator = {
    preview: async (decision: ReviewDecision) => effectsOf(decision),
    decide: async (decision: ReviewDecision) => effectsOf(decision),
    async readLog(log: string, _limit: number, requestId: string) {
      if (isRegulatorDown) throw new AdministrationError("unavailable", "down");
      return { entries: logs.get(requestId)?.log === log ? [logs.get(requestId)] : [] };
    },
  };
  const jobs = new TestJobs(undefined, systemClock);
  const quarantine = new Quarantine({
    userNames: { of: async () => new Map() },
    jobs,
    ...manager,
    contract,
    applications: { contracts: [contract], contractOf: () => contract },
    staff: new Staff(),
    history: {},
    regulator,
  } as never);
  quarantine.open(await manager.database.readOpening());
  opened.push(jobs);
  return quarantine;
}

const add = (number: number, fields: Partial<NewQuarantinedRequest> = {}) =>
  manager.database.answering((store) =>
    store.quarantine.addAll([
      {
        requestId: idOf(number),
        attempt: 0,
        operation: "pay",
        title: "Pay 7",
        client: "ada",
        host: "127.9.0.1",
        reason: "rule",
        check: "large",
        class: "malformed",
        severity: "low",
        detail: {},
        held: true,
        payload: Buffer.from(`{"amount":${number}}`),
        at: new Date(number),
        expiresAt: null,
        signatureId: null,
        ...classify({ reason: "rule", check: "large", detail: {}, ...fields }),
        ...fields,
      } as NewQuarantinedRequest,
    ]),
  );

beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(async () => {
  for (const each of opened) each.close();
  await manager.stop();
}, DATABASE_START_MS);

test("a release is a job whose results are followed, also by the next manager", async () => {
  const requestIds = [4, 3, 2, 1].map(idOf);
  for (const number of [1, 2, 3, 4]) await add(number);
  for (const requestId of requestIds) logs.set(requestId, { log: "L3" });
  const first = await open();
  const { jobId } = await first.decide(
    { kind: "release", requestIds, rerun: false },
    { reason: "honest" },
    actor("ada", "admin"),
  );
  logs.set(idOf(1), { log: "L2", status: 200 });
  await expect.poll(() => first.jobs.list(1), { timeout: 20_000 }).toMatchObject([{ jobId, total: 4, waiting: 3 }]);
  opened.at(-1)?.close();
  isRegulatorDown = true;
  const next = await open();
  logs.set(idOf(2), { log: "L2", status: 422 }).set(idOf(3), { log: "L1" }).delete(idOf(4));
  expect(await next.jobs.list(1)).toMatchObject([{ waiting: 3 }]);
  isRegulatorDown = false;
  await expect.poll(() => next.jobs.list(1), { timeout: 20_000 }).toMatchObject([{ waiting: 0, unsuccessful: 3 }]);
  const { results } = await next.jobs.get(jobId ?? "");
  expect(results.map(({ request, outcome, replyStatus }) => [request.requestId, outcome, replyStatus])).toEqual([
    [idOf(1), "replied", 200],
    [idOf(2), "replied", 422],
    [idOf(3), "failed", null],
    [idOf(4), "unknown", null],
  ]);
}, 60_000);

test("requests are grouped by payload, signature and cause", async () => {
  const failed = (evidence: object) =>
    ({ client: "eve", reason: "acceptance-test", check: "sum", held: false, detail: { evidence } }) as const;
  await add(11, failed({ diagnosis: { cause: "data", objects: [] } }));
  await add(12, failed({ lane: "learned-1" }));
  await add(13, failed({ lane: "learned-1" }));
  await add(14, failed({}));
  const quarantine = await open();
  const filter = { client: "eve", limit: 10 };
  expect((await quarantine.list(filter)).undecided).toMatchObject({ attack: 3, "poisoned-data": 1 });
  const groupsBy = async (by: "payload" | "signature" | "cause") =>
    (await quarantine.groups(filter, by)).groups.map(({ requestIds }) =>
      requestIds.map((id) => Number.parseInt(id, 16)),
    );
  expect(await groupsBy("payload")).toEqual([[14], [13], [12], [11]]);
  expect(await groupsBy("signature")).toEqual([[14], [12, 13], [11]]);
  expect(await groupsBy("cause")).toEqual([[12, 13, 14], [11]]);
});

test("the queue has the earliest deadline first, then the newest of the others, and is read in parts", async () => {
  for (const [number, deadline] of [
    [61, 9],
    [62, 7],
    [63, 8],
    [64, 1],
  ] as const)
    await add(number, { client: "queued", expiresAt: new Date(deadline) });
  for (const number of [65, 66]) await add(number, { client: "queued", held: false });
  await manager.database.answering((store) => store.quarantine.transition(idOf(64), ["new"], { to: "rejected" }));
  const quarantine = await open();
  const parts = await Promise.all([0, 2, 4].map((offset) => quarantine.queue({ client: "queued", limit: 2 }, offset)));
  expect(parts.map(({ groups }) => groups.map(({ key }) => Number.parseInt(key, 16)))).toEqual([
    [62, 63],
    [61, 66],
    [65, 64],
  ]);
  expect(parts.map(({ total, hasMore }) => [total, hasMore])).toEqual([
    [6, true],
    [6, true],
    [6, false],
  ]);
  expect(await quarantine.decidedAmong([63, 64].map(idOf))).toEqual([idOf(64)]);
});

test("the two-person rule applies to requests that wait already, survives a restart, and can be turned off", async () => {
  for (const number of [21, 22]) await add(number);
  await (await open()).twoPersonRule.set(["rule"], "ada");
  const quarantine = await open();
  const release = (number: number, by: Actor) =>
    quarantine.release({ requestId: idOf(number), reason: "honest", rerun: false }, by);
  expect(quarantine.twoPersonRule.reasons).toEqual(["rule"]);
  expect(await release(21, actor("ada", "admin"))).toMatchObject({ state: "waiting-second", jobId: null });
  await expect(release(21, actor("ada", "approver"))).rejects.toThrow("another person must approve");
  await expect(release(21, actor("ben", "reviewer"))).rejects.toThrow("approver role");
  expect(await release(21, actor("cem", "approver"))).toMatchObject({ state: "released" });
  await quarantine.twoPersonRule.set([], "ada");
  expect(await release(22, actor("ada", "admin"))).toMatchObject({ state: "released" });
});

test("a title quotes no confidential value, and none at all for events and for roles without payloads", async () => {
  const quarantine = await open();
  expect(quarantine.titleOf("pay", '{"amount":7,"card":"4111"}')).toBe("Pay 7 with ••••••");
  expect(quarantine.titleOf("pay")).toBe("Pay … with …");
  const summary = { operation: "pay", title: "Pay 7" } as never;
  const titleFor = async (role: Actor["role"]) => (await quarantine.shownTo(actor("x", role), [summary as never]))[0];
  for (const role of ["viewer", "operator", "auditor"] as const)
    expect(await titleFor(role)).toMatchObject({ title: "Pay … with …" });
  expect(await titleFor("reviewer")).toMatchObject({ title: "Pay 7" });
});

test("the preview of 200 releases is a few sentences", () => {
  const requestIds = Array.from({ length: 200 }, (_, index) => idOf(index));
  const decision = { kind: "release", requestIds, rerun: false } as const;
  const sender = {
    kind: "client",
    wasBlocked: false,
    isBlocked: false,
    blockMs: 0,
    losesBlock: false,
    isExempt: false,
    isIndirect: false,
  } as const;
  const { sentences } = describeEffects(decision, {
    ...effectsOf(decision),
    senders: requestIds.map((_, index) => ({ ...sender, name: `c${index}` })),
    signatures: requestIds.map((signature) => ({ signature, operation: "pay", wasActive: false, isActive: false })),
  });
  expect(sentences).toEqual([
    "Runs 200 requests. The client gets the reply if the acceptance test passes.",
    "The 200 requests run one after another, in their order of arrival.",
  ]);
});
