import type { SignatureAnswer, SignatureQuestion } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { application, configurationOf, fails, PASS, SERVERS, Stage } from "../stage.test-support.ts";
import type { RegulatedApplication } from "../types.ts";

const MANAGER = "configuration-manager-1";
const RUNNING = { isLearningPaused: false, isBlockingPaused: false };
const corrected = { ...application, version: "corrected" };

/** A regulator whose operation `put` fails for a negative amount, until the version `corrected`. */
class Scene {
  readonly stage: Stage;
  /** The inputs of all shadow runs. */
  readonly probed: string[] = [];
  /** Further fields of every request. */
  fieldsOf = (_client: string): object => ({});
  fails = (amount: number, _principal: string): boolean => amount < 0;
  #configuration = configurationOf({ switches: RUNNING });
  readonly #seen = new Set<unknown>();

  constructor(changes: Partial<RegulatedApplication> = {}, fieldsOf?: Scene["fieldsOf"]) {
    const versions = { application: { ...application, ...changes }, otherVersions: [corrected] };
    this.stage = new Stage({ switches: RUNNING }, versions);
    if (fieldsOf) this.fieldsOf = fieldsOf;
    this.run(300);
    for (const client of ["alice", "bob", "carol"]) for (const amount of [5, 7]) this.send(client, amount);
  }

