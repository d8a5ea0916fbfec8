import { describe, expect, test } from "vitest";
import { type Call, FIXED, Site } from "../../site.test-support.ts";

const ALICE = { client: "alice" };
const BOB = { client: "bob" };
const HOUR_MS = 3_600_000;
const STRICT = { switches: { isLearningPaused: true, isBlockingPaused: false, isStrictForEndUsers: true } };

const evidenceOf = (site: Site) => site.factsOf("quarantined").at(-1)?.evidence as Record<string, unknown>;
const blocksOf = (site: Site) => site.factsOf("hostBlocked").map(({ principal, address }) => [principal, address]);
const attack = (site: Site, call: Call, number = 0) => site.call({ ...call, text: `bad ${number}` });

describe("an end user whose input fails", () => {
  test("gets a response that says what happened and until when, and is still served", () => {
    const site = new Site();
    const { status, body } = attack(site, { as: "ann" });
    expect(status).toBe(403);
    expect(body).toMatchObject({ reference: body.requestId, until: expect.stringMatching(/^2023-11-14T23:13:2\dZ$/) });
    expect(body.detail).toMatch(/^The service failed on this input.+slower, until 2023-.+reference [0-9a-f]{64}\.$/);
    expect(evidenceOf(site)).toMatchObject({ diagnosis: { cause: "input" }, sanction: { step: "slowed" } });
    expect(blocksOf(site)).toEqual([]);
    expect(site.factsOf("signatureLearned")).toEqual([]);
    expect(["put", "get"].map((operation) => site.call({ as: "ann", operation }).status)).toEqual([200, 200]);
  });

  test("takes the suspect lane for an hour, also after a restart", () => {
    const site = new Site();
    site.establish("ann");
    attack(site, { as: "ann" });
    site.pass(HOUR_MS / 2);
    site.restart(site.checkpoint());
    site.work(1_000);
    const shadowRunsOfCall = (): number => {
      const before = site.shadowRuns.length;
      site.call({ as: "ann" });
      return site.shadowRuns.length - before;
    };
    expect([shadowRunsOfCall(), shadowRunsOfCall()]).toEqual([1, 1]);
    site.pass(HOUR_MS / 2);
    expect(shadowRunsOfCall()).toBe(0);
  });

  test("gets that one operation paused by the third attack, for twice as long by the fourth, and no block for one bug", () => {
    const site = new Site();
    for (const number of [1, 2, 3]) attack(site, { as: "ann" }, number);
    expect(blocksOf(site)).toEqual([["user:ann@put", undefined]]);
    const paused = site.call({ as: "ann" });
    expect([paused.status, paused.body.type]).toEqual([403, "https://redoubt.dev/problems/paused"]);
    expect(paused.headers?.["redoubt-reference"]).toBe(site.factsOf("quarantined").at(-1)?.requestId);
    expect([site.call({ as: "ann", operation: "get" }).status, site.call({ as: "bob" }).status]).toEqual([200, 200]);
    const minutes = [4, 5, 6].map((number) => {
      site.pass(2 * HOUR_MS);
      attack(site, { as: "ann" }, number);
      const block = site.journal.findLast((record) => record.kind === "blocked");
      return ((block?.until ?? 0) - (block?.at ?? 0)) / 60_000;
    });
    expect(minutes).toEqual([30, 60, 120]);
    expect(site.core.isBlocked({ principal: "user:ann" })).toBe(false);
  });

  test("is reported to the manager as slowed by the latest attack, until that ends", () => {
    const site = new Site();
    const [, latest] = [1, 2].map((number) => attack(site, { as: "ann" }, number).body.requestId);
    const slowing = () => {
      site.message("configuration-manager-1", { kind: "readLog", query: "q", log: "L1", limit: 9 });
      const page = site.sentOf("logPage").at(-1)?.message;
      return page?.kind === "logPage" && page.entries.filter((entry) => "slowsUntil" in entry);
    };
    expect(slowing()).toMatchObject([{ requestId: latest }]);
    site.pass(HOUR_MS);
    expect(slowing()).toEqual([]);
  });

  test("is never paused in a read", () => {
    const site = new Site();
    for (const number of [1, 2, 3, 4, 5, 6]) attack(site, { as: null, operation: "get" }, number);
    expect(blocksOf(site)).toEqual([]);
    expect(site.call({ as: null, operation: "get" }).status).toBe(200);
  });

  test("is blocked by the fifth different attack on two operations, and the neighbours are not", () => {
    const site = new Site();
    for (const [number, operation] of ["put", "put", "post", "post"].entries())
      attack(site, { as: "ann", operation }, number);
    attack(site, { as: "ann", operation: "post" }, 3);
    expect(site.core.isBlocked({ principal: "user:ann" })).toBe(false);
    attack(site, { as: "ann", operation: "get" });
    const { status, body } = site.call({ as: "ann", operation: "get" });
    expect([status, body.until]).toEqual([403, expect.stringMatching(/^2023-11-21T/)]);
    expect([site.call({ as: "bob" }).status, site.call({ as: null }).status]).toEqual([200, 200]);
  });

  test("starts again after a release", () => {
    const site = new Site();
    const requestIds = [1, 2, 3].map((number) => attack(site, { as: "ann" }, number).body.requestId);
    const action = { kind: "decide", decision: { kind: "release", requestIds, rerun: false } } as const;
    site.message("configuration-manager-1", { kind: "quarantineOrder", order: "1/admin", action });
    expect(site.call({ as: "ann" }).status).toBe(200);
    attack(site, { as: "ann" }, 4);
    expect(evidenceOf(site)).toMatchObject({ sanction: { step: "slowed" } });
  });

  test.each([
    ["ann", "user:ann", 168],
    [null, "anonymous:198.51.100.7", 1],
  ])("is blocked at once under the strict policy: %s", (as, principal, hours) => {
    const site = new Site(STRICT);
    attack(site, { as });
    const block = site.journal.find((record) => record.kind === "blocked");
    expect(block).toMatchObject({ principal, until: (block?.at ?? 0) + hours * HOUR_MS });
    expect(block).not.toHaveProperty("address");
  });

  test("is not sanctioned on the allow list, behind an exempt address, or while blocking is paused", () => {
    const paused = { switches: { isLearningPaused: true, isBlockingPaused: true } };
    const allowed = { allowed: { principals: ["user:ann"], addresses: [] } };
    for (const [site, call] of [
      [new Site(paused), { as: "ann" }],
      [new Site(allowed), { as: "ann" }],
      [new Site(), { as: null, address: "127.0.0.1" }],
    ] as const) {
      expect(attack(site, call).status).toBe(403);
      expect(evidenceOf(site)).not.toHaveProperty("sanction");
    }
  });
});

