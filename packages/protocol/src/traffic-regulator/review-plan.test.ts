import { DRILL_PRINCIPAL, type RequestId, type ReviewDecision, type ReviewEffects } from "@redoubt/shared";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { configurationOf, type Dispatched, fails, SERVERS, Stage } from "./stage.test-support.ts";

const CLIENTS = ["alice", "bob", "carol", "dave"] as const;
/** The last one is the machine's own, and never blocked. */
const ADDRESSES = ["198.51.100.1", "198.51.100.2", "203.0.113.3", "127.0.0.1"] as const;
const MANAGER = "configuration-manager-1";

/** A regulator under attack, seen as clients and the manager see it. */
class Review {
  readonly stage = new Stage();
  #step = 1;

  /** Every execution fails its acceptance test, as do the shadow runs. */
  #condemn(attempt: Dispatched): void {
    const { stage } = this;
    stage.answerAll(attempt, { verdict: fails() });
    for (let run = stage.shadowRuns.shift(); run; run = stage.shadowRuns.shift()) stage.shadowVerdicts(run, fails());
    stage.decide({ kind: "closed", requestId: attempt.requestId, home: attempt.ticket.body.home });
    const version = ++this.#step;
    const executionServers = SERVERS.map((server) => ({
      server,
      incarnation: `${version}`,
      publicKey: `key of ${server}`,
    }));
    stage.message(MANAGER, configurationOf({ version, executionServers }));
  }

  #settle(): void {
    for (let attempt = this.stage.dispatches.shift(); attempt; attempt = this.stage.dispatches.shift())
      this.#condemn(attempt);
  }

  attack(client: string, address: string, object = "a"): RequestId {
    this.stage.admit(client, { object }, { address });
    this.#settle();
    return this.requestIds.at(-1) as RequestId;
  }

  get requestIds(): RequestId[] {
    return this.stage.factsOf("quarantined").map(({ requestId }) => requestId as RequestId);
  }

  #effectsIn(kind: "logPage" | "regulatorAnswer"): ReviewEffects {
    const answer = this.stage.sentOf(kind).at(-1)?.message;
    if (answer?.kind !== kind || !answer.effects) throw new Error("the regulator sent no effects");
    return answer.effects;
  }

  preview(decision: ReviewDecision): ReviewEffects {
    this.stage.message(MANAGER, { kind: "regulatorQuestion", query: "q", question: { about: "effects", decision } });
    return this.#effectsIn("regulatorAnswer");
  }

  decide(decision: ReviewDecision, previewId = this.preview(decision).previewId): ReviewEffects {
    const order = `${++this.#step}/ada`;
    this.stage.message(MANAGER, { kind: "quarantineOrder", order, action: { kind: "decide", decision, previewId } });
    const effects = this.#effectsIn("logPage");
    this.#settle();
    return effects;
  }

  get blocked(): string[] {
    const { core } = this.stage;
    return [
      ...CLIENTS.filter((principal) => core.isBlocked({ principal })),
      ...ADDRESSES.filter((address) => core.isBlocked({ address })),
    ].sort();
  }

  /** According to the journal, which is what a restart restores. */
  get signatures(): string[] {
    const active = new Set<string>();
    for (const record of this.stage.journal) {
      if (record.kind === "signature") active.add(record.signature);
      if (record.kind === "signatureRevoked") active.delete(record.signature);
    }
    return [...active].sort();
  }

  /** According to the events, which is what the manager shows. */
  get reported(): { blocked: string[]; signatures: string[] } {
    let blocks: { name: unknown; requestId: unknown }[] = [];
    const signatures = new Set<unknown>();
    for (const fact of this.stage.facts as Record<string, unknown>[]) {
      const names = [fact.principal, fact.address].filter(Boolean);
      if (fact.kind === "hostBlocked") blocks.push(...names.map((name) => ({ name, requestId: fact.requestId })));
      if (fact.kind === "hostUnblocked")
        blocks = blocks.filter(
          ({ name, requestId }) => !names.includes(name) || (fact.requestId ?? requestId) !== requestId,
        );
      if (fact.kind === "signatureLearned") signatures.add(fact.signature);
      if (fact.kind === "requestExonerated") for (const name of fact.signatures as string[]) signatures.delete(name);
    }
    return {
      blocked: [...new Set(blocks.map(({ name }) => String(name)))].sort(),
      signatures: [...signatures].map(String).sort(),
    };
  }
}

const release = (requestIds: RequestId[], rerun = false): ReviewDecision => ({ kind: "release", requestIds, rerun });

function threeSenders(): [Review, RequestId, RequestId] {
  const review = new Review();
  const [first, second] = [0, 1, 2].map((index) => review.attack(CLIENTS[index] ?? "", ADDRESSES[index] ?? ""));
  return [review, first as RequestId, second as RequestId];
}

