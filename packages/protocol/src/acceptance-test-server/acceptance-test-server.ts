/**
 * The acceptance test server's core. It collects the replicas' checksum votes, fetches the change that t+1 of them
 * agree on, has the driver run the application's acceptance test, and sends the verdict and the reply to the regulator.
 * It stores nothing; lost work is requested again. See docs/internals/protocol.md §3.
 */
import { Applications } from "../applications.ts";
import { type Core, put, send } from "../core.ts";
import { STREAM_SILENCE_MS, silenceAfter } from "../stream-silence.ts";
import { Candidates } from "./candidates.ts";
import type { Engine, Step } from "./engine.ts";
import { EpochTable, touchesEnded } from "./epochs.ts";
import { ShadowRuns } from "./shadow-runs.ts";
import type {
  AcceptanceTestServerConfiguration,
  AcceptanceTestServerDependencies,
  AcceptanceTestServerEffect,
  AcceptanceTestServerInput,
} from "./types.ts";
import { candidateTested, considerFetching, receiveRecord, receiveVote, runCandidateTimers } from "./voting.ts";

export interface AcceptanceTestServer extends Core<AcceptanceTestServerInput, AcceptanceTestServerEffect> {
  /** Changes voted for that are not decided. */
  readonly candidateCount: number;
}

export function createAcceptanceTestServer(
  dependencies: AcceptanceTestServerDependencies,
  configuration: AcceptanceTestServerConfiguration,
): AcceptanceTestServer {
  const engine: Engine = {
    dependencies,
    applications: new Applications(dependencies.application, dependencies.otherVersions),
    masters: configuration.masters,
    epochs: new EpochTable(configuration.trafficRegulator),
    candidates: new Candidates(),
    shadows: new ShadowRuns(),
    timed: new Set(),
    followAt: 0,
    checkAt: undefined,
  };
  return {
    step(input) {
      const step: Step = { now: input.now, wall: input.wall, effects: [] };
      if (input.kind === "message") receive(engine, step, input);
      else if (input.kind === "loaded") engine.applications.add(input.application);
      else if (input.kind === "masters") {
        engine.masters = input.masters;
        follow(engine, step);
      } else if (input.kind === "tested" && !engine.shadows.tested(engine, step, input.test, input.verdict))
        candidateTested(engine, step, input.test, input.verdict);
      if (step.now >= engine.followAt || input.kind === "start") follow(engine, step);
      runCandidateTimers(engine, step);
      engine.shadows.runTimers(engine, step);
      return step.effects;
    },
    get wakeAt() {
      const at = Math.min(engine.followAt, engine.checkAt ?? engine.followAt);
      return Math.min(at, engine.shadows.wakeAt ?? at);
    },
    get candidateCount() {
      return engine.candidates.size;
    },
  };
}

function follow(engine: Engine, step: Step): void {
  engine.followAt = step.now + STREAM_SILENCE_MS;
  const message = { kind: "follow", after: engine.epochs.through, restarted: false } as const;
  for (const master of engine.masters) put(step, send("state-master", master, message));
}

function receive(engine: Engine, step: Step, input: Extract<AcceptanceTestServerInput, { kind: "message" }>): void {
  const { message } = input;
  const from = input.from.server;
  switch (message.kind) {
    case "memberAnswer":
      receiveVote(engine, step, from, message);
      break;
    case "record":
      if (!engine.shadows.receiveRecord(engine, step, message)) receiveRecord(engine, step, from, message);
      break;
    case "shadowResult":
      engine.shadows.receive(engine, step, from, message);
      break;
    case "givenState":
      engine.shadows.given.add(message);
      break;
    case "stream":
      receiveStream(engine, step, message);
      break;
  }
}

function receiveStream(
  engine: Engine,
  step: Step,
  message: Extract<AcceptanceTestServerInput, { kind: "message" }>["message"] & { readonly kind: "stream" },
): void {
  const news = engine.epochs.take(message);
  if (news === "gap") {
    follow(engine, step);
    return;
  }
  engine.followAt = step.now + silenceAfter(message);
  if (!news.isProgress) return;
  for (const digest of news.decided)
    if (engine.candidates.get(digest)?.isAudit !== true) engine.candidates.drop(digest);
  for (const settlement of news.settled) {
    for (const candidate of [...engine.candidates.all()]) {
      const isOver = touchesEnded(candidate.summary.terms.clusters, settlement);
      if (isOver && !candidate.isAudit && !settlement.survivors.has(candidate.digest))
        engine.candidates.drop(candidate.digest);
    }
  }
  // A new epoch may validate votes that arrived before it. Other candidates keep waiting for more votes.
  if (message.slots.some((slot) => slot.decisions.some((decision) => decision.kind === "epochOpened"))) {
    for (const candidate of [...engine.candidates.all()])
      if (candidate.stage.kind === "voting") considerFetching(engine, step, candidate);
  }
}
