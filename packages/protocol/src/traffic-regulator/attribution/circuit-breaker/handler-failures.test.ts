/** A request that exceeds a limit, or whose handler throws: what its client gets, and who is blamed. */
import { describe, expect, test } from "vitest";
import { type Dispatched, fails, PASS, Stage } from "../../stage.test-support.ts";
import { THROWN_MAX, THROWN_WINDOW_MS } from "./handler-failures.ts";
import { EXCUSED_EPOCHS_MAX } from "../shadow-runs/newest-versions.ts";

const ADDRESS = "127.9.0.65";
const TOO_LARGE = "account/secret-name has 262200 bytes; at most 262144 expected";
type Reason = "oversize" | "thrown";

const ask = (stage: Stage, key: string, client = "alice"): string =>
  stage.admit(client, { object: "account/1" }, { address: ADDRESS, key });
const bodyOf = (stage: Stage, exchange: string) => JSON.parse(stage.responses.get(exchange)?.bodyText ?? "{}");
const lastRun = (stage: Stage): Dispatched => stage.shadowRuns.at(-1) as Dispatched;

/** Discarded servers come back as new processes, as they do on a cluster. */
function stageOf(...options: ConstructorParameters<typeof Stage>): Stage {
  const executionServers = Array.from({ length: 12 }, (_, index) => {
    const server = `execution-server-${index + 1}`;
    return { server, incarnation: `first-${index + 1}`, publicKey: `key of ${server}` };
  });
  return new Stage({ executionServers, ...options[0] }, options[1]);
}

/** The attempt, where there is one, and every shadow run fail in the same way; the masters close what they are asked to. */
function failEverywhere(stage: Stage, key: string, reason: Reason, client = "alice", report = TOO_LARGE): string {
  const [dispatches, sent] = [stage.dispatches.length, stage.sent.length];
  let runs = stage.shadowRuns.length;
  const exchange = ask(stage, key, client);
  const detail = reason === "oversize" ? report : "TypeError: secret-name is undefined";
  for (const attempt of stage.dispatches.slice(dispatches)) stage.executionFailed(attempt, reason, [], detail);
  for (stage.pass(50); runs < stage.shadowRuns.length; stage.pass(50)) {
    runs = stage.shadowRuns.length;
    stage.executionFailed(lastRun(stage), reason, [], detail);
  }
  for (const { message } of stage.sent.slice(sent))
    if (message.kind === "close") stage.decide({ kind: "closed", requestId: message.requestId } as never);
  return exchange;
}

function serve(stage: Stage, key: string, client: string): void {
  const dispatched = stage.dispatch(client, { object: "account/1" }, { address: ADDRESS, key });
  stage.answerAll(dispatched);
  expect(stage.status(dispatched.exchange)).toBe(200);
}

describe("a limit", () => {
  test("gets 422 with the limit and none of the server's text, also when repeated after a restart", () => {
    const stage = stageOf();
    const expected = {
      status: 422,
      type: "https://redoubt.dev/problems/limit-exceeded",
      detail: "An object would be larger than 262144 bytes. Nothing was changed.",
    };
    expect(bodyOf(stage, failEverywhere(stage, "k", "oversize"))).toMatchObject(expected);
    expect(new Set([...stage.dispatches, ...stage.shadowRuns].map(({ server }) => server)).size).toBe(3);
    stage.restart();
    stage.pass(1_000);
    expect(bodyOf(stage, ask(stage, "k"))).toMatchObject(expected);
  });

  test("blames no client and no server however often it is hit, and only the first hit costs an epoch", () => {
    const stage = stageOf();
    const epochs = stage.sentOf("requestEpoch").length;
    for (let time = 0; time < 2 * THROWN_MAX; time++)
      expect(stage.status(failEverywhere(stage, `k${time}`, "oversize"))).toBe(422);
    expect(stage.dispatches).toHaveLength(1);
    expect(stage.sentOf("requestEpoch")).toHaveLength(epochs + 1);
    for (const kind of ["hostBlocked", "signatureLearned", "discardServer", "breakerTripped"])
      expect(stage.factsOf(kind), kind).toEqual([]);
    serve(stage, "other", "bob");
  });

  test("names the object in development", () => {
    const stage = stageOf({ trial: { answers: 3, isDevelopment: true } });
    const { status, detail } = bodyOf(stage, failEverywhere(stage, "k", "oversize"));
    expect([status, detail]).toEqual([422, expect.stringContaining(TOO_LARGE)]);
  });
});

