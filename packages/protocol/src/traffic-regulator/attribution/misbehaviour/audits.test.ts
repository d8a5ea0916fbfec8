import type { RegulatorConfigurationMessage, ServerName, Verdict } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import { changeOf, fails, MEMBERS, PASS, Stage } from "../../stage.test-support.ts";

const SERVERS = [1, 2, 3, 4, 5].map((number) => `acceptance-test-server-${number}`);
const REPLY = '{"body":{"done":true},"status":200}';

const wrongVerdicts = (stage: Stage) =>
  stage.facts.flatMap((fact) =>
    fact.kind === "misbehaviour" && "act" in fact && fact.act === "false-verdict" ? [fact] : [],
  );

/** A request of the basic profile that members hold and nobody has judged. */
function held(wanted: Partial<RegulatorConfigurationMessage>, key = "k") {
  const stage = new Stage({ profile: "basic", acceptanceTestServers: SERVERS, ...wanted });
  return { stage, ...next(stage, key) };
}

function next(stage: Stage, key: string) {
  const request = stage.dispatch("alice", { object: "a", key });
  for (const member of MEMBERS) stage.answer(member, request);
  const decision = stage.verified(request);
  const replyDigest = decision.kind === "verified" ? decision.replyDigest : undefined;
  if (!replyDigest) throw new Error("no reply digest");
  const say = (server: ServerName, verdict: Verdict): void =>
    stage.message(server, {
      kind: "acceptance",
      requestId: request.requestId,
      attempt: request.attempt,
      changeDigest: changeOf(request),
      verdict,
      replyDigest,
      reply: REPLY,
    });
  const asked = (): string[] => [
    ...new Set(
      stage
        .sentOf("redesignate")
        .map(({ message }) => (message as { acceptanceTestServer: string }).acceptanceTestServer),
    ),
  ];
  const { testers } = request.ticket.body;
  return { request, say, asked, testers, others: SERVERS.filter((server) => !testers.includes(server)) };
}

describe("a change that the masters do not decide although its reply was released", () => {
  it("goes to each acceptance test server in turn, however many members ask", () => {
    const { stage, request, say, testers } = held({ auditPercent: 0 });
    say(testers[0] as string, PASS);
    expect(stage.status(request.exchange)).toBe(200);
    const named: string[] = [];
    for (let step = 0; step < SERVERS.length; step++) {
      const before = stage.sentOf("redesignate").length;
      for (const member of MEMBERS)
        stage.message(member, { kind: "askTester", requestId: request.requestId, attempt: request.attempt });
      const sent = stage.sentOf("redesignate").slice(before);
      expect(sent.map(({ to }) => to)).toEqual(MEMBERS);
      for (const { message } of sent) if (message.kind === "redesignate") named.push(message.acceptanceTestServer);
      stage.pass(500);
    }
    expect([...new Set(named)].sort()).toEqual(SERVERS);
  });

  it("is retested only for members and valid ids, and each member gets a share of 256 at a time", () => {
    const { stage, request, say, testers } = held({ auditPercent: 0 });
    say(testers[0] as string, PASS);
    const before = stage.sentOf("redesignate").length;
    const asked = () => (stage.sentOf("redesignate").length - before) / MEMBERS.length;
    const { requestId, attempt } = request;
    stage.message("state-replica-9", { kind: "askTester", requestId, attempt });
    stage.message(MEMBERS[0] as string, { kind: "askTester", requestId: "no id" as never, attempt });
    expect(asked()).toBe(0);
    for (let count = 0; count < 300; count++) {
      const other = count.toString(16).padStart(requestId.length, "0") as typeof requestId;
      stage.message(MEMBERS[0] as string, { kind: "askTester", requestId: other, attempt });
    }
    expect(asked()).toBe(86);
    stage.message(MEMBERS[0] as string, { kind: "askTester", requestId, attempt });
    expect(asked()).toBe(86);
    stage.message(MEMBERS[1] as string, { kind: "askTester", requestId, attempt });
    expect(asked()).toBe(87);
    stage.pass(2_000);
    stage.message(MEMBERS[0] as string, { kind: "askTester", requestId, attempt });
    expect(asked()).toBe(88);
  });

  it("is retested even if a faulty member keeps asking about a nonexistent attempt", () => {
    const { stage, request, say, testers } = held({ auditPercent: 0 });
    say(testers[0] as string, PASS);
    const { requestId, attempt } = request;
    const ask = (member: number, number: number) =>
      stage.message(MEMBERS[member] as string, { kind: "askTester", requestId, attempt: number });
    const before = stage.sentOf("redesignate").length;
    for (let count = 0; count < 100; count++) {
      ask(0, attempt + 1);
      ask(0, Number.NaN);
      if (count % 50 === 0) ask(1, attempt);
      stage.pass(10);
    }
    const named = stage.sentOf("redesignate").slice(before);
    const right = named.filter(({ message }) => "attempt" in message && message.attempt === attempt);
    expect(right).toHaveLength(2 * MEMBERS.length);
  });

  it("does not count against its new tester, even while its reply is pending", () => {
    const stage = new Stage({ profile: "basic", acceptanceTestServers: SERVERS, auditPercent: 0 });
    const { request, say, testers, asked } = next(stage, "a");
    const { requestId, attempt } = request;
    stage.message(MEMBERS[2] as string, { kind: "askTester", requestId, attempt });
    const [named] = asked();
    expect(testers).not.toContain(named);
    say(named as string, PASS);
    expect(stage.status(request.exchange)).toBe(200);
    expect(stage.factsOf("misbehaviour")).toEqual([]);
  });
});