describe.each([
  ["an end user", "ann"],
  ["a client with a key", ALICE],
])("%s is not sanctioned, even under the strict policy,", (_who, as) => {
  function expectSpared(site: Site, call: Call, diagnosis: object): void {
    const { status, body } = site.call(call);
    expect([status, body.until]).toEqual([403, undefined]);
    expect(evidenceOf(site)).toMatchObject({ spared: true, diagnosis });
    expect([blocksOf(site), site.factsOf("signatureLearned")]).toEqual([[], []]);
  }

  test("for poisoned data", () => {
    const site = new Site(STRICT);
    site.poisoned.add("article");
    expectSpared(site, { as, object: "article" }, { cause: "data", objects: [{ object: "article", number: 1 }] });
    expect(site.call({ as }).status).toBe(200);
  });

  test("for an operation that has stopped working", () => {
    const site = new Site(STRICT);
    site.call({ as: BOB });
    site.lie = () => true;
    expectSpared(site, { as }, { cause: "operation", failsAlike: true });
  });

  test.each(["derived", "changed"])("for a failure without a handler: %s", (operation) => {
    const site = new Site(STRICT);
    expectSpared(site, { as, operation, text: "bad" }, { cause: "operation" });
    expect(evidenceOf(site)).not.toHaveProperty("diagnosis.failsAlike");
  });

  test.each([0, 1, 2])("when server %i makes the ordinary input pass on poisoned data", (index) => {
    const site = new Site(STRICT);
    site.poisoned.add("article");
    site.lie = ({ executionServer }, text) =>
      text === "ordinary" && executionServer.endsWith(String(index + 1)) ? false : undefined;
    expectSpared(site, { as, object: "article" }, {});
  });
});

describe("a client with a key whose input fails", () => {
  test("is blocked with its address, and told until when", () => {
    const site = new Site();
    const { requestId } = attack(site, { as: ALICE }).body;
    expect(blocksOf(site)).toEqual([["alice", "198.51.100.7"]]);
    expect(site.call({ as: ALICE }).body).toMatchObject({
      reference: requestId,
      until: expect.stringMatching(/^2023-11-21/),
    });
    expect(site.factsOf("signatureLearned")).toHaveLength(1);
  });
});

