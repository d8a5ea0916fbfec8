import type { RegulatorConfigurationMessage, ServerName, Verdict } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import { configurationOf, type Dispatched, fails, MEMBERS, PASS, Stage } from "../../stage.test-support.ts";
import { Accusations, isRefuted } from "./accusations.ts";

const [FIRST, SECOND, LIAR] = MEMBERS as [ServerName, ServerName, ServerName];
const WITH_HOLDER = { generation: 0, alternative: { server: "execution-server-1" } };

const accusations = (stage: Stage) => stage.factsOf("misbehaviour").filter(({ accusation }) => accusation);

let objects = 0;
const dispatch = (stage: Stage) => stage.dispatch("alice", { object: `a${objects++}` });

function vote(stage: Stage, liar: Verdict, first: Verdict, second: Verdict): void {
  const request = dispatch(stage);
  stage.answer(LIAR, request, { verdict: liar });
  stage.answer(FIRST, request, { verdict: first });
  stage.answer(SECOND, request, { verdict: second });
}

const configure = (stage: Stage, wanted: Partial<RegulatorConfigurationMessage>): void =>
  stage.message("configuration-manager-1", { ...configurationOf(wanted), version: 9 });

describe("a verdict is refuted", () => {
  it.each([
    ["by t+1 opposite verdicts", PASS, [fails(), fails()], 1, true],
    ["not by one, even if no fault is tolerated", PASS, [fails()], 0, false],
    ["not by t", fails(), [PASS, PASS], 2, false],
    ["not if it is about a local check", fails("confidentiality"), [PASS, PASS], 1, false],
    ["not by a liar together with a failed local check", PASS, [fails("invented"), fails("access-log")], 1, false],
  ])("%s", (_, verdict, against, faults, expected) => expect(isRefuted(verdict, against, faults)).toBe(expected));
});

describe("a proof", () => {
  it("is reported once, and again when the replaced server lies", () => {
    const stage = new Stage();
    for (let count = 0; count < 3; count++) vote(stage, fails(), PASS, PASS);
    configure(stage, { generations: { [LIAR]: 1 } });
    vote(stage, fails(), PASS, PASS);
    expect(accusations(stage).map(({ server, accusation }) => [server, accusation])).toEqual([
      [LIAR, { generation: 0 }],
      [LIAR, { generation: 1 }],
    ]);
  });

  it("is sent to the manager after a restart of the regulator", () => {
    const stage = new Stage();
    vote(stage, fails(), PASS, PASS);
    stage.restart();
    stage.sent.length = 0;
    stage.pass(3_000);
    expect(JSON.stringify(stage.sentOf("regulatorFacts"))).toContain('"accusation":{"generation":0}');
  });

  it("does not come from a liar that sides with a replica which saw other accesses", () => {
    const stage = new Stage();
    vote(stage, PASS, fails("invented"), fails("access-log"));
    expect(accusations(stage)).toMatchObject([{ act: "omitted-log", confirmed: false, accusation: WITH_HOLDER }]);
  });

  it("keeps a server distrusted until its conviction is closed", () => {
    const known = new Accusations();
    known.prove({}, LIAR);
    expect([...known.distrusted({})]).toEqual([LIAR]);
    expect([...known.distrusted({ generations: { [LIAR]: 1 } })]).toEqual([]);
  });

  it("keeps an acceptance test server from being designated after a restart", () => {
    const acceptanceTestServers = ["acceptance-test-server-1", "acceptance-test-server-2"];
    const stage = new Stage({ profile: "basic", acceptanceTestServers });
    configure(stage, { profile: "basic", acceptanceTestServers, convicted: ["acceptance-test-server-1"] });
    stage.restart();
    const testers = Array.from({ length: 12 }, () => dispatch(stage).ticket.body.testers);
    expect(new Set(testers.flat())).toEqual(new Set(["acceptance-test-server-2"]));
  });
});

describe("a tester whose verdicts are overdue", () => {
  function overdue(stage: Stage): Dispatched[] {
    const requests = Array.from({ length: 15 }, () => dispatch(stage));
    for (const request of requests) {
      stage.answer(LIAR, request, {});
      stage.answer(FIRST, request, { verdict: PASS });
    }
    stage.pass(900);
    for (const request of requests) stage.answer(SECOND, request, { verdict: PASS });
    return requests;
  }

  it("is accused if they never come", () => {
    const stage = new Stage();
    overdue(stage);
    stage.pass(3_000);
    expect(accusations(stage)).toMatchObject([{ server: LIAR, act: "withheld-verdict", accusation: WITH_HOLDER }]);
  });

  function restarted(): Stage {
    const stage = new Stage();
    stage.message(LIAR, { kind: "askTicketKey", regulatorEpoch: stage.core.epoch });
    return stage;
  }

  it("is not even reported if it has just restarted and they come late", () => {
    const stage = restarted();
    for (const request of overdue(stage)) stage.answer(LIAR, request, { verdict: PASS });
    stage.pass(3_000);
    expect(stage.factsOf("misbehaviour")).toEqual([]);
  });

  it("is accused despite a restart if they never come", () => {
    const stage = restarted();
    overdue(stage);
    stage.pass(3_000);
    expect(accusations(stage)).toMatchObject([{ server: LIAR, act: "withheld-verdict", accusation: WITH_HOLDER }]);
  });

  it("is not accused if they come after the release", () => {
    const stage = new Stage();
    const requests = overdue(stage);
    stage.pass(1_000);
    for (const request of requests) stage.answer(LIAR, request, { verdict: PASS });
    stage.pass(3_000);
    expect(stage.factsOf("misbehaviour")).toMatchObject([{ act: "withheld-verdict" }]);
    expect(accusations(stage)).toEqual([]);
  });
});

describe("a replica that names another change, before the signature is there", () => {
  function dispute(stage: Stage): Dispatched {
    const request = dispatch(stage);
    stage.answer(LIAR, request, { change: "invented" });
    stage.answer(FIRST, request, { verdict: PASS });
    stage.answer(SECOND, request, { verdict: PASS });
    return request;
  }

  it.each([
    ["the masters verify the change", (stage: Stage, request: Dispatched) => stage.decide(stage.verified(request))],
    ["it retracts its answer", (stage: Stage, request: Dispatched) => stage.answer(LIAR, request, {})],
    ["nothing else happens", (stage: Stage) => stage.pass(200)],
  ])("is suspected instead of the execution server when %s", (_, meanwhile) => {
    const stage = new Stage();
    for (let count = 0; count < 3; count++) {
      const request = dispute(stage);
      meanwhile(stage, request);
      stage.evidence(FIRST, request, "change");
      stage.pass(200);
    }
    expect(stage.factsOf("discardServer")).toEqual([]);
    expect(accusations(stage)).toMatchObject([{ server: LIAR, act: "contradicts-signature", accusation: WITH_HOLDER }]);
  });

  it("does not protect an execution server that signs nothing, or both changes", () => {
    for (const signed of [[], ["change", "invented"]]) {
      const stage = new Stage();
      const request = dispute(stage);
      stage.decide(stage.verified(request));
      for (const change of signed) stage.evidence(change === "change" ? FIRST : LIAR, request, change);
      stage.pass(1_200);
      expect(stage.factsOf("discardServer")).toMatchObject([{ server: request.server, check: "equal-changes" }]);
      expect(accusations(stage)).toEqual([]);
    }
  });
});