describe("of 2a+1 designated acceptance test servers", () => {
  it("a+1 test at once, and a reply is released when they agree", () => {
    const { stage, request, say, testers, asked } = held({ acceptanceFaultsTolerated: 1, auditPercent: 0 });
    expect(testers).toHaveLength(3);
    say(testers[0] as string, PASS);
    expect(stage.status(request.exchange)).toBeUndefined();
    say(testers[1] as string, PASS);
    expect(stage.status(request.exchange)).toBe(200);
    expect(asked()).toEqual([]);
  });

  it("the last one retests first if the masters do not decide, since another may have misled them", () => {
    const { stage, request, say, testers, asked } = held({ acceptanceFaultsTolerated: 1, auditPercent: 0 });
    for (const tester of testers.slice(0, 2)) say(tester, PASS);
    const { requestId, attempt } = request;
    for (const member of MEMBERS) stage.message(member, { kind: "askTester", requestId, attempt });
    expect(asked()).toEqual([testers[2]]);
  });

  it("the last one tests as soon as two disagree; the dissenter is reported and no longer designated", () => {
    const { stage, request, say, testers, asked } = held({ acceptanceFaultsTolerated: 1, auditPercent: 0 });
    say(testers[0] as string, PASS);
    say(testers[1] as string, fails());
    expect(asked()).toEqual([testers[2]]);
    expect(stage.status(request.exchange)).toBeUndefined();
    say(testers[2] as string, PASS);
    expect(stage.status(request.exchange)).toBe(200);
    for (const server of SERVERS.filter((each) => !testers.includes(each))) say(server, PASS);
    expect(wrongVerdicts(stage)).toMatchObject([
      { server: testers[1], component: "acceptance-test-server", confirmed: true },
    ]);
    for (const key of ["x", "y", "z", "w"]) expect(next(stage, key).testers).not.toContain(testers[1]);
  });

  it("one that passes what a+1 fail is reported too, and no reply is released", () => {
    const { stage, request, say, testers } = held({ acceptanceFaultsTolerated: 1, auditPercent: 0 });
    say(testers[0] as string, PASS);
    say(testers[1] as string, fails());
    say(testers[2] as string, fails());
    expect(stage.status(request.exchange)).toBeUndefined();
    expect(wrongVerdicts(stage)).toMatchObject([{ server: testers[0], confirmed: true }]);
    expect(stage.facts).toContainEqual(expect.objectContaining({ kind: "discardServer" }));
  });

  it("a silent one is replaced by the next", () => {
    const { stage, request, say, testers, asked } = held({ acceptanceFaultsTolerated: 1, auditPercent: 0 });
    say(testers[0] as string, PASS);
    stage.pass(400);
    expect(asked()).toContain(testers[2]);
    say(testers[2] as string, PASS);
    expect(stage.status(request.exchange)).toBe(200);
  });
});