  configure(changes: Parameters<typeof configurationOf>[0]): void {
    this.#configuration = { ...this.#configuration, ...changes, version: this.#configuration.version + 1 };
    this.stage.message(MANAGER, this.#configuration);
  }

  /** Plays execution servers, testers and masters. */
  run(ms: number): void {
    const { stage } = this;
    for (let left = ms; left > 0; left -= 10) {
      for (const { to, message } of stage.sent.splice(0)) {
        if (message.kind === "close") stage.decide({ kind: "closed", requestId: message.requestId } as never);
        const orders = message.kind === "dispatch" ? message.orders : message.kind === "shadowRun" ? [message] : [];
        for (const order of orders) {
          if (this.#seen.has(order)) continue;
          this.#seen.add(order);
          const { requestId, attempt, principal, applicationVersion } = order.ticket.body;
          const isFailing =
            applicationVersion !== "corrected" && this.fails(Number(JSON.parse(order.input).amount), principal);
          if (message.kind === "shadowRun") this.probed.push(order.input);
          const verdict = isFailing ? fails() : PASS;
          const sent = { ticket: order.ticket, server: to, requestId, attempt, disposable: false, run: undefined };
          if (message.kind === "shadowRun") stage.shadowVerdicts({ ...sent, run: message.run }, verdict);
          else stage.answerAll(sent, { verdict });
        }
      }
      const incarnation = String(1 + stage.factsOf("discardServer").length);
      if (this.#configuration.executionServers[0]?.incarnation !== incarnation)
        this.configure({ executionServers: SERVERS.map((server) => ({ server, incarnation, publicKey: server })) });
      stage.heartbeat();
      stage.pass(10);
    }
  }

  send(client: string, amount: number | string, ms = 60): number | undefined {
    const address = `127.9.0.${client.charCodeAt(0)}`;
    const exchange = this.stage.admit(client, { amount, object: client, ...this.fieldsOf(client) }, { address });
    this.run(ms);
    return this.stage.status(exchange);
  }

  attack(): void {
    expect(this.send("dave", -50, 1_500)).toBe(403);
  }

  ask(question: SignatureQuestion): SignatureAnswer {
    this.stage.message(MANAGER, { kind: "signatureQuestion", query: "q", question });
    const answer = this.stage.sentOf("signatureAnswer").at(-1)?.message;
    return answer?.kind === "signatureAnswer" ? answer.answer : {};
  }

  get signatures() {
    return this.ask({ kind: "list", after: "" }).signatures ?? [];
  }

  get modes(): string[] {
    return this.signatures.map(({ mode }) => mode);
  }
}

function attacked(): Scene {
  const scene = new Scene();
  scene.attack();
  return scene;
}

test("an erasure leaves nothing of a sender's inputs or of what was learned from them, also after a restart", () => {
  const scene = new Scene({}, (client) => ({ note: `note of ${client}` }));
  scene.send("dave", 5);
  scene.attack();
  scene.stage.message(MANAGER, { kind: "factsAcknowledged", through: scene.stage.facts.length });
  const notes = () => {
    const saved = Buffer.concat(scene.stage.checkpoint().parts);
    return ["dave", "alice"].filter((client) => saved.includes(`note of ${client}`));
  };
  expect(notes()).toEqual(["dave", "alice"]);
  const requests = { requestIds: scene.signatures.map(({ requestId }) => requestId), principals: ["dave"] };
  scene.stage.message(MANAGER, { kind: "regulatorQuestion", query: "q", question: { about: "erase", requests } });
  expect([notes(), scene.signatures, scene.stage.core.erasures]).toEqual([["alice"], [], 1]);
  scene.stage.restart();
  expect([notes(), scene.signatures]).toEqual([["alice"], []]);
});

describe("a learned signature", () => {
  test("rejects a variant without executing it or blocking its sender", () => {
    const scene = attacked();
    const { dispatches, core } = scene.stage;
    const before = dispatches.length;
    expect(scene.send("alice", -3)).toBe(403);
    expect(dispatches.length).toBe(before);
    expect(core.isBlocked({ principal: "alice", address: "127.9.0.97" })).toBe(false);
    expect(scene.send("alice", 3)).toBe(200);
    expect(scene.signatures).toMatchObject([{ mode: "enforce", hits: 1 }]);
  });

  test("survives a restart with its hits, from the journal and from a checkpoint", () => {
    const scene = attacked();
    scene.send("alice", -3, 2_100);
    const { signatures } = scene;
    scene.stage.restart();
    expect(scene.signatures).toEqual(signatures);
    scene.stage.restart(scene.stage.checkpoint());
    expect(scene.signatures).toEqual(signatures);
  });

  test("is withdrawn when the attack is released, when a corrected version passes it, and when it expires", () => {
    const [released, deployed, old] = [attacked(), attacked(), attacked()];
    const requestIds = released.signatures.map(({ requestId }) => requestId);
    const decision = { kind: "release", requestIds, rerun: false } as const;
    released.stage.message(MANAGER, { kind: "quarantineOrder", order: "1/ann", action: { kind: "decide", decision } });
    deployed.configure({ application: { order: 1, current: "corrected", trialRequests: 0 } });
    expect(deployed.send("alice", -3, 300)).toBe(200);
    old.stage.now += 31 * 86_400_000;
    old.run(20);
    expect([released.modes, deployed.modes, old.modes]).toEqual([[], [], []]);
  });

  test("does not reject an established client whose request passes, and then stops rejecting", () => {
    const scene = attacked();
    for (let count = 0; count < 20; count++) scene.send("alice", 1, 20);
    scene.fails = (amount, principal) => amount < 0 && principal !== "alice";
    expect(scene.send("alice", -3, 200)).toBe(200);
    expect(scene.modes).toEqual(["suspect"]);
  });

  test("stops rejecting when a sample of its rejections passes in shadow", () => {
    const scene = attacked();
    scene.fails = () => false;
    expect(scene.send("alice", -3, 200)).toBe(403);
    expect(scene.send("alice", -3, 200)).toBe(200);
  });
});

describe("an input that the schema changes", () => {
  const coercing = { normaliseInput: (_operation: string, text: string) => text.replace(/"(-?\d+)"/, "$1") };

  test("is learned from and screened as handlers see it", () => {
    const scene = new Scene(coercing);
    expect(scene.send("dave", "-50", 1_500)).toBe(403);
    const before = scene.stage.dispatches.length;
    expect([scene.send("alice", -3), scene.send("bob", "-4")]).toEqual([403, 403]);
    expect(scene.stage.dispatches.length).toBe(before);
    expect(scene.signatures).toMatchObject([{ mode: "enforce", hits: 2 }]);
  });

  test.each([
    ["-50", -50],
    [-50, "-50"],
  ])("meets the exact signature of %j as %j, and costs no server", (attack, copy) => {
    const scene = new Scene(coercing, () => ({ object: "shared" }));
    scene.configure({ switches: { ...RUNNING, isExactOnly: true } });
    expect([scene.send("dave", attack, 1_500), scene.send("alice", copy, 1_500)]).toEqual([403, 403]);
    expect(scene.stage.factsOf("discardServer")).toHaveLength(1);
  });
});

test("an operation with a secret is probed with a dummy, and its signature holds for any secret", () => {
  const scene = new Scene(
    {
      operationOf: () => ({ allow: [], secretFields: ["pin"] }),
      withDummySecrets: (_operation, text) => text.replace(/digest-\w+/, "dummy"),
    },
    (client) => ({ pin: `digest-${client}` }),
  );
  scene.attack();
  expect(scene.probed.filter((input) => /digest-(?!dave)/.test(input))).toEqual([]);
  expect(scene.probed.some((input) => input.includes("dummy"))).toBe(true);
  expect(scene.signatures).toMatchObject([{ mode: "enforce", pattern: { anyOf: [[{ path: ["amount"] }]] } }]);
});

test("each failure in the lane extends what was learned, also while another is being learned from", () => {
  const scene = new Scene();
  scene.fails = (amount) => amount === 500 || amount === 7_000 || amount === 90_000;
  expect(scene.send("dave", 500, 1_500)).toBe(403);
  scene.send("alice", 7_000, 10);
  scene.send("bob", 90_000, 5_000);
  expect(scene.modes.filter((mode) => mode === "enforce")).toHaveLength(3);
  expect(scene.stage.factsOf("discardServer")).toHaveLength(1);
});

describe("the suspect lane", () => {
  function suspecting(): Scene {
    const scene = new Scene();
    scene.fails = (amount, principal) => amount < 0 && principal !== "alice";
    scene.attack();
    return scene;
  }

  test("rejects a failing request without a block or a discarded server, and serves a passing one alone", () => {
    const scene = suspecting();
    const [signature] = scene.signatures;
    expect(scene.ask({ kind: "setMode", id: signature?.id ?? "", mode: "enforce", by: "ann" }).refusal).toBe(
      "not-confirmed",
    );
    expect(scene.send("bob", -3, 300)).toBe(403);
    expect(scene.stage.factsOf("discardServer")).toHaveLength(1);
    expect(scene.stage.core.isBlocked({ principal: "bob" })).toBe(false);
    expect(scene.send("alice", -3, 200)).toBe(200);
    expect(scene.stage.dispatches.at(-1)?.disposable).toBe(true);
  });

  test("runs one request of a flood at a time, queues two per caller, and delays nobody else", () => {
    const { stage } = suspecting();
    const before = stage.shadowRuns.length;
    const flood = [1, 2, 3, 4, 5].map((amount) =>
      stage.admit("bob", { amount: -amount, object: "bob" }, { address: "127.9.1.1" }),
    );
    expect(flood.map((exchange) => stage.status(exchange))).toEqual([undefined, undefined, undefined, 503, 503]);
    expect(stage.shadowRuns.length).toBe(before + 1);
    expect(stage.dispatch("carol", { amount: 1, object: "carol" }).disposable).toBe(false);
  });
});

describe("the switches", () => {
  test("while learning is paused, an attack blocks its sender and yields no signature", () => {
    const scene = new Scene();
    scene.configure({ switches: { ...RUNNING, isLearningPaused: true } });
    scene.attack();
    expect([scene.modes, scene.stage.factsOf("signatureLearned")]).toEqual([[], []]);
    expect(scene.ask({ kind: "reports" }).reports).toMatchObject([{ state: "skipped" }]);
    expect(scene.stage.core.isBlocked({ principal: "dave" })).toBe(true);
  });

  test("while blocking is paused, an attack yields a signature and blocks nobody", () => {
    const scene = new Scene();
    scene.configure({ switches: { ...RUNNING, isBlockingPaused: true } });
    scene.attack();
    expect([scene.modes, scene.stage.factsOf("hostBlocked")]).toEqual([["enforce"], []]);
  });
});