describe("a decision", () => {
  test("to confirm the rerun of a released attack blocks the attacker and adds the signature", () => {
    const review = new Review();
    const { runs } = review.decide(release([review.attack("alice", ADDRESSES[0])], true));
    expect([review.blocked, review.signatures]).toEqual([[], []]);
    expect(review.requestIds.at(-1)).toBe(runs[0]?.runsAs);
    review.decide({ kind: "confirm", requestIds: review.requestIds.slice(-1) });
    expect(review.stage.status(review.stage.admit("alice", { object: "harmless" }))).toBe(403);
    expect(review.stage.status(review.stage.admit("bob", { object: "a" }))).toBe(403);
  });

  test("to release names the other senders of the payload that it unblocks, and reopening blocks them again", () => {
    const [review, first] = threeSenders();
    const before = [review.blocked, review.signatures];
    const others = review
      .decide(release([first]))
      .senders.filter(({ isIndirect, isBlocked }) => isIndirect && !isBlocked);
    expect(others.map(({ name }) => name)).toEqual(["bob", "carol", ADDRESSES[1], ADDRESSES[2]]);
    review.decide({ kind: "reopen", requestIds: [first] });
    expect([review.blocked, review.signatures]).toEqual(before);
  });

  test("to release leaves a confirmed attack with the same payload its blocks and its signature", () => {
    const [review, first, second] = threeSenders();
    review.decide({ kind: "confirm", requestIds: [second] });
    review.decide(release([first]));
    expect(review.blocked).toEqual([ADDRESSES[1], ADDRESSES[2], "bob", "carol"]);
    expect(review.signatures).toHaveLength(1);
    review.decide({ kind: "reopen", requestIds: [second] });
    review.decide(release([second]));
    expect([review.blocked, review.signatures]).toEqual([[], []]);
  });

  test("does nothing when another client has sent the payload since the preview", () => {
    const [review, first] = threeSenders();
    const { previewId } = review.preview(release([first]));
    review.attack("dave", ADDRESSES[3]);
    const before = review.blocked;
    expect(review.decide(release([first]), previewId).previewId).not.toBe(previewId);
    expect(review.blocked).toEqual(before);
    expect(review.stage.factsOf("quarantineChanged")).toEqual([]);
  });
});

const step = fc.record({
  kind: fc.constantFrom("attack", "attack", "attack", "release", "rerun", "confirm", "reopen", "unblock", "restart"),
  client: fc.constantFrom(...CLIENTS),
  address: fc.constantFrom(...ADDRESSES),
  object: fc.constantFrom("a", "b"),
  picks: fc.array(fc.nat(20), { minLength: 1, maxLength: 3 }),
});

test("after any sequence of attacks and decisions, blocks and signatures equal the preview", async () => {
  const changedBy = new Set<string>();
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 25 }), (steps) => {
    const review = new Review();
    review.attack("alice", ADDRESSES[0]);
    for (const { kind, client, address, object, picks } of steps) {
      if (kind === "attack") review.attack(client, address, object);
      if (kind === "restart") review.stage.restart(object === "a" ? review.stage.checkpoint() : undefined);
      if (kind === "attack" || kind === "restart") continue;
      const requestIds = picks.map((pick) => review.requestIds[pick % review.requestIds.length] as RequestId);
      const decision: ReviewDecision =
        kind === "unblock"
          ? { kind, ...(object === "a" ? { principal: client } : { address }) }
          : kind === "release" || kind === "rerun"
            ? release(requestIds, kind === "rerun")
            : { kind, requestIds };
      const before = { blocked: review.blocked, signatures: review.signatures };
      const preview = review.preview(decision);
      expect({ blocked: review.blocked, signatures: review.signatures }, "a preview changes nothing").toEqual(before);
      const [blocked, signatures] = [new Set(before.blocked), new Set(before.signatures)];
      for (const { name, isBlocked } of preview.senders) blocked[isBlocked ? "add" : "delete"](name);
      for (const { signature, isActive } of preview.signatures) signatures[isActive ? "add" : "delete"](signature);
      const expected = { blocked: [...blocked].sort(), signatures: [...signatures].sort() };

      expect(review.decide(decision, preview.previewId)).toEqual(preview);
      expect({ blocked: review.blocked, signatures: review.signatures }).toEqual(expected);
      expect(review.reported).toEqual(expected);
      expect(review.requestIds).toEqual(expect.arrayContaining(preview.runs.map(({ runsAs }) => runsAs)));
      if (kind === "confirm") expect(preview.senders.filter((each) => !each.isBlocked && !each.isExempt)).toEqual([]);
      if (JSON.stringify(expected) !== JSON.stringify(before)) changedBy.add(kind);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 40 });
  expect([...changedBy].sort()).toEqual(["confirm", "release", "reopen", "rerun", "unblock"]);
}, 120_000);

test("a drill is quarantined without running, and no decision about it blocks, learns or runs anything", () => {
  const review = new Review();
  const { stage } = review;
  const exchange = stage.admit("", {}, { clientId: DRILL_PRINCIPAL, address: ADDRESSES[0] });
  expect(stage.responses.get(exchange)?.status).toBe(403);
  expect(stage.dispatches).toEqual([]);
  const { requestIds } = review;
  expect(requestIds).toHaveLength(1);
  const reopen = { kind: "reopen", requestIds } as const;
  for (const decision of [release(requestIds, true), reopen, { kind: "confirm", requestIds } as const]) {
    expect(review.decide(decision).runs).toEqual([]);
    expect([review.blocked, review.signatures, review.requestIds]).toEqual([[], [], requestIds]);
  }
});