test("a duplicate gets 409 without the server's text, and is never an attack", () => {
  const stage = stageOf();
  for (let time = 0; time < 2 * THROWN_MAX; time++) {
    const exchange = failEverywhere(stage, `k${time}`, "oversize", "alice", "duplicate: account/secret already exists");
    expect(bodyOf(stage, exchange)).toMatchObject({
      status: 409,
      type: "https://redoubt.dev/problems/duplicate",
      detail: "Two objects would have the same key or unique value. Nothing was changed.",
    });
  }
  for (const kind of ["hostBlocked", "signatureLearned", "discardServer", "breakerTripped"])
    expect(stage.factsOf(kind), kind).toEqual([]);
});

describe("a violated invariant", () => {
  const REPORT = 'invariant "secret-name": account/1 overlaps account/2';

  test("gets 409 without the server's text, and blames nobody", () => {
    const stage = stageOf();
    for (let time = 0; time < 2 * THROWN_MAX; time++)
      expect(bodyOf(stage, failEverywhere(stage, `k${time}`, "oversize", "alice", REPORT))).toMatchObject({
        status: 409,
        type: "https://redoubt.dev/problems/invariant",
        detail: "The change would violate an invariant. Nothing was changed.",
      });
    for (const kind of ["hostBlocked", "signatureLearned", "discardServer", "breakerTripped"])
      expect(stage.factsOf(kind), kind).toEqual([]);
  });

  /** The shadow run passes. */
  function reportOnce(stage: Stage, key: string, report: string, hasRival: boolean): void {
    stage.heartbeat();
    const asked = stage.dispatch("alice", { object: "account/1" }, { key });
    stage.executionFailed(asked, "oversize", [], report);
    stage.pass(50);
    if (hasRival) serve(stage, key, "bob");
    stage.shadowVerdicts(lastRun(stage), PASS);
    stage.pass(400);
    stage.answerAll(stage.dispatches.at(-1) as Dispatched);
    expect(stage.status(asked.exchange)).toBe(200);
  }

  test.each([
    [REPORT, true, 0],
    ["duplicate: account/1 already exists", true, 0],
    [REPORT, false, 1],
  ])("that a shadow run does not find (%s; after another write: %s) convicts %i servers", (report, hasRival, count) => {
    const stage = stageOf();
    reportOnce(stage, "k", report, hasRival);
    for (const kind of ["serverConvicted", "discardServer"]) expect(stage.factsOf(kind), kind).toHaveLength(count);
  });

  test("is no lasting excuse for a server of a busy service", () => {
    const stage = new Stage();
    for (let time = 0; time < EXCUSED_EPOCHS_MAX; time++) reportOnce(stage, `k${time}`, REPORT, true);
    expect(stage.factsOf("serverConvicted")).toEqual([]);
    for (let time = 0; time < 4 * EXCUSED_EPOCHS_MAX && stage.factsOf("serverConvicted").length === 0; time++)
      reportOnce(stage, `again${time}`, REPORT, true);
    expect(stage.factsOf("serverConvicted")).toHaveLength(1);
  });
});

