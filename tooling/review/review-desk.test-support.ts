/** The real regulator core on a scripted stage, joined to the manager's review with its real database. */
import type { FeedEvent, ReviewDecision, ToConfigurationManager } from "@redoubt/shared";
import { onTestFinished } from "vitest";
import type { Actor } from "../../apps/cluster/src/configuration-manager/api/actor.ts";
import { Requests } from "../../apps/cluster/src/configuration-manager/application/requests/request-history.ts";
import { systemClock } from "../../apps/cluster/src/configuration-manager/cluster/jobs/clock.ts";
import { TestJobs } from "../../apps/cluster/src/configuration-manager/testing/test-jobs.test-support.ts";
import { FactIntake } from "../../apps/cluster/src/configuration-manager/quarantine/review/facts.ts";
import { Quarantine } from "../../apps/cluster/src/configuration-manager/quarantine/review/quarantine.ts";
import type { TestDatabase } from "../../apps/cluster/src/configuration-manager/testing/manager-database.ts";
import {
  configurationOf,
  type Dispatched,
  fails,
  Stage,
} from "../../packages/protocol/src/traffic-regulator/stage.test-support.ts";

export const MANAGER = "configuration-manager-1";
export const person = (name: string, role: Actor["role"]): Actor => ({ name, role, via: "console" });

const contract = { operations: {}, objects: {} };
const nothing = async (): Promise<undefined> => undefined;
let keys = 0;

export class ReviewDesk {
  readonly stage: Stage;
  readonly events: FeedEvent[] = [];
  readonly quarantine: Quarantine;
  readonly requests: Requests;
  readonly feed = {
    record: async (...events: FeedEvent[]) => {
      this.events.push(...events);
      for (const event of events) this.#listener?.(event);
    },
    recordOnce: (_name: string, ...events: FeedEvent[]) => this.feed.record(...events),
    subscribe: (listener: (event: FeedEvent) => void) => {
      this.#listener = listener;
    },
  };
  readonly #facts: FactIntake;
  #listener: ((event: FeedEvent) => void) | undefined;
  #waiting: { resolve: () => void; reject: (error: unknown) => void } | undefined;

  constructor({ database }: TestDatabase, stage = new Stage()) {
    this.stage = stage;
    const jobs = new TestJobs(undefined, systemClock);
    onTestFinished(() => jobs.close());
    const parts = {
      jobs,
      database,
      contract,
      feed: this.feed,
      regulator: this.#regulator(),
      cluster: { nodes: [] },
      registry: { server: () => undefined },
      state: { requestSteps: nothing },
      traffic: { takeLogs: nothing },
      incidents: { report: nothing, close: nothing, exonerate: nothing },
    };
    this.quarantine = new Quarantine(parts as never);
    this.requests = new Requests(parts as never, { horizon: undefined }, { ofRequest: nothing });
    this.#facts = new FactIntake({
      ...parts,
      nodeOf: () => "node-1",
      titleOf: (operation: string) => operation,
      severityOf: this.quarantine.twoPersonRule.severityOf.bind(this.quarantine.twoPersonRule),
      writersOf: async () => [],
      discard: nothing,
      onFailure: (error: unknown) => this.#waiting?.reject(error),
    } as never);
    this.#facts.open({ settings: new Map() });
  }

  #regulator() {
    const ask = (message: object) => {
      this.stage.message(MANAGER, { kind: "readLog", query: "q", log: "L3", limit: 0, ...message });
      return this.stage.sentOf("logPage").at(-1)?.message as Extract<ToConfigurationManager, { kind: "logPage" }>;
    };
    return {
      name: "traffic-regulator-1",
      noteFact: nothing,
      acknowledge: () => this.#waiting?.resolve(),
      readLog: async (log: string, limit: number, requestId?: string) => ask({ log, limit, requestId }),
      preview: async (preview: ReviewDecision) => ask({ preview }).effects,
      decide: async (decision: ReviewDecision, by: string, previewId?: string) => {
        const action = { kind: "decide", decision, previewId };
        const { effects } = ask({ kind: "quarantineOrder", order: `${keys++}/${by}`, action });
        await this.record();
        return effects;
      },
    };
  }

  /** Resolves when the manager has recorded the regulator's events. */
  record(): Promise<void> {
    const facts = this.stage.journal.filter((record) => record.kind === "fact");
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      if (facts.length === 0) resolve();
      else this.#facts.take(facts);
    });
  }

  dispatch(operation = "put"): Dispatched & { exchange: string } {
    return this.stage.dispatch("alice", { object: "a" }, { key: `key-${keys++}`, operation });
  }

  admit(client = "alice", input: Record<string, unknown> = { object: "a" }): string {
    return this.stage.admit(client, input, { key: `key-${keys++}`, address: "127.9.0.2" });
  }

  /** The request fails in its attempt and in every shadow run. Returns its exchange. */
  fail(how: "test" | "thrown" | "oversize" = "test", operation = "put"): string {
    const { stage } = this;
    const request = this.dispatch(operation);
    stage.pass(50);
    if (how === "test") stage.answerAll(request, { verdict: fails() });
    else stage.executionFailed(request, how);
    for (let run = stage.shadowRuns.shift(); run; run = stage.shadowRuns.shift())
      if (how === "test") stage.shadowVerdicts(run, fails());
      else stage.executionFailed(run, how);
    this.close();
    return request.exchange;
  }

  /** Returns the exchange of a request that a rule holds for a minute. */
  hold(): string {
    const rule = { id: "large", name: "large", revision: 1, expression: "a", action: "hold", holdMs: 60_000 } as const;
    this.stage.message(MANAGER, configurationOf({ version: 2, rules: [rule] }));
    return this.admit();
  }

  /** The masters close what the regulator last asked them to. */
  close(): void {
    const message = this.stage.sentOf("close").at(-1)?.message;
    if (message?.kind === "close")
      this.stage.decide({ kind: "closed", requestId: message.requestId, home: message.home });
  }

  idOf(exchange: string): Dispatched["requestId"] {
    return this.stage.responses.get(exchange)?.headers["redoubt-request-id"] as Dispatched["requestId"];
  }
}
