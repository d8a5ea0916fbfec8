import { describe, expect, test } from "vitest";
import { configurationOf, type Dispatched, PASS, SERVERS, Stage } from "../stage.test-support.ts";

const MANAGER = "configuration-manager-1";
const STEP_MS = 100;

/** Execution servers that take a while to restart, while an honest client sends a request in every step. */
class Farm {
  readonly stage = new Stage();
  readonly crashed: string[] = [];
  poison: string | undefined;
  outageMs = 0;
  readonly #servers;
  readonly #restartMs: number;
  #version = 1;

  constructor(count: number, restartMs: number) {
    this.#servers = SERVERS.slice(0, count).map((server) => ({ server, starts: 1, upAt: 0 }));
    this.#restartMs = restartMs;
    this.#step();
  }

  crash(name: string): void {
    for (const each of this.#servers.filter(({ server }) => server === name)) {
      const incarnation = String(each.starts++);
      each.upAt = this.stage.now + this.#restartMs;
      this.crashed.push(name);
      this.stage.message(MANAGER, { kind: "serverGone", server: name, incarnation, cause: "signal SIGKILL" });
    }
  }

  /** Returns the time that it took. */
  untilAnswered(exchange: string): number {
    const since = this.stage.now;
    while (!this.stage.responses.has(exchange) && this.stage.now - since < 9_000) this.#step();
    return this.stage.now - since;
  }

  runWithoutLoad(ms: number): void {
    for (let left = ms; left > 0; left -= STEP_MS) this.#step(false);
  }

  untilQuarantined(): void {
    for (let steps = 0; steps < 1_200 && this.stage.factsOf("quarantined").length === 0; steps++) this.#step();
  }

  #step(hasLoad = true): void {
    const { stage } = this;
    const up = () => this.#servers.filter(({ upAt }) => upAt <= stage.now);
    const executionServers = up().map(({ server, starts }) => ({ server, incarnation: `${starts}`, publicKey: "key" }));
    stage.message(MANAGER, configurationOf({ version: ++this.#version, executionServers }));
    if (executionServers.length === 0) this.outageMs += STEP_MS;
    else if (hasLoad) stage.admit("bob", { object: `o${this.#version}` });
    stage.heartbeat();
    stage.pass(STEP_MS);
    const isUp = ({ server }: Dispatched) => up().some((each) => each.server === server);
    const orders = [...stage.shadowRuns.splice(0), ...stage.dispatches.splice(0)];
    for (const order of orders) if (order.requestId === this.poison && isUp(order)) this.crash(order.server);
    for (const order of orders.filter(isUp))
      if (order.run) stage.shadowVerdicts(order, PASS);
      else stage.answerAll(order);
    for (const { message } of stage.sent.splice(0))
      if (message.kind === "close") stage.decide({ kind: "closed", requestId: message.requestId, home: message.home });
  }
}

function poisoned(servers: number, restartMs: number): Farm {
  const farm = new Farm(servers, restartMs);
  farm.stage.admit("alice", { object: "poison" });
  farm.poison = farm.stage.journal.findLast((record) => record.kind === "admitted")?.requestId;
  farm.untilQuarantined();
  return farm;
}

describe("a request that ends whole execution servers", () => {
  const cases = [1, 2, 3].flatMap((servers) =>
    [500, 4_000, 15_000, 30_000].map((restartMs) => ({ servers, restartMs })),
  );

  test.each(cases)("crashes three processes of $servers servers that restart in $restartMs ms", (each) => {
    const farm = poisoned(each.servers, each.restartMs);
    const { crashed, stage } = farm;
    farm.runWithoutLoad(each.restartMs + 3_000);
    expect(stage.core.logs.L3, "honest requests that still wait").toBe(0);
    expect(crashed).toHaveLength(3);
    expect(stage.factsOf("quarantined")).toMatchObject([{ clientId: "alice" }]);
  });

  test.each([4_000, 15_000])("spares the last of three servers while the others restart for %i ms", (restartMs) => {
    expect(poisoned(3, restartMs).outageMs).toBe(0);
  });

  test("is quarantined under the check that keeps diagnosis, learning and appeals from running it again", () => {
    expect(poisoned(3, 500).stage.factsOf("quarantined")).toMatchObject([{ check: "process-gone" }]);
  });
});

test("a request that was in one crash does not wait for the lost server", () => {
  const farm = new Farm(2, 60_000);
  const { exchange, server } = farm.stage.dispatch("alice", { object: "a" });
  farm.stage.dispatches.length = 0;
  farm.crash(server);
  expect(farm.untilAnswered(exchange)).toBeLessThan(3_000);
  expect(farm.stage.status(exchange)).toBe(200);
});