describe("a thrown error", () => {
  test("gets 500 without the error's text and is kept for review", () => {
    const stage = stageOf();
    const exchange = failEverywhere(stage, "k", "thrown");
    expect(bodyOf(stage, exchange)).toMatchObject({ status: 500, type: expect.stringMatching(/application-fault$/) });
    expect(stage.responses.get(exchange)?.bodyText).not.toContain("secret-name");
    expect(stage.factsOf("quarantined")).toMatchObject([
      { check: "thrown", detail: "TypeError: secret-name is undefined", evidence: { blamed: false } },
    ]);
    expect(stage.factsOf("hostBlocked")).toEqual([]);
  });

  test("blocks a principal that keeps causing it, across a restart, but no other sender of the input", () => {
    const stage = stageOf();
    for (let time = 1; time < THROWN_MAX; time++)
      expect(stage.status(failEverywhere(stage, `k${time}`, "thrown"))).toBe(500);
    expect(stage.factsOf("discardServer")).toHaveLength(1);
    stage.restart();
    stage.pass(1_000);
    expect(stage.status(failEverywhere(stage, "last", "thrown"))).toBe(403);
    expect(stage.core.isBlocked({ principal: "alice" })).toBe(true);
    expect(stage.factsOf("signatureLearned")).toEqual([]);
  });

  test("does not count after the window", () => {
    const stage = stageOf();
    for (let time = 1; time < THROWN_MAX; time++) failEverywhere(stage, `k${time}`, "thrown");
    stage.now += THROWN_WINDOW_MS;
    stage.heartbeat();
    expect(stage.status(failEverywhere(stage, "late", "thrown"))).toBe(500);
    expect(stage.core.isBlocked({ principal: "alice" })).toBe(false);
  });

  test("is still 500 when so many clients get it that the breaker opens", () => {
    const stage = stageOf();
    const clients = ["alice", "bob", "carol"];
    for (const client of clients) serve(stage, "good", client);
    for (const client of clients) expect(stage.status(failEverywhere(stage, "bad", "thrown", client))).toBe(500);
    expect(stage.factsOf("breakerTripped")).toHaveLength(1);

    const honest = ask(stage, "honest");
    stage.executionFailed(lastRun(stage), "thrown");
    expect(stage.status(honest), "one server's word is not enough").toBeUndefined();
    stage.shadowVerdicts(lastRun(stage), PASS);
    stage.pass(400);
    stage.answerAll(stage.dispatches.at(-1) as Dispatched);
    expect(stage.status(honest)).toBe(200);
  });
});

describe.each(["oversize", "thrown"] as const)("servers that falsely report %s", (reason) => {
  test.each([0, 1])("are found faulty and discarded, and the client is served (%i accomplices)", (accomplices) => {
    const stage = stageOf();
    const asked = stage.dispatch("alice", { object: "account/1" });
    const liars = [asked.server];
    stage.executionFailed(asked, reason);
    stage.pass(50);
    if (accomplices > 0) {
      liars.push(lastRun(stage).server);
      stage.executionFailed(lastRun(stage), reason);
    }
    stage.shadowVerdicts(lastRun(stage), PASS);
    stage.pass(400);
    const again = stage.dispatches.at(-1) as Dispatched;
    expect(liars).not.toContain(again.server);
    stage.answerAll(again);
    expect(stage.status(asked.exchange)).toBe(200);
    for (const kind of ["serverConvicted", "discardServer"])
      expect(new Set(stage.factsOf(kind).map(({ server }) => server)), kind).toEqual(new Set(liars));
  });

  test("do not save a request that fails the acceptance test everywhere else", () => {
    const stage = stageOf();
    const asked = stage.dispatch("alice", { object: "account/1" });
    stage.executionFailed(asked, reason);
    for (let run = 0; run < 3; run++) {
      stage.pass(50);
      stage.shadowVerdicts(lastRun(stage), fails());
    }
    stage.decide({ kind: "closed", requestId: asked.requestId } as never);
    expect(stage.status(asked.exchange)).toBe(403);
  });
});