describe("an address", () => {
  test.each<[string, Call["as"][]]>([
    ["another client", [BOB]],
    ["three users", ["a", "b", "c"]],
  ])("that %s called from is not blocked, also after a restart", (_who, others) => {
    const site = new Site();
    for (const as of others) site.call({ as });
    site.restart(site.checkpoint());
    site.work(1_000);
    attack(site, { as: ALICE });
    expect(blocksOf(site)).toEqual([["alice", undefined]]);
    expect(site.factsOf("blockWithheld")).toMatchObject([{ address: "198.51.100.7", isShared: true }]);
  });

  test.each<[Call["as"][], boolean]>([
    [[BOB], true],
    [[BOB, "ann"], false],
  ])("that %j called from is blocked by a reviewer's confirmation: %s", (others, isBlocked) => {
    const site = new Site();
    for (const as of others) site.call({ as });
    const preview = { kind: "confirm", requestIds: [attack(site, { as: ALICE }).body.requestId] } as const;
    site.message("configuration-manager-1", {
      kind: "regulatorQuestion",
      query: "q",
      question: { about: "effects", decision: preview },
    });
    const senders = expect.arrayContaining([expect.objectContaining({ name: "198.51.100.7", isBlocked })]);
    expect(site.sentOf("regulatorAnswer").at(-1)?.message).toMatchObject({ effects: { senders } });
  });

  test("is not protected by the attacker's own requests, a fresh account, or a client that left yesterday", () => {
    const site = new Site();
    site.call({ as: BOB });
    site.pass(25 * HOUR_MS);
    for (const as of [ALICE, "accomplice"]) site.call({ as });
    attack(site, { as: ALICE });
    expect(blocksOf(site)).toEqual([["alice", "198.51.100.7"]]);
  });

  test("that an established user shares keeps its anonymous calls, whatever they send", () => {
    const site = new Site();
    site.establish("ann");
    for (const number of [1, 2, 3, 4, 5, 6]) attack(site, { as: null, operation: number % 2 ? "put" : "post" }, number);
    expect(blocksOf(site)).toEqual([]);
    expect(site.factsOf("blockWithheld").at(-1)).toMatchObject({ isShared: true });
  });
});

describe("a new version", () => {
  const deploy = (site: Site): void => {
    site.configure({ application: { order: 1, current: FIXED, replaces: "application", trialRequests: 0 } });
    site.work(5_000);
  };

  test("lifts the sanctions of the requests that it passes, and leaves them for review", () => {
    const site = new Site();
    attack(site, { as: ALICE, address: "203.0.113.1" });
    for (const number of [1, 2, 3]) attack(site, { as: "ann" }, number);
    deploy(site);
    site.restart();
    site.work(1_000);
    expect([site.call({ as: ALICE, address: "203.0.113.1" }).status, site.call({ as: "ann" }).status]).toEqual([
      200, 200,
    ]);
    expect(site.factsOf("requestExonerated")).toHaveLength(4);
    expect(site.factsOf("quarantineChanged")).toEqual([]);
  });

  test("lifts none for a request that still fails, or that only one server passes", () => {
    const site = new Site();
    attack(site, { as: ALICE });
    site.lie = ({ executionServer }) => executionServer !== "execution-server-1";
    deploy(site);
    expect(site.core.isBlocked({ principal: "alice" })).toBe(true);
  });
});

describe("the circuit breaker", () => {
  const users = ["a", "b", "c", "d", "e"];

  test("opens for five established users, and takes back their sanctions", () => {
    const site = new Site();
    for (const as of users) site.establish(as);
    expect(users.map((as) => attack(site, { as }).status)).toEqual([403, 403, 403, 403, 503]);
    expect(site.factsOf("breakerTripped")).toMatchObject([{ retracted: 4 }]);
  });

  test("stays closed for fresh accounts, however many requests they have sent", () => {
    const site = new Site();
    site.call({ as: "old" });
    site.now += 100 * HOUR_MS;
    for (const as of users) site.establish(as);
    for (const as of [...users, ..."fghijk"]) expect(attack(site, { as }).status).toBe(403);
    expect(site.factsOf("breakerTripped")).toEqual([]);
  });
});