describe("re-audit of released replies", () => {
  it("has another server retest after the release, and ends if they agree", () => {
    const { stage, request, say, testers, asked } = held({ auditPercent: 100 });
    say(testers[0] as string, PASS);
    expect(stage.status(request.exchange)).toBe(200);
    const [auditor] = asked();
    expect(auditor).not.toBe(testers[0]);
    expect(stage.sentOf("redesignate").every(({ message }) => "audit" in message && message.audit === true)).toBe(true);
    say(auditor as string, PASS);
    expect(asked()).toHaveLength(1);
    stage.pass(6_000);
    expect(asked()).toHaveLength(1);
    expect(wrongVerdicts(stage)).toEqual([]);
  });

  it("that disagrees asks all others, and the majority identifies the tester that passed a wrong reply", () => {
    const { stage, say, testers, asked } = held({ auditPercent: 100 });
    say(testers[0] as string, PASS);
    say(asked()[0] as string, fails());
    expect(asked()).toHaveLength(4);
    expect(wrongVerdicts(stage)).toEqual([]);
    for (const server of asked().slice(1)) say(server, fails());
    expect(wrongVerdicts(stage)).toMatchObject([{ server: testers[0], confirmed: true, count: 1 }]);
  });

  it("identifies an auditor that gave a false verdict", () => {
    const { stage, say, testers, asked } = held({ auditPercent: 100 });
    say(testers[0] as string, PASS);
    const [auditor] = asked();
    say(auditor as string, fails());
    for (const server of asked().slice(1)) say(server, PASS);
    expect(wrongVerdicts(stage)).toMatchObject([{ server: auditor, confirmed: true }]);
  });

  it("confirms no fault over a leak, which only testers that saw the secret can detect", () => {
    const { stage, say, testers, asked } = held({ auditPercent: 100 });
    say(testers[0] as string, PASS);
    for (let index = 0; index < 4; index++) say(asked()[index] as string, fails("confidentiality"));
    expect(wrongVerdicts(stage)).toMatchObject([{ server: testers[0], confirmed: false }]);
    expect(next(stage, "again").testers.length).toBeGreaterThan(0);
  });

  it("is retried while nobody answers, then expires", () => {
    const { stage, say, testers } = held({ auditPercent: 100 });
    say(testers[0] as string, PASS);
    const first = stage.sentOf("redesignate").length;
    stage.pass(1_200);
    const repeated = stage.sentOf("redesignate").length;
    expect(repeated).toBeGreaterThan(first);
    stage.pass(6_000);
    const last = stage.sentOf("redesignate").length;
    stage.pass(6_000);
    expect(stage.sentOf("redesignate")).toHaveLength(last);
    expect(wrongVerdicts(stage)).toEqual([]);
  });

  it("ignores an unsolicited verdict, and does not happen in the optimized profile", () => {
    const { stage, say, others, testers } = held({ auditPercent: 0 });
    say(testers[0] as string, PASS);
    say(others[0] as string, fails());
    expect(wrongVerdicts(stage)).toEqual([]);
    const optimized = new Stage({ auditPercent: 100 });
    const request = optimized.dispatch("alice", { object: "a" });
    optimized.answerAll(request, { verdict: PASS });
    expect(optimized.sentOf("redesignate")).toEqual([]);
  });
});
